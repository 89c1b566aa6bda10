#include "store/change_log.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/log.h"
#include "model/limits.h"
#include "store/change_search.h"
#include "store/logged_batch.h"

namespace pando::store {
namespace {

// Each segment holds about a sixteenth of the log, by size and by age.
constexpr int64_t kSegmentsAim = 16;
// A full log with a single share reserves a quarter of its size for the newest changes
// (change_shares.h).
constexpr uint64_t kNewestChangesDivisor = 4;
// The result of a search stays in memory for the next page if it is this large, and for this long.
constexpr size_t kLargeResultBytesMin = 8 * model::kMiB;
constexpr int64_t kLargeResultMsMax = 5'000;

uint64_t BytesOfSegments(const Segments& segments) {
  uint64_t bytes = 0;
  for (const auto& segment : segments) bytes += segment->bytes;
  return bytes;
}

// Completes a segment from ListSegments that ends at revision `last`. Only the blocks of the newest
// are verified: a start must not take longer the longer the history is. The others are verified
// when they are read.
absl::Status LoadSegment(io::Disk* disk, const std::string& dir, model::Revision last,
                         bool is_newest, Segment* segment) {
  if (segment->header.generation == 0) {
    absl::StatusOr<SegmentReader> reader = SegmentReader::Open(disk, dir, *segment);
    if (!reader.ok()) return reader.status();
    if (is_newest) return reader->Summarize(last, SegmentReader::Bodies::kVerify, segment);
    if (segment->header.format == 1) {
      return reader->Summarize(last, SegmentReader::Bodies::kSkip, segment);
    }
    PANDO_RETURN_IF_ERROR(reader->ReadSummary(segment));
  }
  if (!is_newest && segment->summary.last == last) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat(dir, "/", segment->name(), ": the segment after it is missing"));
}

}  // namespace

ChangeLog::ChangeLog(io::Disk* disk, std::string dir, ChangeLogOptions options)
    : disk_(disk),
      dir_(std::move(dir)),
      options_(std::move(options)),
      bytes_max_(options_.bytes_max) {
  CHECK(options_.wall_clock != nullptr);
  CHECK(bytes_max_ > 0);
}

uint64_t ChangeLog::segment_bytes() const {
  return std::max<uint64_t>(bytes_max_ / kSegmentsAim, 4096);
}

bool ChangeLog::IsOld(base::WallTime created, int64_t parts) const {
  const base::Duration age = std::chrono::milliseconds(options_.wall_clock().ms - created.ms);
  return age >= options_.age_max / parts;
}

Segments ChangeLog::segments() const {
  const base::MutexLock lock(&mutex_);
  return segments_;
}

std::shared_ptr<const model::KeptHistory> ChangeLog::kept() const {
  const base::MutexLock lock(&mutex_);
  return kept_;
}

model::Revision ChangeLog::last() const {
  const base::MutexLock lock(&mutex_);
  return segments_.back()->summary.last;
}

uint64_t ChangeLog::bytes() const {
  const base::MutexLock lock(&mutex_);
  return BytesOfSegments(segments_);
}

void ChangeLog::Publish(Segments segments, model::Revision expired) {
  model::KeptHistory kept{.after = segments.front()->header.after, .expired = expired};
  for (const auto& segment : segments) kept.Add(segment->summary.losses);
  const base::MutexLock lock(&mutex_);
  kept.Add(*kept_);
  if (kept != *kept_) kept_ = std::make_shared<model::KeptHistory>(std::move(kept));
  segments_ = std::move(segments);
}

// --- Open -------------------------------------------------------------------------------------

absl::StatusOr<std::unique_ptr<ChangeLog>> ChangeLog::Create(io::Disk* disk, std::string dir,
                                                             model::Revision after,
                                                             ChangeLogOptions options) {
  PANDO_RETURN_IF_ERROR(disk->MakeDir(dir));
  std::unique_ptr<ChangeLog> log(new ChangeLog(disk, std::move(dir), std::move(options)));
  PANDO_RETURN_IF_ERROR(log->Reset(1, after));
  if (after) log->job_marker_ = JobMarker(log->options_.wall_clock());
  return log;
}

