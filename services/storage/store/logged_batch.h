// How a batch in the change log differs from the one that the state machine has made. Both
// differences serve `pando undo`. Pure functions.
//
// A full log drops the deletions of short-lived sequential nodes early, because a work queue makes
// them all the time (codec/change.h). But such a job has not finished if it is deleted together
// with its parent, or by a command of `pando`. Its deletion is then marked, which puts it into the
// highest tier. The mark is the ACL version -1 in place of 0, since every release computes that
// tier for any ACL version but 0. So all releases agree on what a segment's summary counts.
//
// A client may also delete jobs one by one, and their parent with the rest a moment later, when the
// first ones have been logged without a mark. The parent's deletion then gets a mark of its own, so
// that an undo knows that the history may lack a part. That mark is -2 minus the ACL version.
#ifndef PANDO_STORE_LOGGED_BATCH_H_
#define PANDO_STORE_LOGGED_BATCH_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/time.h"
#include "io/store.h"
#include "model/change.h"

namespace pando::store {

using BatchPointer = std::shared_ptr<const model::ChangeBatch>;

// JobMarker marks the deletions of one log. Store thread only.
class JobMarker {
 public:
  // An undo takes two requests of one client for one deletion if they are less than this apart.
  static constexpr int64_t kPauseMsMax = 5'000;

  // Any client may have deleted jobs up to `unknown_until`, of which the marker has not been told.
  explicit JobMarker(base::WallTime unknown_until = {}) : unknown_until_(unknown_until) {}

  // Begins a window, which must outlive the calls of Mark for its batches.
  void BeginWindow(const std::vector<io::StoreWrite>& window);
  // Returns `batch` itself if it needs no mark, and otherwise a marked copy.
  BatchPointer Mark(const BatchPointer& batch);

 private:
  bool IsUnfinishedJob(const model::ChangeBatch& batch, const model::Change& change) const;
  bool FollowsUnmarkedJobs(const model::ChangeBatch& batch, const model::Change& change) const;

  base::WallTime unknown_until_;
  // For each deleted node of the window that has had children, the batch that has deleted it last.
  absl::flat_hash_map<std::string_view, const model::ChangeBatch*> deleted_parents_;
  // For the hash of a parent and a session, when that has last deleted a job that got no mark.
  absl::flat_hash_map<size_t, base::WallTime> unmarked_jobs_;
};

// Returns `batch` as it was before JobMarker::Mark.
BatchPointer WithoutMarks(const BatchPointer& batch);

// Returns `batch` itself if it has the data of all its deletions, and that is at most `bytes_max`.
// Otherwise the deletion cannot be undone from the batch, and should not push other changes out of
// the log. The result then has only kPreviousBytesMax of the data, or one value of any size. It has
// the oldest data, because the log may still have the writes of the newest.
BatchPointer LimitDeletedBytes(const BatchPointer& batch, size_t bytes_max);

}  // namespace pando::store

#endif  // PANDO_STORE_LOGGED_BATCH_H_
