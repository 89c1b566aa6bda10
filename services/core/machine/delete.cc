// This file deletes nodes. The order of the checks is ZooKeeper's.
#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "machine/execution.h"
#include "machine/footprint.h"
#include "machine/operation_checks.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/usage.h"

namespace pando::machine {
namespace {

using model::ChangeKind;
using model::Error;
using model::OperationResult;
using model::Reason;

// The changes of one command keep this much of the data that it deletes, which is half of the
// default change log. They take the nodes over from the tree, so this needs no further memory.
constexpr size_t kDeletedBytesMax = 128 * model::kMiB;
static_assert(kDeletedBytesMax >= model::kValueBytesHardMax);

}  // namespace

Error Execution::Apply(const model::Delete& del, OperationResult* result) {
  Error error = DeleteOrFail(del, result);
  const Reason reason = error.reason;
  if (del.if_possible &&
      (reason == Reason::kNoNode || reason == Reason::kBadVersion || reason == Reason::kNotEmpty)) {
    result->path = del.path.substr(0, model::PathBytesMax(state_->version()));
    return {};
  }
  return error;
}

Error Execution::DeleteOrFail(const model::Delete& del, OperationResult* result) {
  for (Error error : {CheckHasParent(*state_, del.path), CheckExpected(del.expected_version)}) {
    if (!error.ok()) return error;
  }
  if (del.path == "/") {
    return {.reason = Reason::kInvalidArgument,
            .path = del.path,
            .detail = "the root cannot be deleted"};
  }
  const bool limited = del.nodes_max > 0;
  const auto missing = [&] {
    if (!limited || !HasParity()) return NoNode(del.path);
    result->path = del.path.substr(0, model::PathBytesMax(state_->version()));
    return Error();
  };
  const std::string_view parent = model::ParentPath(del.path);
  const tree::Node* parent_node = state_->tree().Find(parent);
  if (parent_node == nullptr) return missing();
  Error denied = Permit(NeedOf(del), parent, *parent_node);
  if (!denied.ok() && !OwnsOverGrpc(del.path) && !IsLeftToGate(del.path)) return denied;
  const tree::Node* node = state_->tree().Find(del.path);
  if (node == nullptr) return missing();
  const int64_t version = node->record().version;
  if (Error error = CheckVersion(del.path, del.expected_version, version); !error.ok()) {
    return error;
  }
  if (HasChildren(*node) && !del.recursive) {
    return {.reason = Reason::kNotEmpty, .path = del.path, .detail = "the node has children"};
  }
  const size_t nodes_max = limited ? std::min<size_t>(del.nodes_max, model::kRecursiveNodesMax)
                                   : model::kRecursiveNodesMax;
  auto paths = Subtree(*node, del.path, nodes_max);
  if (!paths && limited) {
    return {.reason = Reason::kNotEmpty,
            .path = del.path,
            .detail = absl::StrCat("the subtree has more than ", nodes_max, " nodes")};
  }
  if (!paths) return TooManyNodes(del.path);
  denied = CheckSubtree(NeedOf(del), *paths);
  if (denied.ok()) denied = PermitConfigNode(del.path, *paths);
  for (auto path = paths->begin(); denied.ok() && path != paths->end(); ++path) {
    denied = PermitQuota(*path);
  }
  if (denied.ok() && del.recursive) denied = CountRecursive(del.path, *paths);
  if (!denied.ok()) return denied;
  result->path = del.path;
  result->touched = static_cast<int64_t>(paths->size());
  DeleteNodes(*std::move(paths));
  return {};
}

std::string_view Execution::EraseNode(std::string path, bool keeps_previous) {
  const tree::Node& node = *state_->tree().Find(path);
  const codec::NodeRecord record = node.record();
  if (record.owner) has_deleted_ephemeral_ = true;
  AddChange(ChangeKind::kDeleted, std::move(path), node, record);
  NodeKeeper keeper = KeeperFor(record);
  if (keeps_previous) changes_->back().previous = KeepPrevious(record, keeper, kDeletedBytesMax);
  state_->EraseNode(changes_->back().path, std::move(keeper));
  return changes_->back().path;
}

void Execution::DeleteNode(std::string path) {
  CountChildren(model::ParentPath(EraseNode(std::move(path))), 0, 1);
}

// The oldest data comes first, because the change log may still have the writes of the newest. So a
// client that has found a subtree small enough loses nothing if others add to it meanwhile.
std::vector<bool> Execution::ChoosePreviousToKeep(const std::vector<std::string>& paths) const {
  const tree::Tree& tree = state_->tree();
  size_t room = kDeletedBytesMax - std::min(previous_bytes_, kDeletedBytesMax);
  if (paths.size() == 1 || static_cast<size_t>(tree.UsageOf(paths.front()).bytes) <= room)
    return {};
  std::vector<std::tuple<model::Revision, size_t, size_t>> by_age;
  by_age.reserve(paths.size());
  for (size_t i = 0; i < paths.size(); ++i) {
    const codec::NodeRecord record = tree.Find(paths[i])->record();
    by_age.emplace_back(record.modify_revision, i, model::DataBytes(record.data));
  }
  std::sort(by_age.begin(), by_age.end());
  std::vector<bool> keeps(paths.size());
  for (const auto& [revision, index, bytes] : by_age) {
    keeps[index] = bytes <= room;
    if (keeps[index]) room -= bytes;
  }
  return keeps;
}

// A directory's record is written once for each run of its children.
void Execution::DeleteNodes(std::vector<std::string> paths) {
  if (changes_->size() < paths.size()) changes_->reserve(changes_->size() + paths.size());
  const std::vector<bool> keeps = ChoosePreviousToKeep(paths);
  int64_t run = 0;
  while (!paths.empty()) {
    const std::string_view parent = model::ParentPath(
        EraseNode(std::move(paths.back()), keeps.empty() || keeps[paths.size() - 1]));
    paths.pop_back();
    ++run;
    if (paths.empty() || model::ParentPath(paths.back()) != parent) {
      CountChildren(parent, 0, std::exchange(run, 0));
    }
  }
}

}  // namespace pando::machine
