#include "net/trials.h"

#include <algorithm>

#include "base/check.h"

namespace pando::net {

std::optional<uint64_t> Trials::Begin(uint64_t id, const std::string& host, base::Instant now) {
  CHECK(enabled());
  std::optional<uint64_t> displaced;
  if (trials_.size() == max_) {
    displaced = NextToDisplace().id;
    End(*displaced);
  }
  const Counts::iterator count = of_host_.emplace(host, 0).first;
  ++count->second;
  trials_.push_back({id, count, now});
  return displaced;
}

base::Duration Trials::Pause(const ConnectionLimit& port, base::Instant now) const {
  if (!enabled() || trials_.size() < max_ || !port.IsFull()) return base::Duration(0);
  return std::max<base::Duration>(NextToDisplace().began + kGrace - now, base::Duration(0));
}

bool Trials::End(uint64_t id) {
  const auto trial =
      std::find_if(trials_.begin(), trials_.end(), [id](const Trial& one) { return one.id == id; });
  if (trial == trials_.end()) return false;
  if (--trial->host->second == 0) of_host_.erase(trial->host);
  trials_.erase(trial);
  return true;
}

std::optional<uint64_t> Trials::TakeExpired(base::Instant now) {
  if (trials_.empty() || now - trials_.front().began < kTimeout) return std::nullopt;
  const uint64_t id = trials_.front().id;
  End(id);
  return id;
}

const Trials::Trial& Trials::NextToDisplace() const {
  return *std::max_element(trials_.begin(), trials_.end(), [](const Trial& a, const Trial& b) {
    return a.host->second < b.host->second;
  });
}

}  // namespace pando::net
