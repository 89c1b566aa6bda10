// Fuzzes the fence of a takeover, and what its servers send each other.
#include "fuzz.h"
#include "takeover/encoding.h"

FUZZ(bytes) {
  namespace takeover = pando::takeover;
  if (const auto request = takeover::DecodeRequest(bytes)) CHECK(EncodeRequest(*request) == bytes);
  if (const auto record = takeover::DecodeFence(bytes)) CHECK(EncodeFence(*record) == bytes);
  const auto report = takeover::DecodeReport(bytes);
  if (!report) return;
  CHECK(takeover::DecodeReport(EncodeReport(*report)) == report);
  const takeover::Report self{pando::model::ServerId(1), report->configured, report->position};
  CHECK(NextRecord(self, {&*report, 1}, {.quorum = 2}).phase != takeover::Phase::kDone);
}
