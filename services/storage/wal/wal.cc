#include "wal/wal.h"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash.h"
#include "model/mutant.h"
#include "wal/doubt_file.h"

namespace pando::wal {
namespace {

// A leader reads the first entry only for its term, and has to get at least one that it can send.
constexpr size_t kReadEntriesMin = 2;

// A sync that extends a file also writes about this much to the file system's journal.
constexpr uint64_t kLargeEntryBytes = 16 * model::kKiB;
// These are bounds for Wal::large_entry_bytes_. Segments grow above the first. The second makes the
// log return to its spare at most a thousand batches after the last large entry.
constexpr uint64_t kGrowingBytesMin = 2 * model::kMiB;
constexpr uint64_t kGrowingBytesMax = 16 * model::kMiB;

std::string ParentOf(const std::string& dir) {
  const size_t slash = dir.rfind('/');
  return slash == std::string::npos ? "." : dir.substr(0, slash);
}

// After a failed sync the contents of the file are unknown, so RESOURCE_EXHAUSTED, which invites a
// retry, becomes DATA_LOSS.
absl::Status SyncFailed(const absl::Status& status) {
  if (!absl::IsResourceExhausted(status)) return status;
  return absl::DataLossError(status.message());
}

// The entries of a body by index, without those that a later record of the body replaced.
std::map<model::Revision, EntriesView::Item> EntriesOf(const std::vector<Record>& records) {
  std::map<model::Revision, EntriesView::Item> entries;
  for (const Record& record : records) {
    const EntriesView* view = std::get_if<EntriesView>(&record);
    if (view == nullptr) continue;
    model::Revision index = view->previous.index;
    entries.erase(entries.upper_bound(index), entries.end());
    for (const EntriesView::Item& item : view->items) entries.emplace(++index, item);
  }
  return entries;
}

// Removes the entries that a Reset() to `previous` dropped from the log.
void DropReset(Position previous, std::deque<model::Entry>* entries) {
  while (!entries->empty() && entries->front().index <= previous.index) entries->pop_front();
}

}  // namespace

// --- Open and Check ---------------------------------------------------------------------------

absl::StatusOr<std::unique_ptr<Wal>> Wal::Open(io::Disk* disk, std::string dir, Options options,
                                               base::Rng rng, Recovered* recovered) {
  absl::StatusOr<Replayed> replayed = Replay(disk, dir, options.keep_from, options.tail_bytes_max);
  if (!replayed.ok()) return replayed.status();
  return Open(disk, std::move(dir), std::move(options), rng, *std::move(replayed), recovered);
}

absl::StatusOr<std::unique_ptr<Wal>> Wal::Open(io::Disk* disk, std::string dir, Options options,
                                               base::Rng rng, Replayed replayed,
                                               Recovered* recovered) {
  PANDO_RETURN_IF_ERROR(disk->MakeDir(dir));
  PANDO_RETURN_IF_ERROR(disk->SyncDir(ParentOf(dir)));
  PANDO_RETURN_IF_ERROR(MakeDurable(disk, dir, replayed));

  recovered->doubtful_tail = replayed.doubtful_tail;
  std::deque<model::Entry> entries = std::move(replayed.entries);
  std::unique_ptr<Wal> wal(
      new Wal(disk, std::move(dir), std::move(options), rng, std::move(replayed)));
  const bool is_nearly_full = disk->FreeBytes().value_or(0) < wal->options_.segment_bytes;
  PANDO_RETURN_IF_ERROR(wal->spares_.Clear());
  PANDO_RETURN_IF_ERROR(wal->marker_.Adopt());
  if (!wal->segments_.empty()) {
    PANDO_RETURN_IF_ERROR(wal->marker_.MoveTo(wal->segments_.back().name));
    absl::StatusOr<std::unique_ptr<io::File>> file =
        disk->Open(wal->PathOf(wal->segments_.back().name), io::OpenMode::kReadWrite);
    if (!file.ok()) return file.status();
    const absl::StatusOr<uint64_t> bytes = (*file)->Size();
    if (!bytes.ok()) return bytes.status();
    wal->file_ = *std::move(file);
    wal->file_bytes_ = *bytes;
  }
  PANDO_RETURN_IF_ERROR(wal->RaiseStartCount());
  if (is_nearly_full) PANDO_RETURN_IF_ERROR(wal->KeepRoomForStarts());
  const std::optional<Position> reset = wal->options_.reset;
  if (reset && wal->previous().index < reset->index) {
    PANDO_RETURN_IF_ERROR(wal->Reset(reset->index, reset->term));
    if (wal->contents_.empty()) entries.clear();
    DropReset(wal->previous(), &entries);
  }

  recovered->term = wal->state_.term;
  recovered->vote = wal->state_.vote;
  recovered->start_count = wal->state_.start;
  recovered->formation = wal->formation_;
  recovered->first_on_disk = wal->previous().index + 1;
  recovered->previous = entries.empty() ? wal->last() : wal->PositionBefore(entries.front().index);
  recovered->entries.assign(std::make_move_iterator(entries.begin()),
                            std::make_move_iterator(entries.end()));
  return wal;
}

Wal::Wal(io::Disk* disk, std::string dir, Options options, base::Rng rng, Replayed replayed)
    : disk_(disk),
      dir_(std::move(dir)),
      options_(std::move(options)),
      rng_(rng),
      spares_(disk, dir_, options_.segment_bytes),
      marker_(disk, dir_),
      state_(replayed.state),
      formation_(std::move(replayed.formation)),
      contents_(std::move(replayed.contents)),
      segments_(replayed.segments.begin(), replayed.segments.end()),
      next_(replayed.next) {
  for (const Segment& segment : segments_) bytes_ += segment.bytes;
}

absl::Status Wal::Check(io::Disk* disk, const std::string& dir, CheckReport* report) {
  const model::Revision none_kept(std::numeric_limits<uint64_t>::max());
  const absl::StatusOr<Replayed> replayed = Replay(disk, dir, none_kept, 0);
  if (!replayed.ok()) return replayed.status();
  PANDO_RETURN_IF_ERROR(replayed->skipped());
  *report = CheckReport();
  report->segments = replayed->segments.size();
  report->state = replayed->state;
  report->previous = replayed->contents.previous();
  report->last = replayed->contents.last();
  report->contents = replayed->contents;
  report->entries = report->last.index - report->previous.index;
  if (replayed->segments.empty()) return absl::OkStatus();
  report->batches = replayed->next - replayed->segments.front().name.first;
  if (replayed->torn) {
    const Segment& last = replayed->segments.back();
    report->torn_file = absl::StrCat(dir, "/", last.name.ToString());
    report->torn_offset = last.bytes;
  }
  return absl::OkStatus();
}

// --- Writing ----------------------------------------------------------------------------------

absl::Status Wal::Write(std::span<const io::Append> appends) {
  PANDO_RETURN_IF_ERROR(CheckUsable());
  BeginBatch();
  bool ends_doubt = false;
  for (const io::Append& append : appends) {
    ends_doubt |= append.ends_doubt;
    if (append.vote) {
      batch_state_.term = append.vote->term;
      batch_state_.vote = append.vote->vote;
    }
    if (append.formation) PANDO_RETURN_IF_ERROR(AddFormation(*append.formation));
    PANDO_RETURN_IF_ERROR(AddEntries(append.entries));
  }
  if (body_bytes() > 0 || batch_state_ != state_) PANDO_RETURN_IF_ERROR(CommitBatch());
  if (!ends_doubt) return absl::OkStatus();
  // A file that stays for lack of resources only makes the next start more careful than necessary.
  const absl::Status deleted = DeleteDoubtFiles(disk_, dir_);
  return absl::IsResourceExhausted(deleted) ? absl::OkStatus() : Fail(deleted);
}

absl::Status Wal::DropPrefix(model::Revision first_kept) {
  PANDO_RETURN_IF_ERROR(CheckUsable());
  if (first_kept) RetireUpTo(first_kept - 1);
  return absl::OkStatus();
}

absl::Status Wal::Reset(model::Revision last, model::Term last_term) {
  PANDO_RETURN_IF_ERROR(CheckUsable());
  const bool keeps_suffix = contents_.TermAt(last) == last_term;
  BeginBatch();
  AppendRecord(ResetTo{.last = {last, last_term}, .keeps_suffix = keeps_suffix}, &frame_);
  PANDO_RETURN_IF_ERROR(CommitBatch());
  if (keeps_suffix) {
    contents_.DropUpTo(last);
  } else {
    contents_.Reset({last, last_term});
  }
  RetireUpTo(last);
  return absl::OkStatus();
}

void Wal::NoteDamage(const SegmentName& name, std::string_view damage) {
  CHECK(!damage.empty());
  for (Segment& segment : segments_) {
    if (segment.name == name && segment.damage.empty()) segment.damage = damage;
  }
}

absl::Status Wal::LeaveDamagedSegment() {
  PANDO_RETURN_IF_ERROR(CheckUsable());
  // An empty segment was begun by an attempt that found the disk full.
  if (segments_.back().damage.empty() && segments_.back().bytes > 0) return absl::OkStatus();
  BeginBatch();
  return CommitBatch();
}

void Wal::SetSegmentBytes(uint64_t bytes) {
  options_.segment_bytes = bytes;
  spares_.SetSegmentBytes(bytes);
}

absl::Status Wal::RaiseStartCount() {
  BeginBatch();
  batch_state_.start =
      std::max(batch_state_.start + 1, model::StartCount(options_.start_count_min));
  return CommitBatch();
}

// A start gets its room by deleting the spare, and a full disk gets no new one. So the last segment
// takes some of that room for the next starts, which may use it beyond the segment's size.
absl::Status Wal::KeepRoomForStarts() {
  constexpr uint64_t kRoomBytes = 256 * model::kKiB;
  const Segment& segment = segments_.back();
  const uint64_t size = std::max(file_bytes_, segment.bytes);
  const uint64_t wanted = segment.bytes + std::min(kRoomBytes, options_.segment_bytes);
  if (size >= wanted) return absl::OkStatus();
  absl::Status status = io::WriteZeros(file_.get(), size, wanted);
  if (status.ok()) file_bytes_ = wanted;
  if (status.ok() || absl::IsResourceExhausted(status)) status = SyncFailed(file_->Sync());
  return base::Annotate(status, PathOf(segment.name));
}

absl::Status Wal::AddFormation(const model::Formation& formation) {
  std::string record;
  AppendRecord(formation, &record);
  if (body_bytes() > 0 && body_bytes() + record.size() > model::kWalBatchBytesMax) {
    PANDO_RETURN_IF_ERROR(CommitBatch());
  }
  frame_.append(record);
  batch_formation_ = formation;
  return absl::OkStatus();
}

absl::Status Wal::AddEntries(std::span<const raft::EntryRef> entries) {
  while (!entries.empty()) {
    size_t bytes = body_bytes() + kRecordBytesMax;
    size_t count = 0;
    while (count < entries.size()) {
      bytes += EntryBytesMax(*entries[count]);
      if (bytes > model::kWalBatchBytesMax) break;
      ++count;
    }
    if (count == 0 && body_bytes() > 0) {
      PANDO_RETURN_IF_ERROR(CommitBatch());
      continue;
    }
    // An entry larger than a batch's limit gets its own batch.
    count = std::max<size_t>(count, 1);
    const Position previous = PositionBefore(entries.front()->index);
    AppendRecord(previous, entries.first(count), &frame_);
    batch_runs_.push_back({.previous = previous, .entries = entries.first(count)});
    entries = entries.subspan(count);
  }
  return absl::OkStatus();
}

// The position of the entry before `index`, in the log including the batch being built.
Position Wal::PositionBefore(model::Revision index) const {
  CHECK(index);
  const model::Revision before = index - 1;
  const Position end = batch_runs_.empty() ? contents_.last()
                                           : Position{batch_runs_.back().entries.back()->index, {}};
  CHECK(before <= end.index);  // there are no gaps
  for (auto run = batch_runs_.rbegin(); run != batch_runs_.rend(); ++run) {
    if (before == run->previous.index) return run->previous;
    if (before > run->previous.index) {
      return {before,
              run->entries[static_cast<size_t>(index - run->entries.front()->index) - 1]->term};
    }
  }
  // The log holds this entry: Raft never truncates committed entries, and only committed entries
  // are dropped.
  const std::optional<model::Term> term = contents_.TermAt(before);
  CHECK(term.has_value());
  return {before, *term};
}

void Wal::BeginBatch() {
  frame_.assign(kHeaderBytes, '\0');
  batch_state_ = state_;
  batch_formation_.reset();
  batch_runs_.clear();
}

absl::Status Wal::CommitBatch() {
  // If this batch is found broken, its first bytes must show that it has changed the hard state.
  if (batch_state_ != state_ && body_bytes() > 0) {
    std::string record;
    AppendRecord(batch_state_, &record);
    frame_.insert(kHeaderBytes, record);
  }
  // In every batch, so that a start does not need a damaged earlier one for the term and the vote.
  AppendRecord(batch_state_, &frame_);
  const absl::StatusOr<BatchPlace> place = WriteBatch();
  if (!place.ok()) return place.status();
  state_ = batch_state_;
  if (batch_formation_) formation_ = std::move(batch_formation_);
  for (const Run& run : batch_runs_) {
    contents_.TruncateAfter(run.previous);
    for (const raft::EntryRef& entry : run.entries) {
      contents_.Push(*place, entry->term);
      if (entry->payload.size() >= kLargeEntryBytes) large_entry_bytes_ += entry->payload.size();
    }
    CHECK(contents_.last().index == run.entries.back()->index);
  }
  large_entry_bytes_ =
      std::clamp(large_entry_bytes_, kLargeEntryBytes, kGrowingBytesMax) - kLargeEntryBytes;
  BeginBatch();
  return absl::OkStatus();
}

absl::StatusOr<BatchPlace> Wal::WriteBatch() {
  if (NeedsSegment()) PANDO_RETURN_IF_ERROR(Fail(BeginSegment()));
  Segment& segment = segments_.back();
  const BatchPlace place{.segment = segment.name.first, .offset = segment.bytes};
  const std::string_view frame = FrameBatch(segment.bytes == 0);
  PANDO_RETURN_IF_ERROR(
      Fail(base::Annotate(file_->WriteAt(place.offset, frame), PathOf(segment.name))));
  PANDO_RETURN_IF_ERROR(Fail(base::Annotate(SyncTimed(), PathOf(segment.name))));
  ++next_;
  segment.bytes += frame.size();
  bytes_ += frame.size();
  ++stats_.batches;
  stats_.written_bytes += frame.size();
  return place;
}

// An empty segment takes a batch of any size. A segment begun without a spare, as the first one is,
// grows with every batch, which doubles the cost of a sync; it therefore ends as soon as there is a
// spare, unless growing is cheaper.
bool Wal::NeedsSegment() const {
  if (segments_.empty() || taken_spare_) return true;
  const uint64_t bytes = segments_.back().bytes;
  const uint64_t end = bytes + BatchBytes(body_bytes());
  if (bytes == 0) return false;
  if (!segments_.back().damage.empty()) return true;
  if (batch_state_.start != state_.start && end <= file_bytes_) return false;
  return end > options_.segment_bytes ||
         (end > file_bytes_ && spares_.ready() && !PrefersGrowing());
}

// A spare saves a fixed time for each sync, but its zeros double the bytes that the disk gets. So
// large entries leave the spare alone. A disk that is nearly full needs the spare's space.
bool Wal::PrefersGrowing() const {
  return large_entry_bytes_ >= kGrowingBytesMin &&
         disk_->FreeBytes().value_or(0) >= options_.segment_bytes + body_bytes();
}

uint64_t Wal::preallocated_bytes() const {
  const uint64_t end = std::min(file_bytes_, options_.segment_bytes);
  const uint64_t rest = end - std::min(end, segments_.back().bytes);
  return rest + spares_.ready_bytes();
}

std::string_view Wal::FrameBatch(bool with_head) {
  if (with_head) {
    std::string head;
    AppendRecord(Head{.state = state_, .last = contents_.last()}, &head);
    if (formation_) AppendRecord(*formation_, &head);
    frame_.insert(kHeaderBytes, head);
  }
  const std::string_view body = std::string_view(frame_).substr(kHeaderBytes);
  const BatchHeader header{.segment = segments_.back().name.id,
                           .number = next_,
                           .body_bytes = body.size(),
                           .body_checksum = base::Hash64(body)};
  frame_.resize(static_cast<size_t>(BatchBytes(body.size())), '\0');
  frame_.replace(0, kHeaderBytes, EncodeHeader(header));
  return frame_;
}

absl::Status Wal::BeginSegment() {
  const SegmentName name = taken_spare_.value_or(
      SegmentName{.first = next_, .id = SegmentId(std::max<uint64_t>(rng_.Next(), 1))});
  const std::string path = PathOf(name);
  if (!taken_spare_ && !PrefersGrowing()) {
    const absl::StatusOr<bool> taken = spares_.Take(path);
    if (!taken.ok()) return taken.status();
    if (*taken) taken_spare_ = name;
  }
  absl::StatusOr<std::unique_ptr<io::File>> file =
      disk_->Open(path, taken_spare_ ? io::OpenMode::kReadWrite : io::OpenMode::kCreate);
  if (!file.ok()) return file.status();
  const absl::StatusOr<uint64_t> file_bytes = (*file)->Size();
  if (!file_bytes.ok()) return file_bytes.status();
  PANDO_RETURN_IF_ERROR(SyncFailed(disk_->SyncDir(dir_)));
  segments_.push_back({.name = name});
  file_ = *std::move(file);
  file_bytes_ = *file_bytes;
  taken_spare_.reset();
  return marker_.MoveTo(name);
}

absl::Status Wal::SyncTimed() {
  const bool timed = options_.clock && options_.on_sync;
  const base::Instant start = timed ? options_.clock() : base::Instant();
  if (Is(model::Mutant::kSyncSkipped)) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(SyncFailed(file_->Sync()));
  if (timed) options_.on_sync(options_.clock() - start);
  return absl::OkStatus();
}

void Wal::RetireUpTo(model::Revision index) {
  // Only once the next segment has its head on disk: until then, this one alone records term and
  // vote.
  while (segments_.size() > (segments_.back().bytes > 0 ? 1 : 2)) {
    const Segment& oldest = segments_.front();
    const model::Revision last = contents_.LastUpTo(oldest.name.first);
    if (last > index) return;
    if (last) contents_.DropUpTo(last);
    if (read_segment_ == oldest.name.first) read_file_.reset();
    bytes_ -= oldest.bytes;
    ++stats_.retired_segments;
    spares_.Retire(PathOf(oldest.name));
    segments_.pop_front();
  }
}

absl::Status Wal::CheckUsable() const {
  if (!failed_) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(dir_, ": an earlier write failed"));
}