absl::StatusOr<std::unique_ptr<ChangeLog>> ChangeLog::Open(io::Disk* disk, std::string dir,
                                                           model::Revision stored,
                                                           ChangeLogOptions options) {
  PANDO_RETURN_IF_ERROR(disk->MakeDir(dir));
  std::unique_ptr<ChangeLog> log(new ChangeLog(disk, std::move(dir), std::move(options)));
  PANDO_RETURN_IF_ERROR(log->Load(stored));
  if (stored) log->job_marker_ = JobMarker(log->options_.wall_clock());
  return log;
}

absl::Status ChangeLog::Load(model::Revision stored) {
  absl::StatusOr<std::vector<Segment>> found = ListSegments(disk_, dir_, stored);
  if (!found.ok()) return found.status();
  const uint64_t next = found->empty() ? 1 : found->back().summary.last_sequence + 1;

  Segments segments;
  model::Revision last = stored;
  for (auto segment = found->rbegin(); segment != found->rend(); ++segment) {
    const absl::Status status = LoadSegment(disk_, dir_, last, segments.empty(), &*segment);
    // Too many open files, or no permission: the segment is not at fault.
    if (absl::IsResourceExhausted(status) || absl::IsPermissionDenied(status)) return status;
    if (!status.ok()) {
      base::Log(base::Severity::kWarning,
                segments.empty()
                    ? "change log is damaged and was emptied; watches cannot resume from earlier "
                      "revisions"
                    : "change log is damaged; watches cannot resume from before the damage",
                {{"stored", stored},
                 {"damage", status.ToString(absl::StatusToStringMode::kWithNoExtraData)}});
      if (options_.on_damage) options_.on_damage(std::string(status.message()));
      break;
    }
    last = segment->header.after;
    segments.push_back(std::make_shared<Segment>(std::move(*segment)));
  }
  if (segments.empty()) return Reset(next, stored);
  std::reverse(segments.begin(), segments.end());
  PANDO_RETURN_IF_ERROR(Repair(segments));
  Publish(std::move(segments));
  return absl::OkStatus();
}

absl::Status ChangeLog::Reset(uint64_t sequence, model::Revision after) {
  // An interrupted start may have left a file with this number.
  PANDO_RETURN_IF_ERROR(Repair({}));
  const SegmentHeader header{sequence, after, options_.wall_clock()};
  PANDO_RETURN_IF_ERROR(CreateSegment(header));
  PANDO_RETURN_IF_ERROR(file_->Sync());
  Publish({std::make_shared<Segment>(Segment::Empty(header))});
  return absl::OkStatus();
}

absl::Status ChangeLog::Repair(const Segments& segments) {
  const absl::StatusOr<std::vector<std::string>> names = disk_->List(dir_);
  if (!names.ok()) return names.status();
  std::set<std::string> in_use;
  for (const auto& segment : segments) in_use.insert(segment->name());
  // After kill -9, the name of a replacement may not be synced yet. It must be before the segments
  // that it replaces are deleted.
  if (names->size() > in_use.size()) PANDO_RETURN_IF_ERROR(disk_->SyncDir(dir_));
  for (const std::string& name : *names) {
    if (!in_use.contains(name)) PANDO_RETURN_IF_ERROR(disk_->Delete(absl::StrCat(dir_, "/", name)));
  }
  // The number of a removed segment is reused, so its old file must not reappear after a crash.
  PANDO_RETURN_IF_ERROR(disk_->SyncDir(dir_));
  file_.reset();
  if (segments.empty()) return absl::OkStatus();
  const Segment& newest = *segments.back();
  absl::StatusOr<std::unique_ptr<io::File>> file =
      disk_->Open(absl::StrCat(dir_, "/", newest.name()), io::OpenMode::kReadWrite);
  if (!file.ok()) return file.status();
  PANDO_RETURN_IF_ERROR((*file)->Truncate(newest.bytes));
  PANDO_RETURN_IF_ERROR((*file)->Sync());
  file_ = *std::move(file);
  return absl::OkStatus();
}

