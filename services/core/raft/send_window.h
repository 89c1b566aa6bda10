// SendWindow: how many bytes may be in flight to a peer. Heartbeats, their replies and the renewals
// of sessions travel behind these bytes. So on a slow network, or to a peer that is short of
// processor time, a fixed limit would delay them until the leader steps down.
//
// The window is what was last seen to be acknowledged within `delay_max`. It at most doubles with
// each round trip, and is small again after a quiet time, when the speed is unknown.
#ifndef PANDO_RAFT_SEND_WINDOW_H_
#define PANDO_RAFT_SEND_WINDOW_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/time.h"

namespace pando::raft {

class SendWindow {
 public:
  static constexpr size_t kBytesMin = size_t{1} << 20;

  size_t bytes() const { return bytes_; }

  // Everything up to the number `last` was sent, of which `in_flight` bytes are not acknowledged.
  void Sent(base::Instant now, uint64_t last, size_t in_flight) {
    if (!sample_ || sample_->sent == now) sample_ = {now, last, in_flight};
  }

  void Acknowledged(base::Instant now, uint64_t last, base::Duration delay_max) {
    if (!sample_ || last < sample_->last) return;
    const base::Duration delay = std::max(now - sample_->sent, delay_max / 2);
    const double in_time = static_cast<double>(sample_->in_flight) *
                           static_cast<double>(delay_max.count()) /
                           static_cast<double>(delay.count());
    bytes_ = std::max(kBytesMin, static_cast<size_t>(in_time));
    sample_.reset();
  }

 private:
  struct Sample {
    base::Instant sent;
    uint64_t last = 0;
    size_t in_flight = 0;
  };

  size_t bytes_ = kBytesMin;
  std::optional<Sample> sample_;
};

}  // namespace pando::raft

#endif  // PANDO_RAFT_SEND_WINDOW_H_
