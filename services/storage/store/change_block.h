// The byte format of the change log (docs/formats/change-log.md): a segment is a header followed by
// blocks and, once it is closed, a summary.
//
//   segment header   magic, format, generation, sequence, after, created_ms, checksum
//   block header     magic, body bytes, after, last, body checksum, checksum
//   body             the batches of revisions in (after, last] (codec/change.h)
//   summary          last, last sequence, spans, shares, dropped
//   footer           magic, summary bytes, checksum of both
//
// A block's `after` equals the `last` of the block before it, so missing blocks are detected as
// well as damaged ones. Checksums are seeded with the segment's sequence number. Pure functions.
#ifndef PANDO_STORE_CHANGE_BLOCK_H_
#define PANDO_STORE_CHANGE_BLOCK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "codec/change.h"
#include "model/ids.h"

namespace pando::store {

inline constexpr uint32_t kChangeLogFormat = 3;
inline constexpr size_t kSegmentHeaderBytes = 48;
inline constexpr size_t kBlockHeaderBytes = 40;
inline constexpr size_t kSegmentFooterBytes = 16;

using codec::ChangeBatches;

struct SegmentHeader {
  uint64_t sequence = 0;
  model::Revision after;  // the segment holds the changes of revisions above this
  base::WallTime created;
  uint32_t format = kChangeLogFormat;
  // Above 0: it was written to replace segments, and is newer than they are.
  uint32_t generation = 0;

  friend bool operator==(const SegmentHeader&, const SegmentHeader&) = default;
};
std::string EncodeSegmentHeader(const SegmentHeader& header);
// Returns false unless `bytes` are a valid header of segment `sequence`.
bool DecodeSegmentHeader(std::string_view bytes, uint64_t sequence, SegmentHeader* header);

struct BlockHeader {
  size_t body_bytes = 0;
  model::Revision after;
  model::Revision last;
  uint64_t body_checksum = 0;
};
bool DecodeBlockHeader(std::string_view bytes, uint64_t sequence, BlockHeader* header);

// Returns a block, header and body. `logged_after` is as for codec::EncodeChanges. REQUIRES: the
// batches' revisions strictly increase in (after, last].
std::string EncodeBlock(uint64_t sequence, model::Revision after, model::Revision last,
                        const ChangeBatches& batches, model::Revision logged_after,
                        codec::ChangeTally* tally);
// Appends the wanted changes to `*batches`. Returns false, and appends nothing, if the body does
// not match `header` or these changes are out of order.
bool DecodeBlockBody(std::string_view body, const SegmentHeader& segment, const BlockHeader& header,
                     const codec::ChangeFilter& wanted, ChangeBatches* batches,
                     codec::ChangeTally* tally);

// A run of blocks. A reader seeks to one, and skips those that cannot have what it looks for.
struct BlockSpan {
  model::Revision after;
  uint64_t offset = 0;
  base::WallTime newest = {};  // no change in it is later
  uint64_t share_bits = 0;     // ShareBit of each of its shares

  friend bool operator==(const BlockSpan&, const BlockSpan&) = default;
};
// Several shares have the same bit.
inline uint64_t ShareBit(model::NamespaceId space) {
  return uint64_t{1} << (space.value() * 0x9e3779b97f4a7c15 >> 58);
}

// What a start needs to know of a segment, so that it need not read its blocks.
struct SegmentSummary {
  model::Revision last;
  uint64_t last_sequence = 0;  // it stands for the segments from its own sequence through this one
  std::vector<BlockSpan> spans = {};
  codec::ShareUses shares = {};
  // The newest change of each share that was left out when it replaced other segments.
  std::map<model::NamespaceId, model::Revision> dropped = {};

  friend bool operator==(const SegmentSummary&, const SegmentSummary&) = default;
};
// Returns the summary with its footer.
std::string EncodeSummary(uint64_t sequence, const SegmentSummary& summary);
// Returns the size of the summary, with its footer, that ends in `footer`; none if it is invalid.
std::optional<size_t> SummaryBytes(std::string_view footer);
bool DecodeSummary(std::string_view bytes, uint64_t sequence, SegmentSummary* summary);

}  // namespace pando::store

#endif  // PANDO_STORE_CHANGE_BLOCK_H_
