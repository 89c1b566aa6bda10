#include "store/change_segment.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace pando::store {
namespace {

constexpr uint64_t kSpanBytesMin = uint64_t{64} << 10;
constexpr char kUnfinishedReplacement[] = "replacement.tmp";
// A disk reports a failed read as DATA_LOSS, too. This payload marks the errors about wrong bytes.
constexpr char kWrongBytesPayload[] = "pando/store/wrong-bytes";

absl::Status WrongBytes(const std::string& message) {
  absl::Status error = absl::DataLossError(message);
  error.SetPayload(kWrongBytesPayload, absl::Cord());
  return error;
}

// A start drops the segments that it cannot read, so one failure must not decide that.
absl::Status ReadWithRetry(io::File* file, uint64_t offset, size_t size, std::string* out) {
  out->clear();
  if (file->ReadAt(offset, size, out).ok()) return absl::OkStatus();
  out->clear();
  return file->ReadAt(offset, size, out);
}

// Returns a segment with only the sequence and the generation, or none if `name` is not a
// segment's.
std::optional<Segment> ParseSegmentName(std::string_view name) {
  Segment segment;
  const char* const end = name.data() + name.size();
  const char* const dot = std::from_chars(name.data(), end, segment.header.sequence).ptr;
  if (dot != end) std::from_chars(dot + 1, end, segment.header.generation);
  if (segment.header.sequence == 0 || segment.name() != name) return std::nullopt;
  return segment;
}

// Returns the segments in `dir` by their names, each before those that it replaces.
absl::StatusOr<std::vector<Segment>> NamedSegments(io::Disk* disk, const std::string& dir) {
  const absl::StatusOr<std::vector<std::string>> names = disk->List(dir);
  if (!names.ok()) return names.status();
  std::vector<Segment> segments;
  for (const std::string& name : *names) {
    if (std::optional<Segment> segment = ParseSegmentName(name))
      segments.push_back(*std::move(segment));
  }
  std::sort(segments.begin(), segments.end(), [](const Segment& a, const Segment& b) {
    return std::tie(a.header.sequence, b.header.generation) <
           std::tie(b.header.sequence, a.header.generation);
  });
  return segments;
}

// Reads the header, and the summary of a replacement, which says what it replaces.
absl::Status IdentifySegment(io::Disk* disk, const std::string& dir, Segment* segment) {
  const std::string path = absl::StrCat(dir, "/", segment->name());
  absl::StatusOr<std::unique_ptr<io::File>> file = disk->Open(path, io::OpenMode::kRead);
  if (!file.ok()) return file.status();
  std::string bytes;
  PANDO_RETURN_IF_ERROR(ReadWithRetry(file->get(), 0, kSegmentHeaderBytes, &bytes));
  SegmentHeader header;
  if (!DecodeSegmentHeader(bytes, segment->header.sequence, &header) ||
      header.generation != segment->header.generation) {
    return WrongBytes(absl::StrCat(path, " at 0: the header of the change log segment is damaged"));
  }
  *segment = Segment::Empty(header);
  if (header.generation == 0) return absl::OkStatus();
  absl::StatusOr<SegmentReader> reader = SegmentReader::Open(disk, dir, *segment);
  return reader.ok() ? reader->ReadSummary(segment) : reader.status();
}

// Gathers batches into the blocks of a replacement.
class BlockGatherer {
 public:
  BlockGatherer(io::File* file, Segment* segment) : file_(file), segment_(segment) {}

  absl::Status Add(ChangeBatches batches) {
    for (auto& batch : batches) {
      bytes_ += batch->bytes();
      batches_.push_back(std::move(batch));
      if (bytes_ >= kChangeBlockBytesAim)
        PANDO_RETURN_IF_ERROR(EndBlock(batches_.back()->revision));
    }
    return absl::OkStatus();
  }

