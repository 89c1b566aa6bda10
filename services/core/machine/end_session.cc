// The end of a session. Other clients wait for it, and it may delete 100,000 nodes. So siblings are
// erased together: their parent is looked up once, and each of them is visited and decoded once.
// Their paths move from the session to the changes, and long ones are never copied.
#include <span>
#include <utility>

#include "base/check.h"
#include "machine/execution.h"
#include "model/path.h"

namespace pando::machine {

std::vector<std::string> State::TakeEphemerals(model::SessionId id) {
  CHECK(!in_transaction_);
  const absl::btree_set<std::string> index = std::exchange(sessions_.at(id).ephemerals, {});
  std::vector<std::string> paths;
  paths.reserve(index.size());
  // The set is only destroyed afterwards. Extracting its elements would rebalance it each time.
  for (const std::string& path : index) paths.push_back(std::move(const_cast<std::string&>(path)));
  return paths;
}

void State::EraseEphemerals(std::span<std::string> paths, uint32_t first_change,
                            tree::Tree::LeafVisitor on_leaf, tree::Tree::ParentVisitor on_parent) {
  using Of = codec::KeyReference::Of;
  uint32_t change = first_change;
  std::string dirty;  // a subtree whose quotas are all marked; empty: none
  const auto erase = [&](const tree::Tree::Leaf& leaf) {
    if (const tree::Directory* directory = leaf.node->directory()) {
      AddToDelta({Of::kDirectory, change}, leaf.path, codec::EncodeDirectory(directory->record()),
                 std::nullopt);
    }
    AddToDelta({Of::kNode, change++}, leaf.path, leaf.node->value(), std::nullopt);
    IndexEphemeral(leaf.path, leaf.record.owner, leaf.node->value().size(), false);
    IndexQuota(leaf.path, std::nullopt);
    if (!quotas_.empty() && (dirty.empty() || !model::IsWithin(leaf.path, dirty))) {
      MarkQuotasDirty(leaf.path);
      dirty = quotas_.InnermostOf(leaf.path);
    }
    on_leaf(leaf);
    if (leaf.record.acl == 0) return;
    --acls_.at(leaf.record.acl).users;
    EraseAclIfUnused(leaf.record.acl);
  };
  tree_.EraseLeaves(paths, erase, on_parent);
}

void Execution::EndSession(model::SessionId id) {
  std::vector<std::string> paths = state_->TakeEphemerals(id);
  if (changes_->size() < paths.size()) changes_->reserve(changes_->size() + paths.size());
  const auto next_change = [this] { return static_cast<uint32_t>(changes_->size()); };
  const model::Namespace* space = nullptr;  // of the last node, and usually of the next one
  const auto record_change = [&](const tree::Tree::Leaf& leaf) {
    if (space == nullptr || !model::IsWithin(leaf.path, space->path)) {
      space = namespaces().Of(leaf.path);
    }
    const NodeKeeper keeper = KeeperFor(leaf.record);
    changes_->push_back({.revision = revision_,
                         .kind = model::ChangeKind::kDeleted,
                         .node_kind = model::NodeKind::kEphemeral,
                         .path = std::move(leaf.path),
                         .stat = leaf.node->stat(leaf.record),
                         .acl = state_->AclOf(leaf.record.acl),
                         .parent_acl = state_->AclOf(leaf.parent_acl),
                         .space = space == nullptr ? model::NamespaceId() : space->id,
                         .previous = KeepPrevious(leaf.record, keeper)});
    if (keeper) *keeper = std::move(leaf.node);
  };
  const auto count_in_parent = [&](std::string_view parent, int64_t erased) {
    CountChildren(parent, 0, erased, next_change() - 1);
  };
  state_->EraseEphemerals(paths, next_change(), record_change, count_in_parent);
  state_->EraseSession(id);
}

}  // namespace pando::machine
