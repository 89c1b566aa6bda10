#include "zookeeper/session.h"

#include <chrono>
#include <optional>
#include <utility>
#include <vector>

namespace pando::zookeeper {

std::optional<io::Request> Session::TakeRenewal(base::Instant now) {
  if (!grant_.lease || !grant_.lease->TakeRenewal(now)) return std::nullopt;
  return io::Request{.token_hash = grant_.token_hash, .body = io::KeepAlive{grant_.id}};
}

model::Reason Session::OnRenewal(const model::Reply& reply, base::Instant now) {
  if (!reply.ok()) {
    grant_.lease->OnFailed(now);
    return reply.error.reason;
  }
  const auto& result = std::get<model::SessionResult>(reply.result);
  if (result.attachment != grant_.attachment) return model::Reason::kSessionMoved;
  if (std::exchange(identify_failed_, false)) identify_wanted_ = true;
  grant_.lease->OnRenewed(std::chrono::milliseconds(result.time_left_ms), now);
  return model::Reason::kOk;
}

std::optional<io::Request> Session::TakeIdentification(
    const std::vector<model::Identity>& identities) {
  if (!identify_wanted_ || identifying_) return std::nullopt;
  identify_wanted_ = false;
  identifying_ = true;
  model::Command command;
  command.identities = identities;
  command.session = grant_.id;
  command.attachment = grant_.attachment;
  command.body = model::IdentifySession{};
  return io::Request{.token_hash = grant_.token_hash, .body = std::move(command)};
}

bool Session::OnIdentified(const model::Reply& reply) {
  identifying_ = false;
  if (reply.ok() || identify_wanted_) return true;
  // The request is repeated after the next renewal, which shows that there is a leader and a
  // client.
  identify_failed_ = true;
  return reply.error.reason != model::Reason::kQuotaExceeded;
}

}  // namespace pando::zookeeper
