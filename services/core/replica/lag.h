// Lag measures how long one counter takes to reach the values of another, for example how long the
// applied revision takes to reach the commit index. Under load the two are never equal. So Lag
// fixes the current value of the leading counter as a target, measures the time until that is
// reached, and then fixes the next target.
//
// Pure. Serving and MemberHealth own theirs; core thread only.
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
  // Returns the time since the current target was set, or zero if there is no target.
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
