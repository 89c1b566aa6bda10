// ChangeRun and ChangeWindow: all changes of a contiguous range of revisions, in memory.
#ifndef PANDO_WATCH_CHANGE_RUN_H_
#define PANDO_WATCH_CHANGE_RUN_H_

#include <cstddef>
#include <deque>
#include <memory>

#include "model/change.h"
#include "model/ids.h"

namespace pando::watch {

using ChangeBatchPtr = std::shared_ptr<const model::ChangeBatch>;

// Holds every change of the revisions [from, through]; empty if `through` is below `from`. Not
// every revision has changes, so `batches` ascend with gaps.
struct ChangeRun {
  model::Revision from;
  model::Revision through;
  std::deque<ChangeBatchPtr> batches = {};

  bool Holds(model::Revision revision) const { return from <= revision && revision <= through; }
  // Returns the index of the first batch at or after `revision`, or batches.size().
  size_t FirstFrom(model::Revision revision) const;
};

// ChangeWindow: the newest changes, up to the last applied revision.
//
//     change log on disk: [oldest_change ........... stored]
//     this window:                    [from ............ through = applied]
//
// Never trimmed above the stored revision, so there is no gap between the two.
class ChangeWindow {
 public:
  ChangeWindow(model::Revision applied, size_t bytes_max);

  // Adds a revision; `batch` is null if it has no changes. REQUIRES: revision > run().through.
  void Append(model::Revision revision, ChangeBatchPtr batch);
  // Drops the oldest batches until the window is within its limit, but none above `stored`.
  void Trim(model::Revision stored);
  // REQUIRES: `revision` is stored.
  void DropThrough(model::Revision revision);
  // Drops everything; the next revision is above `applied`.
  void Restart(model::Revision applied);

  const ChangeRun& run() const { return run_; }
  size_t bytes() const { return bytes_; }

 private:
  const size_t bytes_max_;
  ChangeRun run_;
  size_t bytes_ = 0;
};

}  // namespace pando::watch

#endif  // PANDO_WATCH_CHANGE_RUN_H_
