#include "sim/successions/session_keeper.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <variant>

#include "sim/testing/calls.h"

namespace pando::sim {

void SessionKeeper::Visit(SimServer* server) {
  using std::chrono::milliseconds;
  const std::string token_hash(32, 't');
  const base::Instant sent = schedule_->now();
  const model::ClusterId cluster = server->replica().machine().cluster();
  io::Request request{.deadline = sent + std::chrono::seconds(1), .body = model::Command()};
  const auto calls = std::make_shared<Calls>(server);
  if (const auto found = leases_.find(cluster);
      found != leases_.end() && sent < found->second->until) {
    request.token_hash = token_hash;
    request.body = io::KeepAlive{found->second->session};
    return calls->Send(std::move(request), {}, [sent, lease = found->second](const auto& reply) {
      if (!reply.ok()) return;
      const int64_t left_ms = std::get<model::SessionResult>(reply.result).time_left_ms;
      lease->renewed = std::max(lease->renewed, sent);
      lease->until = std::max(lease->until, sent + milliseconds(left_ms));
    });
  }
  // Some timeouts are longer than the time for which an unfinished successor waits by itself.
  const auto timeout_ms = static_cast<int64_t>(rng_.Chance(100) ? 12'000 : 2'000);
  std::get<model::Command>(request.body).body = model::OpenSession{timeout_ms, token_hash};
  calls->Send(std::move(request), {}, [this, sent, cluster](const model::Reply& reply) {
    if (!reply.ok()) return;
    const auto& opened = std::get<model::SessionResult>(reply.result);
    leases_[cluster] = std::make_shared<Lease>(
        Lease{cluster, opened.session, sent, sent + milliseconds(opened.timeout_ms)});
  });
}

std::shared_ptr<const SessionKeeper::Lease> SessionKeeper::LeaseIn(model::ClusterId cluster) const {
  const auto found = leases_.find(cluster);
  return found == leases_.end() ? nullptr : found->second;
}

}  // namespace pando::sim
