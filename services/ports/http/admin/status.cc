#include "admin/status.h"

#include <algorithm>
#include <utility>

namespace pando::admin {

// A server that serves is up to date, even while it applies the newest entries.
model::Revision ReadyAt(const model::ServerStatus& server) {
  return server.not_serving.empty() ? std::min(server.known_committed, server.applied)
                                    : server.known_committed;
}

void StatusBoard::Publish(model::ServerStatus server) {
  base::MutexLock lock(&mutex_);
  server_ = std::move(server);
}

Status StatusBoard::Read(base::Instant now) const {
  const base::Instant last_turn{base::Duration(last_turn_ns_.load(std::memory_order_relaxed))};
  base::MutexLock lock(&mutex_);
  return {.server = server_,
          .since_turn = now - std::min(last_turn, now),
          .starting = last_turn.since_start.count() == 0};
}

}  // namespace pando::admin
