// Estimates of the memory that a command will add to the state.
#include <algorithm>
#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "acl/membership.h"
#include "acl/scheme.h"
#include "machine/footprint.h"
#include "machine/machine.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/usage.h"

namespace pando::machine {
namespace {

// The growth of the operations of one branch.
//
// Commands that are admitted but not applied yet may create or delete any node. So an operation
// counts with the size that it gives its node, also if it would fail in the present state; and what
// one operation frees is not set off against another, because it may be freed already.
class OperationsGrowth {
 public:
  OperationsGrowth(const State& state, const std::vector<model::Identity>& identities)
      : state_(state), identities_(identities) {}

  size_t operator()(const model::Create& create) {
    const std::string_view path = std::string_view{create.path}.substr(0, model::kPathBytesMax);
    const size_t acl = AclGrowth(create.acl);
    const tree::Node* existing = create.sequential ? nullptr : Find(path);
    if (existing != nullptr) return DataGrowth(existing, create.data) + acl;
    const size_t name = path.size() - (path.rfind('/') + 1);
    return tree::NodeHeapBytes(name + kStatBytes + model::DataBytes(create.data)) + acl +
           (create.kind == model::NodeKind::kPersistent ? 0 : IndexedBytes(path)) +
           (create.create_parents ? ParentsGrowth(path) : 0);
  }
  size_t operator()(const model::Set& set) const { return DataGrowth(Find(set.path), set.data); }
  size_t operator()(const model::SetAcl& set) const { return AclGrowth(set.acl); }
  size_t operator()(const model::ImportStat& stat) const {
    const tree::Node* node = Find(stat.path);
    const bool has_directory = node != nullptr && node->directory() != nullptr;
    return stat.next_sequence > 0 && !has_directory ? tree::kDirectoryHeapBytes : 0;
  }
  size_t operator()(const model::Delete&) const { return 0; }
  size_t operator()(const model::Get&) const { return 0; }
  size_t operator()(const model::Check&) const { return 0; }
  size_t operator()(const model::CheckAbsent&) const { return 0; }

 private:
  // The part of a node's record that is not data, in the usual case.
  static constexpr size_t kStatBytes = 24;

  // A refusal states the growth, so to an outsider all nodes of a namespace are missing.
  bool IsHidden(std::string_view path) const {
    return !acl::MayEnter(*state_.namespaces(), path, identities_);
  }
  const tree::Node* Find(std::string_view path) const {
    return IsHidden(path) ? nullptr : state_.tree().Find(path);
  }

  // `node` is null if it does not exist.
  static size_t DataGrowth(const tree::Node* node, const model::NodeBytes& data) {
    const size_t before = node == nullptr ? 0 : node->data_bytes();
    const size_t after = model::DataBytes(data);
    if (after <= before) return 0;
    const size_t rest = node == nullptr ? 0 : node->name().size() + node->value().size() - before;
    return tree::NodeHeapBytes(rest + after) - tree::NodeHeapBytes(rest + before);
  }

  // Missing parents count with their whole paths, which their records and changes have.
  size_t ParentsGrowth(std::string_view path) {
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

  size_t AclGrowth(const model::Acl& asked) const {
    if (asked.empty() || asked == model::OpenAcl()) return 0;
    model::Acl acl;
    return !acl::Resolve(asked, identities_, state_.version(), &acl).ok() || state_.HasAcl(acl)
               ? 0
               : AclBytes(acl);
  }

  const State& state_;
  const std::vector<model::Identity>& identities_;
  absl::flat_hash_set<std::string_view> parents_;  // counted already
};

}  // namespace

uint64_t Machine::GrowthOf(const model::Command& command) const {
  size_t highest = 0;
  const auto add = [&](const auto& body) {
    if constexpr (requires { body.then_operations; }) {
      for (const auto* branch : {&body.then_operations, &body.else_operations}) {
        OperationsGrowth growth_of(state_, command.identities);
        size_t growth = 0;
        for (const model::Operation& each : *branch) growth += std::visit(growth_of, each);
        highest = std::max(highest, growth);
      }
    } else if constexpr (requires { body.path; }) {
      highest = OperationsGrowth(state_, command.identities)(body);
    }
  };
  std::visit(add, command.body);
  return highest;
}

}  // namespace pando::machine
