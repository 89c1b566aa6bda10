#include "admission/session_room.h"

#include <algorithm>
#include <cstdint>
#include <type_traits>
#include <variant>

#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "machine/command_traits.h"
#include "model/memory.h"

namespace pando::admission {
namespace {

// A session of a small caller may have this many bytes of replies that are not acknowledged yet.
constexpr size_t kKeptBytesOfSmallCallerMax = 4 * model::kKiB;
// With those replies, such a session takes at most about this much memory.
constexpr uint64_t kSessionOfSmallCallerBytes = 2 * kKeptBytesOfSmallCallerMax;
// A caller with fewer sessions than this is always small.
constexpr uint64_t kSessionsOfLargeCallerMin = 16;

uint64_t SessionBytesMax(const TreeBudget& budget) {
  return model::BufferBytesMax(SIZE_MAX, budget.bytes_max);
}

// True if the command adds to the memory of sessions: it opens one, or its reply is kept in
// addition to others that the client does not acknowledge.
bool GrowsSessions(const model::Command& command, const session::Session* session) {
  if (std::holds_alternative<model::OpenSession>(command.body)) return true;
  if (session == nullptr || std::holds_alternative<model::CloseSession>(command.body)) return false;
  return !session->kept.empty() && command.first_outstanding <= session->kept.begin()->first;
}

// A small caller has few sessions. A member has proved an identity with a role in a namespace. A
// stranger has not, so its sessions are those of its address. Many ZooKeeper clients are strangers
// when they connect, because they send their password only once they have a session.
enum class CallerSize : uint8_t { kLarge, kSmallStranger, kSmallMember };

CallerSize SizeOfCaller(const model::Command& command, const machine::Machine& machine,
                        const TreeBudget& budget) {
  const model::Namespaces::List& spaces = machine.namespaces()->all();
  if (spaces.empty()) return CallerSize::kLarge;
  std::vector<model::Identity> proved;
  std::ranges::copy_if(command.identities, std::back_inserter(proved), acl::IsAuthenticated);
  const bool is_member = std::ranges::any_of(spaces, [&proved](const auto& space) {
    return acl::RoleIn(*space, proved) > acl::RoleIn(*space, {});
  });
  uint64_t sessions = 0;
  for (const model::Identity& identity : is_member ? proved : command.identities.list()) {
    sessions = std::max(sessions, static_cast<uint64_t>(machine.SessionsOf(identity)));
  }
  const uint64_t sessions_in_room = std::min<uint64_t>(
      SessionBytesMax(budget) / 4 / kSessionOfSmallCallerBytes, kSessionsOfSmallCallers);
  const uint64_t sessions_to_share =
      std::max<uint64_t>(machine.sessions().size() / 2, sessions_in_room);
  if (sessions >= std::max(sessions_to_share / (spaces.size() + 1), kSessionsOfLargeCallerMin)) {
    return CallerSize::kLarge;
  }
  return is_member ? CallerSize::kSmallMember : CallerSize::kSmallStranger;
}

// Returns true for a deletion, a change of an ACL and a revoke, alone or in a transaction.
bool OnlyProtects(const model::CommandBody& body) {
  return !std::holds_alternative<model::OpenSession>(body) && IsAcceptedOnFullDisk(body);
}

// On QUOTA_EXCEEDED, the ZooKeeper port lets the client show that it is an administrator.
model::Error NoRoomForSession(const model::Command& command, std::string detail) {
  const auto* open = std::get_if<model::OpenSession>(&command.body);
  const bool of_zookeeper = open != nullptr && open->protocol == model::Protocol::kZooKeeper;
  return {.reason = of_zookeeper ? model::Reason::kQuotaExceeded : model::Reason::kOverloaded,
          .detail = std::move(detail),
          .limit = model::LimitKind::kSessions};
}

}  // namespace

model::Error CheckSessionMemory(const model::Command& command, const machine::Machine& machine,
                                const TreeBudget& budget) {
  const uint64_t bytes_max = SessionBytesMax(budget);
  const session::Session* session =
      command.request ? machine.FindSession(command.session) : nullptr;
  if (machine.session_bytes() <= bytes_max || !GrowsSessions(command, session) ||
      acl::IsSuper(command.identities)) {
    return {};
  }
  // Anybody can pose as a stranger or send deletions, so these get less room than the members.
  const CallerSize size = session == nullptr || session->kept_bytes < kKeptBytesOfSmallCallerMax
                              ? SizeOfCaller(command, machine, budget)
                              : CallerSize::kLarge;
  if (size != CallerSize::kLarge || OnlyProtects(command.body)) {
    const uint64_t full_bytes = std::max(budget.bytes_max, budget.initial_bytes) +
                                ReserveBytes(budget.bytes_max) + bytes_max;
    const uint64_t more_bytes = bytes_max / (size == CallerSize::kSmallMember ? 2 : 4);
    if (machine.tree_bytes() <= full_bytes + more_bytes) return {};
  }
  return NoRoomForSession(
      command, absl::StrCat("the tree is at its memory limit, and sessions take more than ",
                            bytes_max, " bytes of it: close sessions, or try again later"));
}

model::Error CheckSessionCount(const model::Command& open, const machine::Machine& machine,
                               const TreeBudget& budget) {
  if (machine.sessions().size() < model::kSessionsMax - kSessionsOfSmallCallers ||
      machine.namespaces()->empty() || acl::IsSuper(open.identities) ||
      SizeOfCaller(open, machine, budget) != CallerSize::kLarge) {
    return {};
  }
  return NoRoomForSession(
      open,
      absl::StrCat("the ensemble keeps its last ", kSessionsOfSmallCallers,
                   " sessions for clients that have few: close sessions, or try again later"));
}

}  // namespace pando::admission
