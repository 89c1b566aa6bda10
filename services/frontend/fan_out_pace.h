// FanOutPace: when a port may start its next round of writes to the watchers of busy nodes.
//
// A write to a socket costs far more than one more event in it. A port that wrote every event at
// once would spend all its time on that, and take the processors from the node's writers. So rounds
// get a share of the time, and the events that gather meanwhile are written together
// (docs/decisions/0019). Pure, and not thread-safe.
#ifndef PANDO_FRONTEND_FAN_OUT_PACE_H_
#define PANDO_FRONTEND_FAN_OUT_PACE_H_

#include <algorithm>
#include <chrono>

#include "base/time.h"

namespace pando::frontend {

class FanOutPace {
 public:
  // Rounds take one part in so many of the time, as long as the pauses are below their limit.
  static constexpr int kShare = 8;
  static constexpr base::Duration kPauseMax = std::chrono::milliseconds(50);
  // A shorter pause is not made, but added to the next. A few watchers therefore never wait.
  static constexpr base::Duration kPauseMin = std::chrono::milliseconds(2);

  // A part of a round has taken this time.
  void Spend(base::Instant start, base::Instant end) {
    paid_at_ = std::min(std::max(paid_at_, start) + kShare * (end - start), end + kPauseMax);
  }

  // Returns how long the next round has to wait; zero if it need not.
  base::Duration PauseAt(base::Instant now) const {
    return paid_at_ - now < kPauseMin ? base::Duration(0) : paid_at_ - now;
  }

 private:
  base::Instant paid_at_;  // when the rounds so far are within their share
};

}  // namespace pando::frontend

#endif  // PANDO_FRONTEND_FAN_OUT_PACE_H_