// --- Append -----------------------------------------------------------------------------------

absl::Status ChangeLog::Append(const std::vector<io::StoreWrite>& window) {
  CHECK(!window.empty());
  // The changes are logged already if this window is stored again: because its LevelDB batch was
  // deferred, or did not fit on the disk.
  if (window.back().revision == last()) return absl::OkStatus();
  CHECK(window.back().revision > last());
  absl::Status appended = Extend([&](Segments* closed, Segment* newest) {
    PANDO_RETURN_IF_ERROR(AppendBlocks(window, closed, newest));
    // Trim leaves the newest segment alone, and on a full disk no further window may come.
    if (newest->bytes <= std::max(bytes_max(), segment_bytes())) return absl::OkStatus();
    return StartSegment(closed, newest);
  });
  is_disk_full_ = absl::IsResourceExhausted(appended);
  return appended;
}

absl::Status ChangeLog::Expire() {
  DeleteOldest(UINT64_MAX);
  const std::shared_ptr<const Segment> open = segments().back();
  if (open->summary.shares.empty() || !IsOld(open->header.created, kSegmentsAim))
    return absl::OkStatus();
  return Extend([this](Segments* closed, Segment* newest) { return StartSegment(closed, newest); });
}

absl::Status ChangeLog::Extend(const std::function<absl::Status(Segments*, Segment*)>& write) {
  Segments next = segments();
  Segment newest = *next.back();
  if (must_repair_) PANDO_RETURN_IF_ERROR(Repair(next));
  must_repair_ = true;
  next.pop_back();
  const absl::Status written = write(&next, &newest);
  // The part that was written has taken the last free space. A snapshot needs that space in order
  // to shorten the WAL, which makes room for the next attempt.
  if (absl::IsResourceExhausted(written)) PANDO_RETURN_IF_ERROR(Repair(segments()));
  PANDO_RETURN_IF_ERROR(written);
  PANDO_RETURN_IF_ERROR(file_->Sync());
  must_repair_ = false;
  next.push_back(std::make_shared<Segment>(std::move(newest)));
  const base::MutexLock lock(&mutex_);
  segments_.swap(next);
  return absl::OkStatus();
}

absl::Status ChangeLog::AppendBlocks(const std::vector<io::StoreWrite>& window, Segments* closed,
                                     Segment* newest) {
  const size_t bytes_aim = std::min<size_t>(kChangeBlockBytesAim, segment_bytes());
  ChangeBatches batches;
  size_t bytes = 0;
  job_marker_.BeginWindow(window);
  for (const io::StoreWrite& write : window) {
    if (write.changes == nullptr) continue;
    CHECK(write.changes->revision == write.revision);
    CHECK(write.revision > newest->summary.last);
    const size_t batch_bytes = write.changes->bytes();
    bytes += batch_bytes;
    batches.push_back(job_marker_.Mark(write.changes));
    // A deletion may take half of the log. On a full disk, it must not wait for room for its data.
    if (batch_bytes > model::kPreviousBytesMax)
      batches.back() = LimitDeletedBytes(batches.back(), is_disk_full_ ? 0 : bytes_max_ / 2);
    if (bytes < bytes_aim) continue;
    PANDO_RETURN_IF_ERROR(AppendBlock(write.revision, batches, closed, newest));
    batches.clear();
    bytes = 0;
  }
  // Append a block even if it is empty, to record that nothing changed up to this revision.
  if (newest->summary.last == window.back().revision) return absl::OkStatus();
  return AppendBlock(window.back().revision, batches, closed, newest);
}

