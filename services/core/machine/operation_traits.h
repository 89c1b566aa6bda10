// Traits: what admission and the machine must know of each operation before they apply it, such as
// its permission and its cost. No member has a default, so an operation does not compile until it
// has them all.
#ifndef PANDO_MACHINE_OPERATION_TRAITS_H_
#define PANDO_MACHINE_OPERATION_TRAITS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include "acl/needs.h"
#include "machine/cost.h"
#include "machine/growth.h"
#include "machine/state.h"
#include "machine/versions.h"
#include "model/command.h"
#include "model/limits.h"
#include "model/namespace.h"
#include "model/usage.h"
#include "model/zookeeper.h"

namespace pando::machine {

// This file specializes it for the operations, and command_traits.h for the other commands.
template <class T>
struct Traits;

// The nodes that an operation may change. With all members false, that is the node at its path.
struct Scope {
  bool sequential = false;       // the name of the node is its path with a number appended
  bool missing_parents = false;  // the operation also creates the missing ancestors of the node
  bool subtree = false;          // the operation also changes all descendants of the node
};

// The members of Traits<T> for an operation T. Execution::Perform asserts that none is missing.
template <class T>
concept HasOperationTraits = requires(const T& operation, const State& state, model::Usage* written,
                                      GrowthEstimator* estimator) {
  // The permission that the caller needs. An operation that needs any other than READ is a write:
  // in a namespace, it needs the role write and counts for the rate of writes.
  Traits<T>::kNeed;
  // Pointers to the fields that admission limits or rewrites, or nullptr for a field that the
  // operation does not have: the data and the ACL that it stores, and the versions that it expects.
  Traits<T>::kData;
  Traits<T>::kAcl;
  Traits<T>::kExpectedVersion;
  Traits<T>::kExpectedAclVersion;
  // True if the result may carry the data of a node.
  Traits<T>::kReturnsData;
  Traits<T>::ScopeOf(operation);
  // True if the operation stores no new data, so that clients can use it to free space or to shut
  // others out.
  Traits<T>::IsAcceptedOnFullDisk(operation);
  // True if the operation would let one of ZooKeeper's own nodes (IsZooKeepersOwn) disappear. Only
  // the superuser may do that.
  Traits<T>::TakesZooKeepersNodes(operation);
  // The operation's part of Machine::CostOf, beyond that of looking up its path. `written` has what
  // the earlier operations of the branch have written, and the operation adds its own writes.
  Traits<T>::Cost(operation, state, written);
  // The operation's part of Machine::GrowthOf.
  Traits<T>::Growth(operation, estimator);
};

// Returns true for the nodes that exist in every ZooKeeper and cannot be deleted there.
inline bool IsZooKeepersOwn(const std::string& path) {
  return path == model::kZooKeeperPath || path == model::kQuotaPath;
}

// --- The operations ---------------------------------------------------------------------------

template <>
struct Traits<model::Create> {
  using T = model::Create;
  static constexpr acl::Need kNeed = {acl::Need::Of::kParent, model::kCreate};
  static constexpr auto kData = &T::data;
  static constexpr auto kAcl = &T::acl;
  static constexpr auto kExpectedVersion = nullptr;
  static constexpr auto kExpectedAclVersion = nullptr;
  static constexpr bool kReturnsData = false;
  static Scope ScopeOf(const T& create) {
    return {.sequential = create.sequential, .missing_parents = create.create_parents};
  }
  static bool IsAcceptedOnFullDisk(const T&) { return false; }
  static bool TakesZooKeepersNodes(const T& create) {
    return IsZooKeepersOwn(create.path) && create.kind != model::NodeKind::kPersistent;
  }
  static uint64_t Cost(const T& create, const State&, model::Usage* written) {
    const std::string_view path = std::string_view{create.path}.substr(0, model::kPathBytesMax);
    const int64_t parents = create.create_parents ? std::count(path.begin(), path.end(), '/') : 0;
    written->nodes += 1 + parents;
    return static_cast<uint64_t>(parents) * (1 + CostOfBytes(path.size())) +
           CostOfWriting(create.data, written) + CostOfAcl(create.acl);
  }
  static size_t Growth(const T& create, GrowthEstimator* estimator) {
    const std::string_view path = std::string_view{create.path}.substr(0, model::kPathBytesMax);
    const size_t acl =
        create.acl.empty() ? estimator->InheritedAclGrowth(path) : estimator->AclGrowth(create.acl);
    const tree::Node* existing = create.sequential ? nullptr : estimator->Find(path);
    if (existing != nullptr) return GrowthEstimator::DataGrowth(existing, create.data) + acl;
    return GrowthEstimator::NodeGrowth(path, create.kind, model::DataBytes(create.data)) + acl +
           (create.create_parents ? estimator->ParentsGrowth(path) : 0);
  }
};

template <>
struct Traits<model::Set> {
  using T = model::Set;
  static constexpr acl::Need kNeed = {acl::Need::Of::kNode, model::kWrite};
  static constexpr auto kData = &T::data;
  static constexpr auto kAcl = nullptr;
  static constexpr auto kExpectedVersion = &T::expected_version;
  static constexpr auto kExpectedAclVersion = nullptr;
  static constexpr bool kReturnsData = false;
  static Scope ScopeOf(const T&) { return {}; }
  static bool IsAcceptedOnFullDisk(const T&) { return false; }
  static bool TakesZooKeepersNodes(const T&) { return false; }
  static uint64_t Cost(const T& set, const State& state, model::Usage* written) {
    return CostOfWriting(set.data, written) + CostOfReading(state, set.path);
  }
  static size_t Growth(const T& set, GrowthEstimator* estimator) {
    return GrowthEstimator::DataGrowth(estimator->Find(set.path), set.data);
  }
};

template <>
struct Traits<model::Delete> {
  using T = model::Delete;
  static constexpr acl::Need kNeed = {acl::Need::Of::kParent, model::kDelete};
  static constexpr auto kData = nullptr;
  static constexpr auto kAcl = nullptr;
  static constexpr auto kExpectedVersion = &T::expected_version;
  static constexpr auto kExpectedAclVersion = nullptr;
  static constexpr bool kReturnsData = false;
  static Scope ScopeOf(const T& del) { return {.subtree = del.recursive}; }
  static bool IsAcceptedOnFullDisk(const T&) { return true; }
  static bool TakesZooKeepersNodes(const T& del) { return IsZooKeepersOwn(del.path); }
  // What this transaction has written is deleted once at most, and was counted when it was written.
  static uint64_t Cost(const T& del, const State& state, model::Usage*) {
    if (!del.recursive) return CostOfReading(state, del.path);
    constexpr auto kBytesMax = int64_t{model::kRecursiveNodesMax * model::kValueBytesHardMax};
    return CostOfSubtree(state.tree().UsageOf(del.path), kBytesMax);
  }
  static size_t Growth(const T&, GrowthEstimator*) { return 0; }
};

template <>
struct Traits<model::SetAcl> {
  using T = model::SetAcl;
  static constexpr acl::Need kNeed = {acl::Need::Of::kNode, model::kAdmin};
  static constexpr auto kData = nullptr;
  static constexpr auto kAcl = &T::acl;
  static constexpr auto kExpectedVersion = nullptr;
  static constexpr auto kExpectedAclVersion = &T::expected_acl_version;
  static constexpr bool kReturnsData = false;
  static Scope ScopeOf(const T& set) { return {.subtree = set.recursive}; }
  static bool IsAcceptedOnFullDisk(const T&) { return true; }
  static bool TakesZooKeepersNodes(const T&) { return false; }
  static uint64_t Cost(const T& set, const State& state, model::Usage* written) {
    model::Usage usage = set.recursive ? state.tree().UsageOf(set.path)
                                       : model::Usage{.bytes = DataBytesAt(state, set.path)};
    usage += {.nodes = set.recursive ? written->nodes : 0, .bytes = written->bytes};
    return CostOfSubtree(usage, model::kRewrittenBytesMax) + CostOfAcl(set.acl);
  }
  static size_t Growth(const T& set, GrowthEstimator* estimator) {
    return estimator->AclGrowth(set.acl);
  }
};

template <>
struct Traits<model::Check> {
  using T = model::Check;
  static constexpr acl::Need kNeed = {acl::Need::Of::kNode, model::kRead};
  static constexpr auto kData = nullptr;
  static constexpr auto kAcl = nullptr;
  static constexpr auto kExpectedVersion = &T::expected_version;
  static constexpr auto kExpectedAclVersion = nullptr;
  static constexpr bool kReturnsData = false;
  static Scope ScopeOf(const T&) { return {}; }
  static bool IsAcceptedOnFullDisk(const T&) { return true; }
  static bool TakesZooKeepersNodes(const T&) { return false; }
  static uint64_t Cost(const T&, const State&, model::Usage*) { return 0; }
  static size_t Growth(const T&, GrowthEstimator*) { return 0; }
};

template <>
struct Traits<model::Get> {
  using T = model::Get;
  static constexpr acl::Need kNeed = {acl::Need::Of::kNode, model::kRead};
  static constexpr auto kData = nullptr;
  static constexpr auto kAcl = nullptr;
  static constexpr auto kExpectedVersion = nullptr;
  static constexpr auto kExpectedAclVersion = nullptr;
  static constexpr bool kReturnsData = true;
  static Scope ScopeOf(const T&) { return {}; }
  static bool IsAcceptedOnFullDisk(const T&) { return true; }
  static bool TakesZooKeepersNodes(const T&) { return false; }
  static uint64_t Cost(const T& get, const State& state, model::Usage*) {
    return get.without_data ? 0 : CostOfReading(state, get.path);
  }
  static size_t Growth(const T&, GrowthEstimator*) { return 0; }
};

template <>
struct Traits<model::CheckAbsent> {
  using T = model::CheckAbsent;
  static constexpr acl::Need kNeed = {acl::Need::Of::kNode, model::kRead};
  static constexpr auto kData = nullptr;
  static constexpr auto kAcl = nullptr;
  static constexpr auto kExpectedVersion = &T::expected_version;
  static constexpr auto kExpectedAclVersion = nullptr;
  static constexpr bool kReturnsData = false;
  static Scope ScopeOf(const T&) { return {}; }
  static bool IsAcceptedOnFullDisk(const T&) { return true; }
  static bool TakesZooKeepersNodes(const T&) { return false; }
  static uint64_t Cost(const T&, const State&, model::Usage*) { return 0; }
  static size_t Growth(const T&, GrowthEstimator*) { return 0; }
};

template <>
struct Traits<model::ImportStat> {
  using T = model::ImportStat;
  static constexpr acl::Need kNeed = {acl::Need::Of::kNode, model::kAdmin};
  static constexpr auto kData = nullptr;
  static constexpr auto kAcl = nullptr;
  static constexpr auto kExpectedVersion = nullptr;
  static constexpr auto kExpectedAclVersion = nullptr;
  static constexpr bool kReturnsData = false;
  static Scope ScopeOf(const T&) { return {}; }
  static bool IsAcceptedOnFullDisk(const T&) { return false; }
  static bool TakesZooKeepersNodes(const T&) { return false; }
  static uint64_t Cost(const T& stat, const State& state, model::Usage* written) {
    const int64_t written_bytes = std::min(written->bytes, int64_t{model::kValueBytesHardMax});
    return CostOfReading(state, stat.path) + CostOfBytes(static_cast<uint64_t>(written_bytes));
  }
  static size_t Growth(const T& stat, GrowthEstimator* estimator) {
    const tree::Node* node = estimator->Find(stat.path);
    const bool has_directory = node != nullptr && node->directory() != nullptr;
    return stat.next_sequence > 0 && !has_directory ? tree::kDirectoryHeapBytes : 0;
  }
};

// --- Functions of any operation ---------------------------------------------------------------

template <class T, class Variant>
inline constexpr bool kIsAlternative = false;
template <class T, class... Ts>
inline constexpr bool kIsAlternative<T, std::variant<Ts...>> = (std::is_same_v<T, Ts> || ...);

template <class T>
concept IsOperation = kIsAlternative<T, model::Operation>;

template <IsOperation T>
constexpr acl::Need NeedOf(const T&) {
  return Traits<T>::kNeed;
}

template <IsOperation T>
constexpr bool IsWrite(const T&) {
  return Traits<T>::kNeed.permissions != model::kRead;
}

// Calls `visit` with the field of `operation` that `field`, a member of its Traits, points to. Does
// nothing if that is nullptr.
template <class Field>
void VisitField(auto& operation, Field field, const auto& visit) {
  if constexpr (!std::is_null_pointer_v<Field>) visit(operation.*field);
}

// Returns the size of the data that an operation stores.
template <IsOperation T>
size_t DataBytesOf(const T& operation) {
  size_t bytes = 0;
  VisitField(operation, Traits<T>::kData,
             [&bytes](const model::NodeBytes& data) { bytes = model::DataBytes(data); });
  return bytes;
}

// Returns the namespace of the node that an operation names, or null. A sequence number is part of
// the name: it makes "/app" a sibling of the namespace /app, and "/app/" its child.
template <IsOperation T>
const model::Namespace* NamespaceOf(const model::Namespaces& namespaces, const T& operation) {
  return Traits<T>::ScopeOf(operation).sequential ? namespaces.Of(operation.path + "0000000000")
                                                  : namespaces.Of(operation.path);
}

}  // namespace pando::machine

#endif  // PANDO_MACHINE_OPERATION_TRAITS_H_
