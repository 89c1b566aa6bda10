// ChangeLog: the newest changes, on disk, for watches that start in the past and for the history.
//
// Stored in segments (change_segment.h), made of blocks that hold at most one window each. The log
// is bounded by age and by size. Old segments are deleted; in a full log, segments are replaced by
// smaller ones without the changes of the largest shares (change_shares.h).
//
//   kept().after            oldest()             last()
//      |  7 to 9, replaced  |  segment 10  |  11 ...  |
//         some shares          every change
//
// The log is a cache of history. If part of it is damaged or missing, that part and everything
// older is dropped and a message is logged. A watch whose cursor is older then ends with COMPACTED;
// no watch ever gets a wrong event or misses one. Damage here therefore never keeps a server from
// starting. A file that cannot be read is not proven to be damaged, so a running server drops
// nothing for that reason until the scrub has confirmed it.
//
// Only the store thread may call Append, SetLaggingTree, Trim, Expire and Resize; one other thread
// may read at the same time.
#ifndef PANDO_STORE_CHANGE_LOG_H_
#define PANDO_STORE_CHANGE_LOG_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/status.h"
#include "base/time.h"
#include "io/disk.h"
#include "io/history.h"
#include "io/store.h"
#include "model/ids.h"
#include "model/kept_history.h"
#include "store/change_segment.h"
#include "store/change_shares.h"
#include "store/logged_batch.h"

namespace pando::store {

struct ChangeLogOptions {
  // A window is appended before old changes are dropped, so the log can briefly be larger.
  uint64_t bytes_max = uint64_t{256} << 20;
  base::Duration age_max = std::chrono::days(365);
  // Gives each segment its creation time, from which its age is computed.
  std::function<base::WallTime()> wall_clock;
  // Called when changes are dropped because of damage, on the thread that found it. May be null.
  std::function<void(const std::string& damage)> on_damage = nullptr;
};

class ChangeLog final : public io::ChangeSource {
 public:
  // Creates an empty log in the new directory `dir`, for a state at revision `after`.
  static absl::StatusOr<std::unique_ptr<ChangeLog>> Create(io::Disk* disk, std::string dir,
                                                           model::Revision after,
                                                           ChangeLogOptions options);
  // Opens the log of a state at revision `stored`. Changes above that are removed, because the
  // entries that made them will be applied again.
  static absl::StatusOr<std::unique_ptr<ChangeLog>> Open(io::Disk* disk, std::string dir,
                                                         model::Revision stored,
                                                         ChangeLogOptions options);

  // Appends the changes of a window and syncs. Does nothing if the log has them already.
  // RESOURCE_EXHAUSTED: the disk is full and nothing was appended; retry. After any other error the
  // process must stop.
  [[nodiscard]] absl::Status Append(const std::vector<io::StoreWrite>& window)
      PANDO_EXCLUDES(mutex_);
  // Notes that the tree in LevelDB stays at `revision` for a while, or with nullopt that it has
  // caught up. A start after a crash truncates the log at the tree's revision, which is impossible
  // inside a replacement segment. So Trim does not replace the segment with that revision, and does
  // not count it towards the log's size.
  void SetLaggingTree(std::optional<model::Revision> revision) { lagging_tree_ = revision; }
  // Drops what is beyond the limits. REQUIRES: the tree has stored revision last(), or that of
  // SetLaggingTree.
  void Trim() PANDO_EXCLUDES(mutex_);
  // Applies the limit on age at times when nothing is appended. It can fail like Append, and has
  // the same requirement as Trim.
  [[nodiscard]] absl::Status Expire() PANDO_EXCLUDES(mutex_);
  // Changes ChangeLogOptions::bytes_max, and drops what is beyond it. `stored` is the end of the
  // last complete window, which is below last() while a window waits for space.
  void Resize(uint64_t bytes_max, model::Revision stored) PANDO_EXCLUDES(mutex_);

  // The same pointer is returned as long as nothing more is lost.
  std::shared_ptr<const model::KeptHistory> kept() const override PANDO_EXCLUDES(mutex_);
  // The first revision from which every change is kept; above last() if there is none.
  model::Revision oldest() const { return kept()->oldest(); }
  model::Revision last() const PANDO_EXCLUDES(mutex_);
  uint64_t bytes() const PANDO_EXCLUDES(mutex_);
  // Since the log was opened: the segments that were deleted or lost changes, and the size of all
  // replacements. Store thread only.
  uint64_t trimmed_segments() const { return trimmed_segments_; }
  uint64_t rewritten_bytes() const { return rewritten_bytes_; }

  // Reads whole batches from `from` on: at least one if there is one, and at most `bytes_max`
  // unless the first is larger. Reads nothing if `from` is not above kept()->after.
  Found Read(model::Revision from, size_t bytes_max) PANDO_EXCLUDES(mutex_);

