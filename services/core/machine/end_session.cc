// The end of a session. Other clients wait for it, and it may delete 100,000 nodes. So siblings are
// erased together: their parent is looked up once, and each of them is visited and decoded once.
#include <algorithm>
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
  // Room for the nodes and some directories. Only once per command, however many sessions it ends.
  if (delta_.writes.size() < paths.size()) delta_.writes.reserve(2 * paths.size());
  return paths;
}

void State::EraseEphemerals(std::span<std::string> paths, tree::Tree::LeafVisitor visit) {
  tree_.EraseLeaves(
      paths, [&](std::string& path, tree::DetachedNode& node, const codec::NodeRecord& record) {
        if (const tree::Directory* directory = node->directory()) {
          AddToDelta(codec::DirectoryKey(path), codec::EncodeDirectory(directory->record()),
                     std::nullopt);
        }
        AddToDelta(codec::NodeKey(path), node->value(), std::nullopt);
        IndexEphemeral(path, record.owner, node->value().size(), false);
        IndexQuota(path, std::nullopt);
        MarkQuotasDirty(path);
        visit(path, node, record);
        if (record.acl == 0) return;
        --acls_.at(record.acl).users;
        EraseAclIfUnused(record.acl);
      });
}

void Execution::EndSession(model::SessionId id) {
  std::vector<std::string> paths = state_->TakeEphemerals(id);
  if (changes_->size() < paths.size()) changes_->reserve(changes_->size() + paths.size());
  // Short runs are still in the cache when they are erased, after their end has been found.
  constexpr ptrdiff_t kRunMax = 256;
  int64_t erased = 0;
  for (auto begin = paths.begin(); begin != paths.end();) {
    const std::string parent(model::ParentPath(*begin));
    const auto is_child = [&](const std::string& path) {
      return model::ParentPath(path) == parent;
    };
    const auto end =
        std::find_if_not(begin + 1, begin + std::min(kRunMax, paths.end() - begin), is_child);
    const auto parent_acl = state_->AclOf(state_->tree().Find(parent)->acl());
    state_->EraseEphemerals({begin, end}, [&](std::string& path, tree::DetachedNode& node,
                                              const codec::NodeRecord& record) {
      const model::NamespaceId space = NamespaceIdOf(path);
      const NodeKeeper keeper = KeeperFor(record);
      changes_->push_back({.revision = revision_,
                           .kind = model::ChangeKind::kDeleted,
                           .path = std::move(path),
                           .stat = node->stat(record),
                           .acl = state_->AclOf(record.acl),
                           .parent_acl = parent_acl,
                           .space = space,
                           .previous = KeepPrevious(record, keeper)});
      if (keeper) *keeper = std::move(node);
    });
    erased += end - begin;
    begin = end;
    if (end == paths.end() || !is_child(*end)) CountChildren(parent, 0, std::exchange(erased, 0));
  }
  state_->EraseSession(id);
}

}  // namespace pando::machine
