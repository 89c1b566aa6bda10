// The encoding of model/succession.h, on disk and between servers (docs/formats/data-dir.md). The
// decoders are safe to call with arbitrary bytes.
#ifndef PANDO_CODEC_SUCCESSION_H_
#define PANDO_CODEC_SUCCESSION_H_

#include <memory>
#include <string>
#include <string_view>

#include "model/succession.h"

namespace pando::codec {

inline constexpr int kLineageVersion = 2;

// REQUIRES: `lineage` has at most model::kPredecessorsMax predecessors.
std::string EncodeLineage(const model::Lineage& lineage);
bool DecodeLineage(std::string_view bytes, model::Lineage* lineage);
// REQUIRES: `version` is from 1 to kLineageVersion.
bool DecodeLineageOfVersion(int version, std::string_view bytes, model::Lineage* lineage);

// Null is encoded as no bytes.
std::string EncodeEnsembleSummary(const model::EnsembleSummary* summary);
// Returns null for malformed bytes too. Bytes after the known fields are ignored, so that a later
// release can add fields.
std::shared_ptr<const model::EnsembleSummary> DecodeEnsembleSummary(std::string_view bytes);

}  // namespace pando::codec

#endif  // PANDO_CODEC_SUCCESSION_H_