  Found Find(const Search& search) override PANDO_EXCLUDES(mutex_);
  model::Revision PartStart(model::Revision revision, size_t bytes) const override
      PANDO_EXCLUDES(mutex_);
  base::WallTime MadeBy(model::Revision revision) const override PANDO_EXCLUDES(mutex_);
  uint64_t bytes_max() const override { return bytes_max_; }

  // For a scrub. All three are thread-safe.
  const std::string& dir() const { return dir_; }
  Segments segments() const PANDO_EXCLUDES(mutex_);
  // Drops the changes up to revision `through`. Trim deletes their segments.
  void DiscardDamaged(model::Revision through, const absl::Status& why) PANDO_EXCLUDES(mutex_);

 private:
  // A revision is read as a whole, but a page of the history has only a part of a large one. Each
  // further page repeats the search, and gets this result without reading it again.
  struct LargeResult {
    bool Answers(const Search& other) const;

    std::string path;
    Search search;  // without its path
    Found found;
    base::WallTime used_at;
  };

  ChangeLog(io::Disk* disk, std::string dir, ChangeLogOptions options);
  uint64_t segment_bytes() const;
  // True if `created` is at least age_max / parts ago.
  bool IsOld(base::WallTime created, int64_t parts) const;
  // Makes readers use `segments`, and tells them what these lack.
  void Publish(Segments segments, model::Revision expired = {}) PANDO_EXCLUDES(mutex_);

  // Steps of Open.
  absl::Status Load(model::Revision stored) PANDO_EXCLUDES(mutex_);
  absl::Status Reset(uint64_t sequence, model::Revision after) PANDO_EXCLUDES(mutex_);
  // Deletes all files that are not in `segments`, and opens the newest one for appending.
  absl::Status Repair(const Segments& segments);

  // Steps of Append. They work on copies, which are published on success.
  absl::Status Extend(const std::function<absl::Status(Segments* closed, Segment* newest)>& write)
      PANDO_EXCLUDES(mutex_);
  absl::Status CreateSegment(const SegmentHeader& header);
  absl::Status StartSegment(Segments* closed, Segment* newest);
  absl::Status AppendBlocks(const std::vector<io::StoreWrite>& window, Segments* closed,
                            Segment* newest);
  absl::Status AppendBlock(model::Revision last, const ChangeBatches& batches, Segments* closed,
                           Segment* newest);

  // Steps of Trim.
  // Returns the segment that SetLaggingTree protects, or null.
  std::shared_ptr<const Segment> SegmentOfLaggingTree() const PANDO_EXCLUDES(mutex_);
  void DeleteOldest(uint64_t bytes_max, model::Revision kept = model::Revision(UINT64_MAX))
      PANDO_EXCLUDES(mutex_);
  absl::Status Evict(const Eviction& eviction) PANDO_EXCLUDES(mutex_);
  void DeleteFiles(const Segments& gone);
  void ForgetUnusedResult() PANDO_EXCLUDES(mutex_);

  // Steps of Read and Find. Scan has `read` go through one segment after the other, from `from` on,
  // until it returns true.
  using ReadSegment = std::function<absl::StatusOr<bool>(const Segment&, Found*)>;
  Found Scan(model::Revision from, const ReadSegment& read) PANDO_EXCLUDES(mutex_);
  // Returns null if the log does not have `revision`.
  std::shared_ptr<const Segment> SegmentOf(model::Revision revision) const PANDO_EXCLUDES(mutex_);

  io::Disk* const disk_;
  const std::string dir_;
  const ChangeLogOptions options_;
  std::atomic<uint64_t> bytes_max_;  // written by the store thread
  // Only the thread that reads may use it. It keeps a lasting failure from flooding the log.
  bool last_read_failed_ = false;
  // Store thread only.
  std::unique_ptr<io::File> file_;  // the newest segment, open for appending
  std::optional<model::Revision> lagging_tree_;
  JobMarker job_marker_;
  bool must_repair_ = false;
  bool is_disk_full_ = false;     // at the last Append
  bool eviction_failed_ = false;  // the last time
  uint64_t trimmed_segments_ = 0;
  uint64_t rewritten_bytes_ = 0;

  mutable base::Mutex mutex_;
  Segments segments_ PANDO_GUARDED_BY(mutex_);  // never empty
  std::optional<LargeResult> large_result_ PANDO_GUARDED_BY(mutex_);
  // Its `after` is above that of the first segment if later changes are damaged.
  std::shared_ptr<const model::KeptHistory> kept_ PANDO_GUARDED_BY(mutex_) =
      std::make_shared<model::KeptHistory>();
};

}  // namespace pando::store

#endif  // PANDO_STORE_CHANGE_LOG_H_