  absl::Status EndBlock(model::Revision last) {
    if (last == segment_->summary.last) return absl::OkStatus();
    bytes_ = 0;
    // Change::previous is kept: the change before it may be one of those that are left out.
    const model::Revision never(std::numeric_limits<uint64_t>::max());
    return WriteBlock(file_, last, std::exchange(batches_, {}), {never}, segment_);
  }

 private:
  io::File* const file_;
  Segment* const segment_;
  ChangeBatches batches_;
  size_t bytes_ = 0;
};

using ShareTiers = std::set<std::pair<model::NamespaceId, codec::Tier>>;

// Copies the changes of the shares `kept`. Spans without any of them are not read.
absl::Status CopyShares(io::Disk* disk, const std::string& dir, const Segment& from,
                        const ShareTiers& kept, BlockGatherer* to) {
  if (kept.empty()) return absl::OkStatus();
  uint64_t bits = 0;
  uint64_t busy_bits = 0;
  for (const auto& [space, tier] : kept) {
    bits |= ShareBit(space);
    if (tier == codec::Tier::kBusy) busy_bits |= ShareBit(space);
  }
  const codec::ChangeFilter wanted = [&](model::NamespaceId space, std::string_view,
                                         codec::Tier tier) {
    return kept.contains({space, from.summary.has_tiers ? tier : codec::Tier::kOrdinary});
  };
  absl::StatusOr<SegmentReader> reader = SegmentReader::Open(disk, dir, from);
  if (!reader.ok()) return reader.status();
  const std::vector<BlockSpan>& spans = from.summary.spans;
  for (size_t i = 0; i < spans.size(); ++i) {
    if ((spans[i].share_bits & (spans[i].is_all_busy ? busy_bits : bits)) == 0) continue;
    const model::Revision end = i + 1 < spans.size() ? spans[i + 1].after : from.summary.last;
    for (reader->Seek(spans[i]); reader->after() < end;) {
      BlockHeader block;
      ChangeBatches batches;
      PANDO_RETURN_IF_ERROR(reader->ReadHeader(&block));
      PANDO_RETURN_IF_ERROR(reader->ReadBody(block, wanted, &batches));
      PANDO_RETURN_IF_ERROR(to->Add(std::move(batches)));
    }
  }
  return absl::OkStatus();
}

absl::Status FillReplacement(io::Disk* disk, const std::string& dir, const Segments& run,
                             const model::KeptHistory& kept, io::File* file, Segment* segment) {
  PANDO_RETURN_IF_ERROR(file->WriteAt(0, EncodeSegmentHeader(segment->header)));
  BlockGatherer blocks(file, segment);
  for (const auto& old : run) {
    segment->summary.losses.Add(old->summary.losses);
    ShareTiers copied;
    for (const codec::ShareUse& use : old->summary.shares) {
      if (IsLost(use, kept)) {
        AddLoss(old->summary, use, &segment->summary.losses);
      } else {
        copied.emplace(use.space, use.tier);
      }
    }
    PANDO_RETURN_IF_ERROR(CopyShares(disk, dir, *old, copied, &blocks));
  }
  PANDO_RETURN_IF_ERROR(blocks.EndBlock(run.back()->summary.last));
  segment->summary.last_sequence = run.back()->summary.last_sequence;
  PANDO_RETURN_IF_ERROR(WriteSummary(file, segment));
  return file->Sync();
}

// Returns an error if any segment but the newest lacks a valid header. The newest may have been
// torn by a crash: its status goes to `*newest`, and counts only if the segment turns out to be
// needed.
absl::Status CheckSegmentHeaders(io::Disk* disk, const std::string& dir, absl::Status* newest) {
  absl::StatusOr<std::vector<Segment>> named = NamedSegments(disk, dir);
  if (!named.ok()) return named.status();
  for (Segment& segment : *named) {
    PANDO_RETURN_IF_ERROR(*newest);
    *newest = IdentifySegment(disk, dir, &segment);
  }
  return absl::OkStatus();
}

absl::Status CheckOneSegment(io::Disk* disk, const std::string& dir, Segment segment,
                             model::Revision last, bool closed) {
  absl::StatusOr<SegmentReader> reader = SegmentReader::Open(disk, dir, segment);
  if (!reader.ok()) return reader.status();
  const codec::ChangeFilter all;
  while (reader->after() < last) {
    BlockHeader block;
    ChangeBatches batches;
    PANDO_RETURN_IF_ERROR(reader->ReadHeader(&block));
    PANDO_RETURN_IF_ERROR(reader->ReadBody(block, all, &batches));
  }
  if (!closed || segment.header.format == 1) return absl::OkStatus();
  const uint64_t blocks_end = reader->offset();
  PANDO_RETURN_IF_ERROR(reader->ReadSummary(&segment));
  if (reader->offset() == blocks_end) return absl::OkStatus();
  return WrongBytes(absl::StrCat(dir, "/", segment.name(), " at ", blocks_end,
                                 ": the segment's summary is damaged"));
}

}  // namespace

