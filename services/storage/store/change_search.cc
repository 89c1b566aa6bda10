#include "store/change_search.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "model/path.h"

namespace pando::store {
namespace {

// Returns the span that holds `revision`. REQUIRES: the segment does.
std::vector<BlockSpan>::const_iterator SpanOf(const Segment& segment, model::Revision revision) {
  const std::vector<BlockSpan>& spans = segment.summary.spans;
  return std::partition_point(spans.begin(), spans.end(),
                              [revision](const BlockSpan& span) { return span.after < revision; }) -
         1;
}

// Reads the next block that has revisions above `after`, and returns its wanted changes above that.
absl::StatusOr<ChangeBatches> ReadBlockAfter(SegmentReader* reader, model::Revision after,
                                             const codec::ChangeFilter& wanted) {
  BlockHeader block;
  for (;; reader->Skip(block)) {
    PANDO_RETURN_IF_ERROR(reader->ReadHeader(&block));
    if (block.last > after) break;
  }
  ChangeBatches batches;
  PANDO_RETURN_IF_ERROR(reader->ReadBody(block, wanted, &batches));
  std::erase_if(batches, [after](const auto& batch) { return batch->revision <= after; });
  return batches;
}

}  // namespace

absl::StatusOr<bool> ReadFromSegment(io::Disk* disk, const std::string& dir, const Segment& segment,
                                     size_t bytes_max, io::ChangeSource::Found* found) {
  absl::StatusOr<SegmentReader> reader = SegmentReader::Open(disk, dir, segment);
  if (!reader.ok()) return reader.status();
  reader->Seek(*SpanOf(segment, found->through + 1));
  size_t bytes = 0;
  for (const auto& batch : found->batches) bytes += batch->bytes();
  while (found->through < segment.summary.last) {
    absl::StatusOr<ChangeBatches> block = ReadBlockAfter(&*reader, found->through, nullptr);
    if (!block.ok()) return block.status();
    for (auto& batch : *block) {
      if (bytes > 0 && bytes + batch->bytes() > bytes_max) {
        found->through = batch->revision - 1;
        return true;
      }
      bytes += batch->bytes();
      found->batches.push_back(std::move(batch));
    }
    found->through = reader->after();
  }
  return bytes >= bytes_max;
}

absl::StatusOr<bool> SearchSegment(io::Disk* disk, const std::string& dir, const Segment& segment,
                                   const io::ChangeSource::Search& search, size_t* budget,
                                   io::ChangeSource::Found* found) {
  const codec::ChangeFilter wanted = [&search](model::NamespaceId, std::string_view path,
                                               codec::Tier) {
    return search.recursive ? model::IsWithin(path, search.path) : path == search.path;
  };
  const uint64_t share_bits = search.space ? ShareBit(search.space) : ~uint64_t{0};
  std::optional<SegmentReader> reader;  // opened for the first span that is not skipped
  const auto spans_end = segment.summary.spans.end();
  for (auto span = SpanOf(segment, found->through + 1); span != spans_end; ++span) {
    const model::Revision end =
        std::min(search.through, span + 1 == spans_end ? segment.summary.last : span[1].after);
    if ((span->share_bits & share_bits) == 0 || span->newest < search.since) {
      found->through = end;
    } else {
      if (!reader) {
        absl::StatusOr<SegmentReader> opened = SegmentReader::Open(disk, dir, segment);
        if (!opened.ok()) return opened.status();
        reader = *std::move(opened);
      }
      reader->Seek(*span);
    }
    while (found->through < end) {
      if (*budget == 0) return true;
      const uint64_t offset = reader->offset();
      absl::StatusOr<ChangeBatches> block = ReadBlockAfter(&*reader, found->through, wanted);
      if (!block.ok()) return block.status();
      size_t cost = reader->offset() - offset;
      for (auto& batch : *block) {
        cost += batch->bytes();
        if (batch->revision <= end) found->batches.push_back(std::move(batch));
      }
      *budget -= std::min(*budget, cost);
      found->through = std::min(end, reader->after());
    }
    if (found->through == search.through) return true;
  }
  return false;
}

model::Revision PartStartInSegment(const Segment& segment, model::Revision revision, size_t bytes) {
  const auto last = SpanOf(segment, revision);
  const auto first = std::partition_point(
      segment.summary.spans.begin(), last,
      [&](const BlockSpan& span) { return last->offset - span.offset > bytes; });
  return first->after + 1;
}

}  // namespace pando::store
