#include "frontend/gate.h"

#include <algorithm>
#include <string>

namespace pando::frontend {

Permit Gate::Accept(ConnectionId id, const std::string& host, base::Instant now) {
  Permit permit(limit_, host);
  if (!permit.has_slot() && !silent_.empty() && !limit_->IsAtLimit(host) &&
      (!has_reserve() || now - silent_.begin()->second >= silent_grace_)) {
    Remove(silent_.begin()->first, Eviction::kSlotNeeded);
    permit = Permit(limit_, host);
  }
  if (permit.has_slot()) {
    BeginSilence(id, now);
  } else {
    BeginProvisional(id, host, now);
  }
  return permit;
}

base::Duration Gate::Pause(base::Instant now) const {
  if (!has_reserve() || !IsCrowded() || !limit_->IsFull()) return base::Duration(0);
  return std::max<base::Duration>(NextToDisplace().began + kGrace - now, base::Duration(0));
}

void Gate::BeginProvisional(ConnectionId id, const std::string& host, base::Instant now) {
  if (IsCrowded()) Remove(NextToDisplace().id, Eviction::kProvisional);
  const Counts::iterator count = provisional_of_host_.emplace(host, 0).first;
  ++count->second;
  provisional_.push_back({id, count, now});
}

void Gate::EndProvisional(ConnectionId id) {
  const auto found = std::find_if(provisional_.begin(), provisional_.end(),
                                  [id](const Provisional& one) { return one.id == id; });
  if (found == provisional_.end()) return;
  if (--found->host->second == 0) provisional_of_host_.erase(found->host);
  provisional_.erase(found);
}

void Gate::Expire(base::Instant now) {
  while (ProvisionalTimeout() <= now) Remove(provisional_.front().id, Eviction::kProvisional);
  while (SilentTimeout() <= now) Remove(silent_.begin()->first, Eviction::kSilent);
}

base::Instant Gate::SilentTimeout() const {
  return silent_.empty() ? base::kNever : silent_.begin()->second + kTimeout;
}

base::Instant Gate::ProvisionalTimeout() const {
  if (provisional_.empty()) return base::kNever;
  return provisional_.front().began + (has_reserve() ? kTimeout : kTimeoutWithoutReserve);
}

bool Gate::IsCrowded() const {
  return provisional_.size() >=
         (has_reserve() ? limit_->clients().provisional : kOverflowConnectionsMax);
}

const Gate::Provisional& Gate::NextToDisplace() const {
  return *std::max_element(
      provisional_.begin(), provisional_.end(),
      [](const Provisional& a, const Provisional& b) { return a.host->second < b.host->second; });
}

void Gate::Remove(ConnectionId id, Eviction why) {
  EndSilence(id);
  EndProvisional(id);
  evict_(id, why);
}

}  // namespace pando::frontend