Segment Segment::Empty(const SegmentHeader& header) {
  return {.header = header,
          .summary = {.last = header.after,
                      .last_sequence = header.sequence,
                      .has_tiers = header.format > 1},
          .bytes = kSegmentHeaderBytes};
}

std::string Segment::name() const {
  std::string text = absl::StrCat(absl::Dec(header.sequence, absl::kZeroPad12));
  if (header.generation > 0) absl::StrAppend(&text, ".", header.generation);
  return text;
}

void Segment::AddBlock(model::Revision last, uint64_t block_bytes,
                       const codec::ChangeTally& tally) {
  if (summary.spans.empty() || bytes >= summary.spans.back().offset + kSpanBytesMin) {
    summary.spans.push_back({.after = summary.last, .offset = bytes, .is_all_busy = true});
  }
  BlockSpan& span = summary.spans.back();
  span.newest = std::max(span.newest, tally.newest);
  for (const codec::ShareUse& use : tally.shares) {
    span.share_bits |= ShareBit(use.space);
    if (use.tier != codec::Tier::kBusy) span.is_all_busy = false;
    codec::AddUse(use, &summary.shares);
  }
  summary.last = last;
  bytes += block_bytes;
}

// --- Reading ----------------------------------------------------------------------------------

SegmentReader::SegmentReader(std::unique_ptr<io::File> file, std::string path,
                             const SegmentHeader& header)
    : file_(std::move(file)), path_(std::move(path)), header_(header), after_(header.after) {}

absl::StatusOr<SegmentReader> SegmentReader::Open(io::Disk* disk, const std::string& dir,
                                                  const Segment& segment) {
  std::string path = absl::StrCat(dir, "/", segment.name());
  absl::StatusOr<std::unique_ptr<io::File>> file = disk->Open(path, io::OpenMode::kRead);
  if (!file.ok()) return file.status();
  return SegmentReader(*std::move(file), std::move(path), segment.header);
}

void SegmentReader::Seek(const BlockSpan& span) {
  after_ = span.after;
  offset_ = span.offset;
}

absl::Status SegmentReader::ReadHeader(BlockHeader* block) {
  std::string bytes;
  PANDO_RETURN_IF_ERROR(ReadWithRetry(file_.get(), offset_, kBlockHeaderBytes, &bytes));
  if (!DecodeBlockHeader(bytes, header_.sequence, block)) {
    return Damage("the block's header is damaged or missing");
  }
  return block->after == after_ ? absl::OkStatus() : Damage("the block before it is missing");
}

absl::Status SegmentReader::ReadBody(const BlockHeader& block, const codec::ChangeFilter& wanted,
                                     ChangeBatches* batches, codec::ChangeTally* tally) {
  std::string body;
  PANDO_RETURN_IF_ERROR(
      ReadWithRetry(file_.get(), offset_ + kBlockHeaderBytes, block.body_bytes, &body));
  if (!DecodeBlockBody(body, header_, block, wanted, batches, tally)) {
    return Damage("the block is damaged");
  }
  Skip(block);
  return absl::OkStatus();
}