absl::Status Wal::Fail(const absl::Status& status) {
  if (!status.ok() && !absl::IsResourceExhausted(status)) failed_ = true;
  return status;
}

// --- Reading ----------------------------------------------------------------------------------

absl::StatusOr<std::vector<model::Entry>> Wal::Read(model::Revision first, size_t bytes_max) {
  PANDO_RETURN_IF_ERROR(CheckUsable());
  if (first <= previous().index || first > last().index) {
    return absl::OutOfRangeError(absl::StrCat("the WAL holds entries from ",
                                              (previous().index + 1).value(), " to ",
                                              last().index.value(), ", not ", first.value()));
  }
  std::vector<model::Entry> entries;
  size_t bytes = 0;
  for (model::Revision next = first;
       next <= last().index && (entries.size() < kReadEntriesMin || bytes < bytes_max);) {
    const Contents::Extent& extent = contents_.Find(next);
    const absl::Status read = ReadExtent(extent, next, bytes_max, &entries, &bytes);
    if (absl::IsDataLoss(read) || absl::IsNotFound(read)) {
      NoteDamage(NameOf(extent.place.segment), std::string(read.message()));
      return absl::DataLossError(read.message());
    }
    PANDO_RETURN_IF_ERROR(read);
    CHECK(!entries.empty());
    const model::Revision reached = entries.back().index;
    if (reached < extent.last) break;
    next = reached + 1;
  }
  return entries;
}