absl::Status ChangeLog::AppendBlock(model::Revision last, const ChangeBatches& batches,
                                    Segments* closed, Segment* newest) {
  const bool older_format = newest->header.format != kChangeLogFormat;
  const bool used = newest->bytes > kSegmentHeaderBytes;
  const bool damaged = newest->header.after < kept()->after;
  if (older_format || (used && (damaged || newest->bytes >= segment_bytes() ||
                                IsOld(newest->header.created, kSegmentsAim)))) {
    PANDO_RETURN_IF_ERROR(StartSegment(closed, newest));
  }
  // A change normally need not repeat the short-lived value that it replaces. That value was logged
  // only seconds earlier, so a second copy would hardly extend the time in which an undo is
  // possible. The copy is needed only if this block is so large that it would push the first copy
  // out of the log.
  uint64_t bytes_with_replaced = 0;
  for (const auto& batch : batches) bytes_with_replaced += batch->bytes();
  codec::LoggedAfter logged_after{.all = newest->header.after};
  if (bytes_with_replaced <= bytes_max_ / kNewestChangesDivisor) {
    logged_after.short_lived = std::min(kept()->after, logged_after.all);
  }
  return WriteBlock(file_.get(), last, batches, logged_after, newest);
}

absl::Status ChangeLog::StartSegment(Segments* closed, Segment* newest) {
  if (newest->header.format != 1) PANDO_RETURN_IF_ERROR(WriteSummary(file_.get(), newest));
  PANDO_RETURN_IF_ERROR(file_->Sync());
  const SegmentHeader header{newest->header.sequence + 1, newest->summary.last,
                             options_.wall_clock()};
  PANDO_RETURN_IF_ERROR(CreateSegment(header));
  closed->push_back(std::make_shared<Segment>(std::exchange(*newest, Segment::Empty(header))));
  return absl::OkStatus();
}

absl::Status ChangeLog::CreateSegment(const SegmentHeader& header) {
  absl::StatusOr<std::unique_ptr<io::File>> file =
      disk_->Open(absl::StrCat(dir_, "/", Segment::Empty(header).name()), io::OpenMode::kCreate);
  if (!file.ok()) return file.status();
  PANDO_RETURN_IF_ERROR((*file)->WriteAt(0, EncodeSegmentHeader(header)));
  PANDO_RETURN_IF_ERROR(disk_->SyncDir(dir_));
  file_ = *std::move(file);
  return absl::OkStatus();
}

// --- Trim -------------------------------------------------------------------------------------

std::shared_ptr<const Segment> ChangeLog::SegmentOfLaggingTree() const {
  if (!lagging_tree_) return nullptr;
  std::shared_ptr<const Segment> found;
  for (const auto& segment : segments()) {
    if (segment->header.after <= *lagging_tree_) found = segment;
  }
  return found;
}

void ChangeLog::Trim() {
  const std::shared_ptr<const Segment> spared = SegmentOfLaggingTree();
  const uint64_t allowed = bytes_max_ + (spared ? spared->bytes : 0);
  const EvictionLimits limits{bytes_max_, segment_bytes(), options_.age_max / kSegmentsAim,
                              spared.get()};
  for (DeleteOldest(UINT64_MAX); bytes() > allowed; DeleteOldest(UINT64_MAX)) {
    const std::optional<Eviction> eviction = PlanEviction(segments(), *kept(), limits);
    if (!eviction) return;
    const absl::Status status = Evict(*eviction);
    const bool failed_before = std::exchange(eviction_failed_, !status.ok());
    if (status.ok()) continue;
    if (!failed_before) {
      base::Log(base::Severity::kWarning,
                "change log cannot write a segment; if this goes on, all namespaces lose their "
                "oldest changes",
                {{"error", status.ToString()}});
    }
    // Deleting needs no room on the disk. The margin spares the shares if the trouble is short.
    return DeleteOldest(bytes_max_ + bytes_max_ / 4);
  }
}