void SegmentReader::Skip(const BlockHeader& block) {
  after_ = block.last;
  offset_ += kBlockHeaderBytes + block.body_bytes;
}

absl::Status SegmentReader::ReadSummary(Segment* segment) {
  const absl::StatusOr<uint64_t> size = file_->Size();
  if (!size.ok()) return size.status();
  PANDO_RETURN_IF_ERROR(ReadSummaryBefore(*size, &segment->summary));
  segment->bytes = *size;
  const uint64_t plain_at = offset_;
  SegmentSummary tiered;
  absl::Status read = ReadSummaryBefore(plain_at, &tiered);
  if (!read.ok() && !ProvesDamage(read)) return read;
  if (read.ok() && WithoutTiers(tiered) == segment->summary) {
    segment->summary = std::move(tiered);
  } else {
    offset_ = plain_at;
  }
  return absl::OkStatus();
}

absl::Status SegmentReader::ReadSummaryBefore(uint64_t end, SegmentSummary* summary) {
  offset_ = end - std::min<uint64_t>(end, kSegmentFooterBytes);
  std::string bytes;
  PANDO_RETURN_IF_ERROR(ReadWithRetry(file_.get(), offset_, kSegmentFooterBytes, &bytes));
  const std::optional<size_t> length = SummaryBytes(bytes);
  if (!length || *length > end) return Damage("the segment's footer is damaged or missing");
  offset_ = end - *length;
  PANDO_RETURN_IF_ERROR(ReadWithRetry(file_.get(), offset_, *length, &bytes));
  if (!DecodeSummary(bytes, header_.sequence, summary) ||
      (summary->spans.empty() ? summary->last : summary->spans.front().after) != header_.after) {
    return Damage("the segment's summary is damaged");
  }
  return absl::OkStatus();
}

absl::Status SegmentReader::Summarize(model::Revision last, Bodies bodies, Segment* segment) {
  const codec::ChangeFilter none = [](model::NamespaceId, std::string_view, codec::Tier) {
    return false;
  };
  while (after_ < last) {
    BlockHeader block;
    PANDO_RETURN_IF_ERROR(ReadHeader(&block));
    if (block.last > last)
      return Damage(absl::StrCat("the block should end at revision ", last.value()));
    codec::ChangeTally tally;
    if (bodies == Bodies::kVerify) {
      ChangeBatches batches;
      PANDO_RETURN_IF_ERROR(ReadBody(block, none, &batches, &tally));
    } else {
      Skip(block);
    }
    if (header_.format == 1) {
      tally = {.shares = {{model::NamespaceId(), block.body_bytes, block.last}},
               .newest = {std::numeric_limits<int64_t>::max()}};
    }
    segment->AddBlock(block.last, kBlockHeaderBytes + block.body_bytes, tally);
  }
  return absl::OkStatus();
}

absl::Status SegmentReader::Damage(std::string_view what) const {
  return WrongBytes(absl::StrCat(path_, " at ", offset_, ": ", base::View(what)));
}

bool ProvesDamage(const absl::Status& error) {
  return absl::IsNotFound(error) || error.GetPayload(kWrongBytesPayload).has_value();
}

// --- Writing ----------------------------------------------------------------------------------

absl::Status WriteBlock(io::File* file, model::Revision last, const ChangeBatches& batches,
                        codec::LoggedAfter logged_after, Segment* segment) {
  CHECK(segment->header.format == kChangeLogFormat);
  codec::ChangeTally tally;
  const std::string block = EncodeBlock(segment->header.sequence, segment->summary.last, last,
                                        batches, logged_after, &tally, segment->summary.shares);
  PANDO_RETURN_IF_ERROR(file->WriteAt(segment->bytes, block));
  segment->AddBlock(last, block.size(), tally);
  return absl::OkStatus();
}

