#include "machine/growth.h"

#include <algorithm>
#include <cstdint>
#include <type_traits>
#include <variant>

#include "absl/container/flat_hash_map.h"
#include "acl/inheritance.h"
#include "acl/membership.h"
#include "acl/scheme.h"
#include "machine/footprint.h"
#include "machine/machine.h"
#include "machine/operation_traits.h"
#include "model/path.h"
#include "model/usage.h"

namespace pando::machine {

bool GrowthEstimator::IsHidden(std::string_view path) const {
  return !acl::MayEnter(*state_.namespaces(), path, identities_);
}

const tree::Node* GrowthEstimator::Find(std::string_view path) const {
  return IsHidden(path) ? nullptr : state_.tree().Find(path);
}

size_t GrowthEstimator::NodeGrowth(std::string_view path, model::NodeKind kind, size_t data_bytes) {
  const size_t name = path.size() - (path.rfind('/') + 1);
  return tree::NodeHeapBytes(name + kStatBytes + data_bytes) + LongPathCost(path) +
         (kind == model::NodeKind::kPersistent ? 0 : IndexedBytes(path));
}

size_t GrowthEstimator::DataGrowth(const tree::Node* node, const model::NodeBytes& data) {
  const size_t before = node == nullptr ? 0 : node->data_bytes();
  const size_t after = model::DataBytes(data);
  if (after <= before) return 0;
  const size_t rest = node == nullptr ? 0 : node->name().size() + node->value().size() - before;
  return tree::NodeHeapBytes(rest + after) - tree::NodeHeapBytes(rest + before);
}

// Missing parents count with their whole paths, which their records and changes have.
size_t GrowthEstimator::ParentsGrowth(std::string_view path) {
  if (!path.starts_with('/')) return 0;
  path = model::ParentPath(path);
  const size_t existing =
      IsHidden(path) ? 1 : std::max<size_t>(state_.tree().ExistingPrefix(path).size(), 1);
  size_t bytes = 0;
  for (; path.size() > existing && parents_.insert(path).second; path = model::ParentPath(path)) {
    bytes += tree::NodeHeapBytes(path.size() + kStatBytes) + tree::kDirectoryHeapBytes;
  }
  return bytes;
}

size_t GrowthEstimator::AclGrowth(const model::Acl& asked) const {
  if (asked.empty() || asked == model::OpenAcl()) return 0;
  model::Acl acl;
  return !acl::Resolve(asked, identities_, state_.version(), &acl).ok() || state_.HasAcl(acl)
             ? 0
             : AclBytes(acl);
}

size_t GrowthEstimator::InheritedAclGrowth(std::string_view path) const {
  if (!state_.has_acls() || !path.starts_with('/') || IsHidden(path)) return 0;
  const tree::Node& ancestor = *state_.tree().Find(state_.tree().ExistingPrefix(path));
  if (ancestor.acl() == 0) return 0;
  const model::Acl acl = acl::InheritedAcl(*state_.AclOf(ancestor.acl()), identities_);
  return state_.HasAcl(acl) ? 0 : AclBytes(acl);
}

uint64_t Machine::GrowthOf(const model::Command& command) const {
  size_t highest = 0;
  const auto add = [&]<class Body>(const Body& body) {
    if constexpr (std::is_same_v<Body, model::Transaction>) {
      for (const auto* branch : {&body.then_operations, &body.else_operations}) {
        GrowthEstimator estimator(state_, command.identities);
        const auto growth_of = [&estimator]<class Operation>(const Operation& operation) {
          return Traits<Operation>::Growth(operation, &estimator);
        };
        size_t growth = 0;
        for (const model::Operation& each : *branch) growth += std::visit(growth_of, each);
        highest = std::max(highest, growth);
      }
    } else if constexpr (IsOperation<Body>) {
      GrowthEstimator estimator(state_, command.identities);
      highest = Traits<Body>::Growth(body, &estimator);
    }
  };
  std::visit(add, command.body);
  return highest;
}

namespace {

// Returns the bytes that `del` is sure to free. That is 0 for a deletion that may be skipped.
size_t FreedBy(const model::Delete& del, const tree::Node& node) {
  if (del.if_possible) return 0;
  const model::Usage usage = node.usage();
  const size_t descendants = static_cast<size_t>(usage.nodes - 1) * tree::NodeHeapBytes(0) +
                             static_cast<size_t>(usage.bytes) - node.data_bytes();
  return GrowthEstimator::NodeGrowth(del.path, node.record().kind, node.data_bytes()) +
         (del.recursive ? descendants : 0);
}

bool BranchFreesWhatItAdds(const std::vector<model::Operation>& branch, GrowthEstimator estimator) {
  size_t added = 0;
  // The bytes freed of each node. If several operations delete or set a node, the last one counts.
  absl::flat_hash_map<const tree::Node*, size_t> freed_of;
  const auto count = [&]<class T>(const T& operation) {
    added += Traits<T>::Growth(operation, &estimator);
    const tree::Node* const node = estimator.Find(operation.path);
    if (node == nullptr) return;
    if constexpr (std::is_same_v<T, model::Delete>) {
      freed_of[node] = FreedBy(operation, *node);
    } else if constexpr (std::is_same_v<T, model::Set>) {
      freed_of[node] = node->data_bytes() - std::min(node->data_bytes(), DataBytesOf(operation));
    } else if constexpr (std::is_same_v<T, model::Create>) {
      // Growth assumes that an existing node stays, and so does not count this create in full. But
      // an earlier operation of the branch may have deleted the node.
      if (operation.sequential || (operation.if_not_exists && !freed_of.contains(node))) return;
      added += GrowthEstimator::NodeGrowth(operation.path, operation.kind,
                                           std::min(node->data_bytes(), DataBytesOf(operation)));
    }
  };
  for (const model::Operation& operation : branch) std::visit(count, operation);
  for (const auto& [node, freed] : freed_of) added -= std::min(added, freed);
  return added == 0;
}

}  // namespace

bool Machine::FreesWhatItAdds(const model::Command& command) const {
  const auto* transaction = std::get_if<model::Transaction>(&command.body);
  return transaction != nullptr &&
         BranchFreesWhatItAdds(transaction->then_operations, {state_, command.identities}) &&
         BranchFreesWhatItAdds(transaction->else_operations, {state_, command.identities});
}

}  // namespace pando::machine
