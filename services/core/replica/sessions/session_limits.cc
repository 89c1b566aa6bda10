#include "replica/sessions/session_limits.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "acl/describe.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "model/limits.h"

namespace pando::replica {
namespace {

model::Error CheckSessionsExist(const model::ExpireSessions& expire,
                                const machine::Machine& machine) {
  for (const model::SessionId id : expire.sessions) {
    if (machine.FindSession(id) != nullptr) continue;
    if (id.value() > machine.applied().value()) {
      return {.reason = model::Reason::kBehind,
              .detail = "there is no such session, or this server has not applied it yet"};
    }
    return {.reason = model::Reason::kSessionExpired, .detail = "there is no such session"};
  }
  return {};
}

model::Error TooManySessions(const std::string& whose, int64_t max, const char* flag) {
  return {.reason = model::Reason::kQuotaExceeded,
          .detail = absl::StrCat(whose, " has reached its limit of ", max,
                                 " sessions: close some, or raise ", flag),
          .limit = model::LimitKind::kSessions};
}

}  // namespace

model::Error SessionLimits::Check(const model::Command& command, bool by_administrator,
                                  const machine::Machine& machine, const Pending& pending) {
  if (const auto* expire = std::get_if<model::ExpireSessions>(&command.body)) {
    return CheckSessionsExist(*expire, machine);
  }
  ForgetApplied(pending);
  if (by_administrator || acl::IsSuper(command.identities)) return {};
  if (std::holds_alternative<model::OpenSession>(command.body)) {
    int64_t max = int64_t{model::kSessionsMax} - kAdministratorSessions;
    if (options_.sessions_max != 0) max = std::min(max, options_.sessions_max);
    if (static_cast<int64_t>(machine.sessions().size()) + opening_ >= max) {
      return {.reason = model::Reason::kQuotaExceeded,
              .detail = absl::StrCat("the ensemble has reached its limit of ", max,
                                     " sessions: only administrators can open more"),
              .limit = model::LimitKind::kSessions};
    }
  }
  for (const model::Identity& identity : AddedBy(command, machine)) {
    const auto admitted = by_identity_.find(identity);
    const int64_t sessions =
        machine.SessionsOf(identity) + (admitted == by_identity_.end() ? 0 : admitted->second);
    if (sessions < LimitOf(identity)) continue;
    return TooManySessions(acl::Describe({identity}), LimitOf(identity),
                           identity.scheme == acl::kIpScheme ? "--max-sessions-per-address"
                                                             : "--max-sessions-per-identity");
  }
  return {};
}

void SessionLimits::OnAdmitted(const model::Command& command, const machine::Machine& machine,
                               const Pending& pending) {
  Admitted admitted{.number = pending.end_number(),
                    .opens = std::holds_alternative<model::OpenSession>(command.body),
                    .identities = AddedBy(command, machine)};
  if (!admitted.opens && admitted.identities.empty()) return;
  if (admitted.opens) ++opening_;
  for (const model::Identity& identity : admitted.identities) ++by_identity_[identity];
  admitted_.push_back(std::move(admitted));
}

int64_t SessionLimits::LimitOf(const model::Identity& identity) const {
  if (identity == acl::kAnyone) return 0;
  return identity.scheme == acl::kIpScheme ? options_.sessions_per_address_max
                                           : options_.sessions_per_identity_max;
}

std::vector<model::Identity> SessionLimits::AddedBy(const model::Command& command,
                                                    const machine::Machine& machine) const {
  std::vector<model::Identity> added;
  const model::SessionClient* client = nullptr;
  if (std::holds_alternative<model::IdentifySession>(command.body)) {
    const session::Session* session = machine.FindSession(command.session);
    if (session != nullptr) client = session->client.get();
  } else if (!std::holds_alternative<model::OpenSession>(command.body)) {
    return added;
  }
  const auto has = [](const std::vector<model::Identity>& all, const model::Identity& one) {
    return std::find(all.begin(), all.end(), one) != all.end();
  };
  for (const model::Identity& identity : command.identities) {
    if (LimitOf(identity) == 0 || has(added, identity)) continue;
    if (client == nullptr || !has(client->identities, identity)) added.push_back(identity);
  }
  return added;
}

void SessionLimits::ForgetApplied(const Pending& pending) {
  while (!admitted_.empty() && admitted_.front().number < pending.first_number()) {
    if (admitted_.front().opens) --opening_;
    for (const model::Identity& identity : admitted_.front().identities) {
      if (--by_identity_[identity] == 0) by_identity_.erase(identity);
    }
    admitted_.pop_front();
  }
}

}  // namespace pando::replica