void ChangeLog::Resize(uint64_t bytes_max, model::Revision stored) {
  CHECK(bytes_max > 0);
  bytes_max_ = bytes_max;
  if (bytes() <= bytes_max) return;
  if (stored == last()) return Trim();
  DeleteOldest(bytes_max, stored);
}

// Deletes the segments that are too old or damaged, and then the oldest beyond `bytes_max`. The
// segment that has the revision `kept` stays, with all later ones.
void ChangeLog::DeleteOldest(uint64_t bytes_max, model::Revision kept) {
  Segments gone;
  Segments rest;
  model::Revision expired;
  ForgetUnusedResult();
  {
    const base::MutexLock lock(&mutex_);
    uint64_t total = BytesOfSegments(segments_);
    auto first = segments_.begin();
    for (; first + 1 != segments_.end(); total -= (*first++)->bytes) {
      // A segment was closed when the next one was created.
      const SegmentHeader& next = first[1]->header;
      if (next.after >= kept) break;
      if (IsOld(next.created, 1)) {
        expired = next.after;
      } else if (total <= bytes_max && next.after > kept_->after) {
        break;
      }
    }
    if (first == segments_.begin()) return;
    gone.assign(segments_.begin(), first);
    rest.assign(first, segments_.end());
  }
  Publish(std::move(rest), expired);
  trimmed_segments_ += gone.size();
  DeleteFiles(gone);
}

absl::Status ChangeLog::Evict(const Eviction& eviction) {
  Segments next = segments();
  const auto begin = next.begin() + static_cast<ptrdiff_t>(eviction.first);
  const auto end = next.begin() + static_cast<ptrdiff_t>(eviction.last + 1);
  const Segments run(begin, end);
  absl::StatusOr<Segment> replacement = WriteReplacement(disk_, dir_, run, eviction.kept);
  if (ProvesDamage(replacement.status())) {
    DiscardDamaged(run.back()->summary.last, replacement.status());
    return absl::OkStatus();
  }
  if (!replacement.ok()) return replacement.status();
  ++trimmed_segments_;
  rewritten_bytes_ += replacement->bytes;
  *begin = std::make_shared<Segment>(*std::move(replacement));
  next.erase(begin + 1, end);
  Publish(std::move(next));
  absl::Status synced = disk_->SyncDir(dir_);
  if (synced.ok()) {
    DeleteFiles(run);
  } else {
    must_repair_ = true;
  }
  return synced;
}

void ChangeLog::DeleteFiles(const Segments& gone) {
  for (const auto& segment : gone) {
    // If the file stays, the next start deletes it, or loads it and trims it again.
    const absl::Status status = disk_->Delete(absl::StrCat(dir_, "/", segment->name()));
    if (!status.ok()) {
      base::Log(base::Severity::kWarning, "change log segment cannot be deleted",
                {{"error", status.ToString()}});
    }
  }
}

// --- Read -------------------------------------------------------------------------------------

ChangeLog::Found ChangeLog::Read(model::Revision from, size_t bytes_max) {
  return Scan(from, [&](const Segment& segment, Found* found) {
    return ReadFromSegment(disk_, dir_, segment, bytes_max, found);
  });
}

ChangeLog::Found ChangeLog::Find(const Search& search) {
  CHECK(search.from <= search.through);
  {
    const base::MutexLock lock(&mutex_);
    if (large_result_ && large_result_->Answers(search) && large_result_->found.kept == kept_) {
      large_result_->used_at = options_.wall_clock();
      return large_result_->found;
    }
  }
  size_t budget = model::kChangesReadBytesMax;
  Found result = Scan(search.from, [&](const Segment& segment, Found* found) {
    return SearchSegment(disk_, dir_, segment, search, &budget, found);
  });
  size_t bytes = 0;
  for (const auto& batch : result.batches) bytes += batch->bytes();
  if (bytes < kLargeResultBytesMin) return result;
  std::optional<LargeResult> large({.path = std::string(search.path),
                                    .search = search,
                                    .found = result,
                                    .used_at = options_.wall_clock()});
  large->search.path = {};
  const base::MutexLock lock(&mutex_);
  large_result_.swap(large);
  return result;
}

