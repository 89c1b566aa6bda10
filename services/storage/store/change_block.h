// The byte format of the change log (docs/formats/change-log.md): a segment is a header followed by
// blocks and, once it is closed, its summaries (change_summary.h).
//
//   segment header   magic, format, generation, sequence, after, created_ms, checksum
//   block header     magic, body bytes, after, last, body checksum, checksum
//   body             the batches of revisions in (after, last] (codec/change.h)
//
// A block's `after` equals the `last` of the block before it, so missing blocks are detected as
// well as damaged ones. Checksums are seeded with the segment's sequence number. Pure functions.
#ifndef PANDO_STORE_CHANGE_BLOCK_H_
#define PANDO_STORE_CHANGE_BLOCK_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/time.h"
#include "codec/change.h"
#include "model/ids.h"

namespace pando::store {

inline constexpr uint32_t kChangeLogFormat = 3;
inline constexpr size_t kSegmentHeaderBytes = 48;
inline constexpr size_t kBlockHeaderBytes = 40;

using codec::ChangeBatches;

// Appends a checksum of the bytes so far.
void Seal(uint64_t sequence, std::string* bytes);
bool Sealed(std::string_view bytes, uint64_t sequence);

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

// Returns a block, header and body. `logged_after` and `earlier` are as for codec::EncodeChanges.
// REQUIRES: the batches' revisions strictly increase in (after, last].
std::string EncodeBlock(uint64_t sequence, model::Revision after, model::Revision last,
                        const ChangeBatches& batches, codec::LoggedAfter logged_after,
                        codec::ChangeTally* tally, const codec::ShareUses& earlier = {});
// Appends the wanted changes to `*batches`. Returns false, and appends nothing, if the body does
// not match `header` or these changes are out of order.
bool DecodeBlockBody(std::string_view body, const SegmentHeader& segment, const BlockHeader& header,
                     const codec::ChangeFilter& wanted, ChangeBatches* batches,
                     codec::ChangeTally* tally);

}  // namespace pando::store

#endif  // PANDO_STORE_CHANGE_BLOCK_H_
