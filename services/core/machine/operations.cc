// These are the steps that all operations on nodes share: permissions, quotas and changes.
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/check.h"
#include "base/in_place.h"
#include "machine/execution.h"
#include "machine/footprint.h"
#include "machine/operation_checks.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/usage.h"
#include "model/zookeeper.h"
#include "quota/nodes.h"

namespace pando::machine {
namespace {

using model::Cause;
using model::ChangeKind;
using model::Error;
using model::ErrorOf;
using model::OperationResult;
using model::Reason;

}  // namespace

Error NoNode(std::string_view path) {
  return {.reason = Reason::kNoNode,
          .path = std::string(path.substr(0, model::kErrorPathBytesMax)),
          .detail = "there is no such node"};
}

Error CheckPath(const State& state, std::string_view path) {
  return CheckPath(path, model::PathBytesMax(state.version()));
}

Error CheckPath(std::string_view path, size_t bytes_max) {
  const absl::Status status = model::ValidatePath(path, bytes_max);
  if (status.ok()) return {};
  return {.reason = Reason::kInvalidPath,
          .path = std::string(path.substr(0, model::kErrorPathBytesMax)),
          .detail = std::string(status.message())};
}

Error NoNodeOrInvalidPath(const State& state, std::string_view path) {
  Error error = CheckPath(state, path);
  return error.ok() ? NoNode(path) : error;
}

Error ReadNode(const State& state, const Permissions& permissions, const model::Get& get,
               OperationResult* result) {
  const tree::Node* node = state.tree().Find(get.path);
  if (node == nullptr) return NoNodeOrInvalidPath(state, get.path);
  if (!permissions.Allow(NeedOf(get).permissions, *node))
    return permissions.Check(NeedOf(get), get.path, *node);
  const codec::NodeRecord record = node->record();
  result->stat = node->stat(record);
  if (!get.without_data) result->data = node->ShareData(record);
  return {};
}

Error Execution::Permit(const acl::Need& need, std::string_view path,
                        const tree::Node& node) const {
  return permissions_.Check(need, path, node);
}

Error Execution::PermitConfigNode(std::string_view path,
                                  const std::vector<std::string>& others) const {
  const bool touched = path == model::kConfigPath ||
                       std::find(others.begin(), others.end(), model::kConfigPath) != others.end();
  if (!touched || acl::IsSuper(command_.identities)) return {};
  return ErrorOf(Cause::kOnlyForSuperuser, model::kConfigPath);
}

Error Execution::PermitQuota(std::string_view path) const {
  std::string_view limited = quota::ParseLimitsPath(path);
  if (limited.empty()) return {};
  // It also restricts the namespaces below, and shows their usage.
  for (const model::Namespace* space : namespaces().Within(limited)) {
    Error error = acl::CheckRole(*space, model::NamespaceRole::kAdmin, command_.identities);
    if (!error.ok()) return error;
  }
  limited = state_->tree().ExistingPrefix(limited);
  return Permit({acl::Need::Of::kNode, model::kAdmin}, limited, *state_->tree().Find(limited));
}

Error Execution::CheckQuota(std::string_view path, int64_t nodes, int64_t bytes) const {
  if (!namespaces().empty()) {
    if (Error error = CheckNamespaceSize(path, nodes, bytes); !error.ok()) return error;
  }
  if (state_->quotas().empty()) return {};
  using Enforced = model::Move::Quotas;
  const Enforced enforced = state_->move() ? state_->move()->quotas : Enforced::kAll;
  if (enforced == Enforced::kNone) return {};
  const std::vector<model::Usage> usages = state_->tree().UsagesAlong(path);
  const int64_t depth = std::count(path.begin(), path.end(), '/');
  const auto usage_above = [&](int64_t levels) {
    const auto at = static_cast<size_t>(depth - levels);
    return at < usages.size() ? usages[at] : model::Usage();
  };
  const std::string_view exceeded =
      state_->quotas().Exceeded(path, nodes, bytes, usage_above, enforced == Enforced::kNearest);
  if (exceeded.empty()) return {};
  return {.reason = Reason::kQuotaExceeded,
          .path = std::string(path),
          .detail = absl::StrCat("the quota of ", base::View(exceeded), " is used up"),
          .by_quota_node = true};
}

// `paths` are all nodes of a subtree. A permission that is needed on the parent of a deleted node
// is needed on every node in `paths` that has children.
Error Execution::CheckSubtree(const acl::Need& need, const std::vector<std::string>& paths) const {
  for (const std::string& path : paths) {
    const tree::Node& node = *state_->tree().Find(path);
    if (need.of == acl::Need::Of::kParent && !HasChildren(node)) continue;
    if (Error error = Permit(need, path, node); !error.ok()) return error;
  }
  return {};
}

Error Execution::CountRecursive(const std::string& top, const std::vector<std::string>& paths) {
  recursive_nodes_ += paths.size();
  if (recursive_nodes_ > model::kRecursiveNodesMax) return TooManyNodes(top);
  for (const std::string& path : paths) recursive_path_bytes_ += path.size();
  const size_t bytes_max = model::RecursivePathBytesMax(state_->version());
  if (recursive_path_bytes_ <= bytes_max) return {};
  return {.reason = Reason::kTooLarge,
          .path = top.substr(0, model::kErrorPathBytesMax),
          .detail = absl::StrCat("the paths of the request's subtrees have more than ", bytes_max,
                                 " bytes: split it")};
}

Error Execution::CountRewritten(const std::string& path, int64_t bytes) {
  rewritten_bytes_ += bytes;
  if (rewritten_bytes_ <= model::kRewrittenBytesMax) return {};
  return ErrorOf(Cause::kTooManyRewrittenBytes, path, absl::StrCat(model::kRewrittenBytesMax));
}

model::Change& Execution::AddChange(ChangeKind kind, std::string&& path, const tree::Node& node,
                                    const codec::NodeRecord& record) {
  const codec::AclId parent_acl = state_->tree().ParentOf(path).acl();
  const model::NamespaceId space = NamespaceIdOf(path);
  model::Change& change = changes_->emplace_back(base::InPlace([&] {
    return model::Change{.revision = revision_,
                         .kind = kind,
                         .node_kind = record.kind,
                         .path = std::move(path),
                         .stat = node.stat(record),
                         .acl = state_->AclOf(record.acl),
                         .parent_acl = state_->AclOf(parent_acl),
                         .space = space};
  }));
  if (record.ttl_ms != 0) change.SetRare({.ttl_ms = record.ttl_ms});
  return change;
}

bool Execution::MayKeepPrevious(const codec::NodeRecord& record, size_t bytes_max) {
  const size_t bytes = model::DataBytes(record.data);
  if (previous_bytes_ > 0 && bytes > 0 && previous_bytes_ + bytes > bytes_max) return false;
  previous_bytes_ += bytes;
  return true;
}

std::optional<model::Change::Previous> Execution::KeepPrevious(const codec::NodeRecord& record,
                                                               const NodeKeeper& keeper,
                                                               size_t bytes_max) {
  if (!MayKeepPrevious(record, bytes_max)) return std::nullopt;
  return model::Change::Previous{
      keeper ? model::SharedBytes(*record.data, keeper) : model::SharedBytes(record.data),
      record.modify_revision, record.mtime};
}

NodeKeeper Execution::KeeperFor(const codec::NodeRecord& record) {
  constexpr size_t kCopiedBytesMax = 256;
  if (model::DataBytes(record.data) <= kCopiedBytesMax) return nullptr;
  return std::make_shared<tree::DetachedNode>();
}

void Execution::RecordAclChange(const std::string& path,
                                std::shared_ptr<const model::Acl> previous) {
  const auto [told, first] = acl_changes_.try_emplace(path, changes_->size());
  if (!first) {
    // Empty data stays, because the history could not tell it from null data otherwise.
    model::Change& earlier = (*changes_)[told->second];
    if (earlier.stat.data_length > 0) earlier.data = std::nullopt;
    told->second = changes_->size();
  }
  RecordChange(ChangeKind::kAclChanged, path, *state_->tree().Find(path));
  changes_->back().SetRare({std::move(previous), changes_->back().ttl_ms()});
}

codec::AclId Execution::InternAcl(const model::Acl& acl) {
  const codec::AclId id = state_->InternAcl(acl);
  permissions_.Forget(id);
  return id;
}

void Execution::CountChildren(std::string_view parent, int64_t creates, int64_t deletes,
                              std::optional<uint32_t> child_change) {
  const tree::Node* node = state_->tree().Find(parent);
  CHECK(node != nullptr);
  codec::DirectoryRecord directory;
  if (node->directory() != nullptr) directory = node->directory()->record();
  for (auto change = changes_->end() - std::abs(creates + deletes); change != changes_->end();
       ++change) {
    change->SetParentChildrenRevision(directory.children_revision);
  }
  directory.children_revision = revision_;
  directory.creates += creates;
  directory.deletes += deletes;
  state_->PutDirectory(parent, directory, child_change);
}

}  // namespace pando::machine
