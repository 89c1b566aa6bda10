// The Traits (operation_traits.h) of the commands that are neither operations nor transactions.
// Such a command has no path in the tree, so it has only two members, and none has a default:
// IsAcceptedOnFullDisk, as for an operation, and Cost, which is its Machine::CostOf.
#ifndef PANDO_MACHINE_COMMAND_TRAITS_H_
#define PANDO_MACHINE_COMMAND_TRAITS_H_

#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <variant>

#include "machine/cost.h"
#include "machine/operation_traits.h"
#include "machine/state.h"
#include "model/command.h"

namespace pando::machine {

enum class OnFullDisk : uint8_t { kRefused, kAccepted };

// The traits of a command that costs 1, and whose other trait does not depend on its fields either.
template <OnFullDisk kOnFullDisk>
struct ConstantTraits {
  static bool IsAcceptedOnFullDisk(const auto&) { return kOnFullDisk == OnFullDisk::kAccepted; }
  static uint64_t Cost(const auto&, const State&) { return 1; }
};

// --- Sessions ---------------------------------------------------------------------------------

template <>
struct Traits<model::OpenSession> {
  using T = model::OpenSession;
  static bool IsAcceptedOnFullDisk(const T&) { return true; }
  static uint64_t Cost(const T&, const State&) { return 1; }
};

template <>
struct Traits<model::CloseSession> {
  using T = model::CloseSession;
  static bool IsAcceptedOnFullDisk(const T&) { return true; }
  static uint64_t Cost(const T& close, const State& state) {
    return CostOfEnding(state, close.session);
  }
};

template <>
struct Traits<model::ExpireSessions> {
  using T = model::ExpireSessions;
  static bool IsAcceptedOnFullDisk(const T&) { return true; }
  static uint64_t Cost(const T& expire, const State& state) {
    uint64_t cost = 1;
    for (const model::SessionId session : expire.sessions) cost += CostOfEnding(state, session);
    return cost;
  }
};

template <>
struct Traits<model::AttachSession> : ConstantTraits<OnFullDisk::kAccepted> {};
template <>
struct Traits<model::ReattachSession> : ConstantTraits<OnFullDisk::kAccepted> {};
template <>
struct Traits<model::IdentifySession> : ConstantTraits<OnFullDisk::kAccepted> {};
template <>
struct Traits<model::JoinNamespace> : ConstantTraits<OnFullDisk::kAccepted> {};

// --- Namespaces -------------------------------------------------------------------------------

template <>
struct Traits<model::CreateNamespace> : ConstantTraits<OnFullDisk::kRefused> {};
template <>
struct Traits<model::SetNamespaceLimits> : ConstantTraits<OnFullDisk::kRefused> {};
template <>
struct Traits<model::RemoveNamespace> : ConstantTraits<OnFullDisk::kAccepted> {};

template <>
struct Traits<model::SetNamespaceRole> {
  using T = model::SetNamespaceRole;
  // A full disk must not prevent the revocation of a role.
  static bool IsAcceptedOnFullDisk(const T& set) {
    return set.member.role == model::NamespaceRole::kNone;
  }
  static uint64_t Cost(const T&, const State&) { return 1; }
};

// --- The move from ZooKeeper ------------------------------------------------------------------

template <>
struct Traits<model::FinalizeMove> : ConstantTraits<OnFullDisk::kRefused> {};

// --- Internal commands ------------------------------------------------------------------------

template <>
struct Traits<model::Reap> {
  using T = model::Reap;
  static bool IsAcceptedOnFullDisk(const T&) { return true; }
  static uint64_t Cost(const T& reap, const State& state) {
    uint64_t cost = 1;
    for (const model::Reap::Node& node : reap.nodes) {
      const auto data_bytes = static_cast<size_t>(DataBytesAt(state, node.path));
      cost += 1 + CostOfBytes(node.path.size() + data_bytes);
    }
    return cost;
  }
};

template <>
struct Traits<model::Bootstrap> : ConstantTraits<OnFullDisk::kRefused> {};
template <>
struct Traits<model::SetMachineVersion> : ConstantTraits<OnFullDisk::kRefused> {};
template <>
struct Traits<model::SetClockOffset> : ConstantTraits<OnFullDisk::kRefused> {};
template <>
struct Traits<model::SetLeaseGrace> : ConstantTraits<OnFullDisk::kRefused> {};
template <>
struct Traits<model::Refuse> : ConstantTraits<OnFullDisk::kRefused> {};
template <>
struct Traits<model::Noop> : ConstantTraits<OnFullDisk::kRefused> {};

// --- Functions of any command -----------------------------------------------------------------

// Calls `visit` with each part of a CommandBody that has Traits. The parts of a transaction are the
// operations of both branches. Every other body is its own only part.
void ForEachPart(auto& body, const auto& visit) {
  const auto visit_body = [&visit]<class T>(T& one) {
    if constexpr (std::is_same_v<std::remove_const_t<T>, model::Transaction>) {
      for (auto* branch : {&one.then_operations, &one.else_operations}) {
        for (auto& operation : *branch) std::visit(visit, operation);
      }
    } else {
      visit(one);
    }
  };
  std::visit(visit_body, body);
}

// As ForEachPart, but only for the parts that are operations.
void ForEachOperation(auto& body, const auto& visit) {
  ForEachPart(body, [&visit]<class T>(T& part) {
    if constexpr (IsOperation<std::remove_const_t<T>>) visit(part);
  });
}

}  // namespace pando::machine

#endif  // PANDO_MACHINE_COMMAND_TRAITS_H_