// Appends the extent's entries from `first` on, as far as they fit into `bytes_max` or `*entries`
// has fewer than kReadEntriesMin.
absl::Status Wal::ReadExtent(const Contents::Extent& extent, model::Revision first,
                             size_t bytes_max, std::vector<model::Entry>* entries, size_t* bytes) {
  const SegmentName& name = NameOf(extent.place.segment);
  const absl::StatusOr<io::File*> file = FileOf(name);
  if (!file.ok()) return file.status();
  const absl::StatusOr<std::string> body = ReadBatchBody(*file, name.id, extent.place.offset);
  if (!body.ok()) return base::Annotate(body.status(), PathOf(name));
  const std::optional<std::vector<Record>> records = DecodeBody(*body);
  // The checksum matches, and this process has decoded or written it before.
  CHECK(records.has_value());
  const std::map<model::Revision, EntriesView::Item> found = EntriesOf(*records);
  for (auto item = found.find(first); item != found.end() && item->first <= extent.last; ++item) {
    CHECK(contents_.TermAt(item->first) == item->second.term);
    model::Entry entry{.index = item->first,
                       .term = item->second.term,
                       .kind = item->second.kind,
                       .payload = std::string(item->second.payload)};
    if (entries->size() >= kReadEntriesMin && *bytes + entry.bytes() > bytes_max) break;
    *bytes += entry.bytes();
    entries->push_back(std::move(entry));
  }
  return absl::OkStatus();
}

absl::StatusOr<io::File*> Wal::FileOf(const SegmentName& segment) {
  if (segment == segments_.back().name) return file_.get();
  if (read_file_ == nullptr || read_segment_ != segment.first) {
    absl::StatusOr<std::unique_ptr<io::File>> file =
        disk_->Open(PathOf(segment), io::OpenMode::kRead);
    if (!file.ok()) return file.status();
    read_segment_ = segment.first;
    read_file_ = *std::move(file);
  }
  return read_file_.get();
}

const SegmentName& Wal::NameOf(BatchNumber first) const {
  const auto found = std::partition_point(segments_.begin(), segments_.end(),
                                          [&](const Segment& s) { return s.name.first < first; });
  CHECK(found != segments_.end());
  CHECK(found->name.first == first);
  return found->name;
}

std::string Wal::PathOf(const SegmentName& name) const {
  return absl::StrCat(dir_, "/", name.ToString());
}

}  // namespace pando::wal
