// ContainerHorizon: tells a leader which empty containers have outlived their lifetime.
//
// The state records the revision at which a container lost its last child, but not the time. So the
// leader notes the time and the applied revision at each sweep, which is its periodic search for
// nodes to delete. A new leader has no such notes, so the lifetimes of all empty containers start
// again, as in ZooKeeper.
//
// Invariant: the revisions in `sweeps_` increase strictly, and are above `horizon_`.
//
// Owned by Leadership; core thread only.
#ifndef PANDO_REPLICA_CONTAINER_HORIZON_H_
#define PANDO_REPLICA_CONTAINER_HORIZON_H_

#include <deque>

#include "base/time.h"
#include "model/ids.h"

namespace pando::replica {

class ContainerHorizon {
 public:
  // Called at each sweep. Returns the revision that was applied at the last sweep that is at least
  // `age` old, or none if there is no such sweep. A container that has been empty since that
  // revision is due for deletion.
  model::Revision Advance(base::Instant now, model::Revision applied, base::Duration age) {
    if (applied > (sweeps_.empty() ? horizon_ : sweeps_.back().applied)) {
      sweeps_.push_back({now, applied});
    }
    for (; !sweeps_.empty() && now - sweeps_.front().at >= age; sweeps_.pop_front()) {
      horizon_ = sweeps_.front().applied;
    }
    return horizon_;
  }

 private:
  struct Sweep {
    base::Instant at;
    model::Revision applied;
  };

  // The sweeps that are younger than `age` and found a new revision, oldest first.
  std::deque<Sweep> sweeps_;
  model::Revision horizon_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_CONTAINER_HORIZON_H_
