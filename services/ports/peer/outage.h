// Outage: decides which failed calls to one peer are worth a warning. A link retries several times
// a second, for days if need be, and the log should have each reason once. Not thread-safe.
#ifndef PANDO_PEER_OUTAGE_H_
#define PANDO_PEER_OUTAGE_H_

#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/time.h"

namespace pando::peer {

class Outage {
 public:
  // Shorter outages get no warning, such as that of servers that start together. A channel that
  // breaks sooner than this does not end an outage.
  static constexpr base::Duration kGrace = std::chrono::seconds(1);
  // A reason can be a text of the peer.
  static constexpr size_t kReasonsMax = 16;

  // A call has failed, or a channel has broken. Returns true if `why` needs a warning.
  bool OnFailure(base::Instant now, const std::string& why) {
    if (opened_at_ && now - *opened_at_ >= kGrace) {
      since_.reset();
      reasons_.clear();
    }
    opened_at_.reset();
    if (!since_) since_ = now;
    if (now - *since_ < kGrace || reasons_.size() == kReasonsMax) return false;
    const bool is_new = reasons_.insert(why).second;
    warned_ = warned_ || is_new;
    return is_new;
  }

  // A channel has opened. Returns true if the last line about this peer was a warning.
  bool OnOpen(base::Instant now) {
    opened_at_ = now;
    return std::exchange(warned_, false);
  }

 private:
  std::optional<base::Instant> since_;
  std::optional<base::Instant> opened_at_;  // set while a channel is open
  std::set<std::string> reasons_;           // that this outage has had a warning for
  bool warned_ = false;
};

}  // namespace pando::peer

#endif  // PANDO_PEER_OUTAGE_H_