absl::Status WriteSummary(io::File* file, Segment* segment) {
  const std::string bytes = EncodeSummary(segment->header.sequence, segment->summary) +
                            EncodeSummary(segment->header.sequence, WithoutTiers(segment->summary));
  PANDO_RETURN_IF_ERROR(file->WriteAt(segment->bytes, bytes));
  segment->bytes += bytes.size();
  return absl::OkStatus();
}

absl::StatusOr<Segment> WriteReplacement(io::Disk* disk, const std::string& dir,
                                         const Segments& run, const model::KeptHistory& kept) {
  SegmentHeader header = run.front()->header;
  header.format = kChangeLogFormat;
  ++header.generation;
  Segment segment = Segment::Empty(header);
  const std::string unfinished = absl::StrCat(dir, "/", kUnfinishedReplacement);
  absl::StatusOr<std::unique_ptr<io::File>> file = disk->Open(unfinished, io::OpenMode::kCreate);
  absl::Status status = file.status();
  if (status.ok()) status = FillReplacement(disk, dir, run, kept, file->get(), &segment);
  if (status.ok()) status = disk->Rename(unfinished, absl::StrCat(dir, "/", segment.name()));
  if (status.ok()) return segment;
  disk->Delete(unfinished).IgnoreError();
  return status;
}

// --- The directory ----------------------------------------------------------------------------

// Only the newest segment can have a torn header, and then nothing in it was needed yet. A crash
// may have undone deletions: of replaced segments, or of old ones, which leaves gaps in the
// numbers.
absl::StatusOr<std::vector<Segment>> ListSegments(io::Disk* disk, const std::string& dir,
                                                  model::Revision stored) {
  absl::StatusOr<std::vector<Segment>> named = NamedSegments(disk, dir);
  if (!named.ok()) return named.status();
  std::vector<Segment> run;
  for (Segment& segment : *named) {
    if (!run.empty() && segment.header.sequence <= run.back().summary.last_sequence) continue;
    if (!IdentifySegment(disk, dir, &segment).ok() || segment.header.after > stored) continue;
    const bool next = !run.empty() &&
                      run.back().summary.last_sequence + 1 == segment.header.sequence &&
                      run.back().header.after <= segment.header.after;
    if (!next) run.clear();
    run.push_back(std::move(segment));
  }
  return run;
}

absl::Status VerifySegment(io::Disk* disk, const std::string& dir, const Segment& segment,
                           bool closed) {
  Segment found = segment;
  PANDO_RETURN_IF_ERROR(IdentifySegment(disk, dir, &found));
  return CheckOneSegment(disk, dir, segment, segment.summary.last, closed);
}

absl::Status CheckSegments(io::Disk* disk, const std::string& dir, model::Revision stored) {
  absl::Status torn;
  PANDO_RETURN_IF_ERROR(CheckSegmentHeaders(disk, dir, &torn));
  const absl::StatusOr<std::vector<Segment>> segments =
      ListSegments(disk, dir, model::Revision(UINT64_MAX));
  if (!segments.ok()) return segments.status();
  // A crash while the newest segment was created tears its header. Without any other segment, that
  // is damage if something had been stored.
  if (segments->empty() && stored) {
    if (!torn.ok()) return torn;
    return absl::DataLossError(absl::StrCat(dir, ": the files of the change log are missing"));
  }
  for (size_t i = 0; i < segments->size(); ++i) {
    const bool newest = i + 1 == segments->size();
    const model::Revision end = newest ? stored : (*segments)[i + 1].header.after;
    const absl::Status damage = CheckOneSegment(disk, dir, (*segments)[i], std::min(end, stored),
                                                /*closed=*/!newest && end <= stored);
    if (newest && absl::IsDataLoss(damage) && !torn.ok()) return torn;
    PANDO_RETURN_IF_ERROR(damage);
  }
  return absl::OkStatus();
}

}  // namespace pando::store
