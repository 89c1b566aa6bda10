#include "transport/handshakes.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace pando::transport {

Handshakes::Handshakes(size_t slots) : slots_(slots), own_(slots - 1) { CHECK(slots > 0); }

size_t Handshakes::Begin(int fd, std::string caller) {
  base::MutexLock lock(&mutex_);
  const auto free = std::find(own_.begin(), own_.end(), std::nullopt);
  if (free != own_.end()) *free = PendingHandshake{fd, std::move(caller)};
  return static_cast<size_t>(free - own_.begin());
}

std::string Handshakes::Finish(size_t slot) {
  CHECK(slot < slots());
  base::MutexLock lock(&mutex_);
  if (slot == own_.size() || !own_[slot]) return {};
  std::string caller = std::move(own_[slot]->caller);
  own_[slot].reset();
  return caller;
}

void Handshakes::Forget(int fd) {
  base::MutexLock lock(&mutex_);
  for (std::optional<PendingHandshake>& pending : own_) {
    if (pending && pending->fd == fd) pending.reset();
  }
}

}  // namespace pando::transport
