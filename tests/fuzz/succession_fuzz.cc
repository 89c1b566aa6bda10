// Fuzzes what servers store and tell each other about the line of their ensemble.
#include "codec/succession.h"
#include "fuzz.h"

FUZZ(bytes) {
  namespace codec = pando::codec;
  pando::fuzz::ComesBack<pando::model::Lineage>(bytes, codec::DecodeLineage, codec::EncodeLineage);
  if (const auto summary = codec::DecodeEnsembleSummary(bytes))
    CHECK(*codec::DecodeEnsembleSummary(codec::EncodeEnsembleSummary(summary.get())) == *summary);
}
