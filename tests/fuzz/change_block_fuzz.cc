// Fuzzes the headers of the change log's segments and blocks, a block's body in both formats, and
// a summary, all with valid checksums.
#include <string>

#include "base/hash.h"
#include "fuzz.h"
#include "store/change_block.h"
#include "store/change_summary.h"

namespace pando::store {
namespace {

constexpr uint64_t kSequence = 7;

std::string WithChecksum(std::string_view bytes, size_t size) {
  std::string sealed(bytes.substr(0, size - sizeof(uint64_t)));
  base::Writer(&sealed).Fixed64(base::Hash64(sealed, kSequence));
  return sealed;
}

}  // namespace
}  // namespace pando::store

FUZZ(bytes) {
  using namespace pando::store;
  SegmentHeader segment;
  const std::string segment_bytes = WithChecksum(bytes, kSegmentHeaderBytes);
  if (DecodeSegmentHeader(segment_bytes, kSequence, &segment)) {
    CHECK(EncodeSegmentHeader(segment) == segment_bytes);
  }
  BlockHeader header;
  if (DecodeBlockHeader(WithChecksum(bytes, kBlockHeaderBytes), kSequence, &header)) {
    CHECK(header.after < header.last);
  }
  SegmentSummary summary;
  if (DecodeSummary(WithChecksum(bytes, bytes.size() + sizeof(uint64_t)), kSequence, &summary)) {
    SegmentSummary again;
    CHECK(DecodeSummary(EncodeSummary(kSequence, summary), kSequence, &again));
    CHECK(again == summary);
  }

  // The first bytes choose the revisions of the block. The rest is its body.
  pando::base::Reader reader(bytes);
  header.after = pando::model::Revision(reader.Byte());
  header.last = header.after + 1 + reader.Byte();
  const std::string_view body = reader.Rest();
  header.body_bytes = static_cast<uint32_t>(body.size());
  header.body_checksum = pando::base::Hash64(body, kSequence);
  ChangeBatches batches;
  pando::codec::ChangeTally tally;
  segment = {.sequence = kSequence, .format = 1};
  if (!DecodeBlockBody(body, segment, header, nullptr, &batches, &tally)) {
    segment.format = kChangeLogFormat;
    if (!DecodeBlockBody(body, segment, header, nullptr, &batches, &tally)) return;
  }
  const auto encode = [&](const ChangeBatches& from) {
    return EncodeBlock(kSequence, header.after, header.last, from, {header.after}, &tally);
  };
  const std::string block = encode(batches);
  ChangeBatches again;
  segment.format = kChangeLogFormat;
  CHECK(DecodeBlockHeader(block.substr(0, kBlockHeaderBytes), kSequence, &header));
  CHECK(DecodeBlockBody(block.substr(kBlockHeaderBytes), segment, header, nullptr, &again, &tally));
  CHECK(encode(again) == block);
}