bool ChangeLog::LargeResult::Answers(const Search& other) const {
  return other.path == path && other.recursive == search.recursive && other.from == search.from &&
         other.through == search.through && other.since == search.since &&
         other.space == search.space;
}

void ChangeLog::ForgetUnusedResult() {
  // The result is freed after the lock is released.
  std::optional<LargeResult> unused;
  const base::MutexLock lock(&mutex_);
  if (large_result_ && options_.wall_clock().ms - large_result_->used_at.ms > kLargeResultMsMax)
    unused.swap(large_result_);
}

ChangeLog::Found ChangeLog::Scan(model::Revision from, const ReadSegment& read) {
  CHECK(from > model::Revision());
  Found found{.kept = nullptr, .through = from - 1};
  while (const std::shared_ptr<const Segment> segment = SegmentOf(found.through + 1)) {
    const absl::StatusOr<bool> done = read(*segment, &found);
    if (done.ok()) last_read_failed_ = false;
    if (done.ok() && *done) break;
    if (done.ok()) continue;
    // The segment may have been deleted or replaced since it was looked up.
    const std::shared_ptr<const Segment> now = SegmentOf(found.through + 1);
    if (now == nullptr || now->header != segment->header) continue;
    if (ProvesDamage(done.status())) {
      DiscardDamaged(segment->summary.last, done.status());
      continue;
    }
    if (!std::exchange(last_read_failed_, true)) {
      base::Log(base::Severity::kWarning, "change log cannot be read; its changes are kept",
                {{"error", done.status().ToString()}});
    }
    found.read_failed = found.through < from;
    break;
  }
  // Last, so that it covers all that the segments lacked.
  found.kept = kept();
  // A caller that learns that `from` is gone must not get only some of the changes after it.
  if (from <= found.kept->after) {
    found.through = from - 1;
    found.batches.clear();
  }
  for (auto& batch : found.batches) batch = WithoutMarks(batch);
  return found;
}

std::shared_ptr<const Segment> ChangeLog::SegmentOf(model::Revision revision) const {
  const base::MutexLock lock(&mutex_);
  if (revision <= kept_->after) return nullptr;
  const auto found =
      std::partition_point(segments_.begin(), segments_.end(),
                           [&](const auto& segment) { return segment->summary.last < revision; });
  return found == segments_.end() ? nullptr : *found;
}

model::Revision ChangeLog::PartStart(model::Revision revision, size_t bytes) const {
  const std::shared_ptr<const Segment> segment = SegmentOf(revision);
  return segment == nullptr ? revision : PartStartInSegment(*segment, revision, bytes);
}

base::WallTime ChangeLog::MadeBy(model::Revision revision) const {
  for (const auto& segment : segments()) {
    if (segment->header.after >= revision) return segment->header.created;
  }
  return options_.wall_clock();
}

void ChangeLog::DiscardDamaged(model::Revision through, const absl::Status& why) {
  base::Log(base::Severity::kError,
            "change log is damaged; watches cannot resume from before the damage",
            {{"damage", why.ToString(absl::StatusToStringMode::kWithNoExtraData)}});
  if (options_.on_damage) options_.on_damage(std::string(why.message()));
  model::KeptHistory kept{.after = through};
  const base::MutexLock lock(&mutex_);
  kept.Add(*kept_);
  kept_ = std::make_shared<model::KeptHistory>(std::move(kept));
}

}  // namespace pando::store
