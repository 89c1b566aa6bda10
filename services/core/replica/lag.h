// Lag: how long it takes one counter to reach the values of another, such as the applied revision
// those of the commit index. Under load the first never equals the second. So it is given a fixed
// target, and the next one when it has reached that.
//
// Pure.
#ifndef PANDO_REPLICA_LAG_H_
#define PANDO_REPLICA_LAG_H_

#include <chrono>
#include <cstdint>
#include <optional>

#include "base/time.h"

namespace pando::replica {

class Lag {
 public:
  // A server has caught up when it reaches a target within this time.
  static constexpr base::Duration kCaughtUpMax = std::chrono::seconds(1);

  // Returns true if `reached` is at `goal`, or has just reached its target within kCaughtUpMax.
  template <class Counter>
  bool Update(base::Instant now, Counter reached, Counter goal) {
    if (reached >= goal) {
      target_.reset();
      return true;
    }
    if (target_ && reached.value() < target_->value) return false;
    const bool in_time = target_ && now - target_->since <= kCaughtUpMax;
    target_ = {goal.value(), now};
    return in_time;
  }
  // How long the current target has not been reached; zero if there is none.
  base::Duration At(base::Instant now) const {
    return target_ ? now - target_->since : base::Duration::zero();
  }

 private:
  struct Target {
    uint64_t value = 0;
    base::Instant since;
  };

  std::optional<Target> target_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_LAG_H_
