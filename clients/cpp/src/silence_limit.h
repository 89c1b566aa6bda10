// SilenceLimit: how long a stream may be silent before it is replaced. Heartbeats do not show that
// a stream works, because a proxy may send them to another server.
//
// The limit doubles whenever it is reached, so that a large message still gets through a slow
// network. It returns to its base as soon as a stream has proved healthy.
#ifndef PANDO_CLIENTS_CPP_SRC_SILENCE_LIMIT_H_
#define PANDO_CLIENTS_CPP_SRC_SILENCE_LIMIT_H_

#include <algorithm>
#include <chrono>
#include <utility>

#include "loop.h"

namespace pando::client {

// The base for watch streams, on which a server sends its progress at least every 20 s.
inline constexpr std::chrono::milliseconds kWatchSilenceBase{30'000};

class SilenceLimit final {
 public:
  static constexpr int kFactorMax = 8;

  std::chrono::milliseconds Of(std::chrono::milliseconds base) const { return base * factor_; }
  void Double() { factor_ = std::min(2 * factor_, kFactorMax); }
  void Reset() { factor_ = 1; }

 private:
  int factor_ = 1;
};

// Sets `timer` to run `silent` after `limit`. The time passes in two steps. If an interceptor has
// blocked the thread through the first, the answers that have arrived are read in the second.
inline void AwaitAnswer(Loop* loop, Loop::Timer* timer, std::chrono::milliseconds limit,
                        Loop::Task silent) {
  const std::chrono::milliseconds last_step = limit / 4;
  *timer = loop->After(limit - last_step, [=, silent = std::move(silent)]() mutable {
    *timer = loop->After(last_step, std::move(silent));
  });
}

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_SILENCE_LIMIT_H_
