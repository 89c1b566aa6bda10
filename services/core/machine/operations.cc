// Operations on nodes. The order of the checks is ZooKeeper's.
#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "acl/membership.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/check.h"
#include "base/in_place.h"
#include "machine/execution.h"
#include "machine/footprint.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/place_name.h"
#include "model/sequence.h"
#include "model/usage.h"
#include "model/zookeeper.h"
#include "quota/nodes.h"
#include "tree/walk.h"

namespace pando::machine {
namespace {

using model::Cause;
using model::ChangeKind;
using model::Error;
using model::ErrorOf;
using model::NodeKind;
using model::OperationResult;
using model::Reason;

// The end of a session deletes all its ephemeral nodes in one command, whose changes have their
// whole paths. With this limit, long paths add no more to it than short ones can.
constexpr size_t kEphemeralBytesForLongPathsMax = 400 * model::kMiB;

// What ZooKeeper checks about a path before it looks up the parent: that it has one. It checks the
// rest only when creating a node, since no existing node can have an invalid name.
Error CheckHasParent(const State& state, std::string_view path) {
  const bool has_parent = path.find('/') != std::string_view::npos;
  return has_parent && path.find('\0') == std::string_view::npos ? Error() : CheckPath(state, path);
}

Error CheckExpected(std::optional<int64_t> expected) {
  return expected && *expected < 0 ? ErrorOf(Cause::kNegativeVersion) : Error();
}

Error CheckVersion(std::string_view path, std::optional<int64_t> expected, int64_t actual) {
  if (!expected || *expected == actual) return {};
  return {.reason = Reason::kBadVersion,
          .path = std::string(path),
          .detail = absl::StrCat("expected version ", *expected, ", but it is ", actual),
          .expected = expected,
          .actual = actual};
}

// `expected` is as in model::Check.
bool MatchesStat(const model::Stat& stat, const std::vector<int64_t>& expected) {
  return std::ranges::equal(
      expected, model::ZooKeeperFieldsOf(stat),
      [](int64_t wanted, int64_t is) { return wanted == -1 || wanted == is; });
}

Error CheckData(const State& state, const model::NodeBytes& data) {
  const size_t bytes = model::DataBytes(data);
  const size_t bytes_max = model::ValueBytesMax(state.version());
  if (bytes <= bytes_max) return {};
  return {.reason = Reason::kTooLarge,
          .detail = absl::StrCat("data of ", bytes, " bytes is over the limit of ", bytes_max)};
}

bool HasChildren(const tree::Node& node) {
  return node.directory() != nullptr && !node.directory()->children().empty();
}

// Returns the paths of the subtree, parents before children, or none if there are more than `max`.
// The list ends early once it exceeds kRecursivePathBytesMax, and CountRecursive then refuses it.
std::optional<std::vector<std::string>> Subtree(const tree::Node& node, const std::string& path,
                                                size_t max) {
  const auto size = static_cast<size_t>(node.usage().nodes);
  if (size > max) return std::nullopt;
  std::vector<std::string> paths;
  paths.reserve(size);
  size_t bytes = 0;
  tree::Walk(node, path, [&](const tree::Node&, const std::string& at, size_t) {
    paths.push_back(at);
    bytes += at.size();
    return bytes > model::kRecursivePathBytesMax ? tree::Step::kStop : tree::Step::kDescend;
  });
  return paths;
}

bool IsPredefined(std::string_view path) {
  return path == model::kZooKeeperPath || path == model::kQuotaPath || path == model::kConfigPath;
}

Error TooManyNodes(const std::string& path) {
  return ErrorOf(Cause::kTooManyRecursiveNodes, path, absl::StrCat(model::kRecursiveNodesMax));
}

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
  if (recursive_path_bytes_ <= model::kRecursivePathBytesMax) return {};
  return {.reason = Reason::kTooLarge,
          .path = top.substr(0, model::kErrorPathBytesMax),
          .detail = absl::StrCat("the paths of the request's subtrees have more than ",
                                 model::kRecursivePathBytesMax, " bytes: split it")};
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

bool Execution::MayKeepPrevious(const codec::NodeRecord& record) {
  const size_t bytes = model::DataBytes(record.data);
  if (previous_bytes_ > 0 && bytes > 0 && previous_bytes_ + bytes > model::kPreviousBytesMax) {
    return false;
  }
  previous_bytes_ += bytes;
  return true;
}

std::optional<model::Change::Previous> Execution::KeepPrevious(const codec::NodeRecord& record,
                                                               const NodeKeeper& keeper) {
  if (!MayKeepPrevious(record)) return std::nullopt;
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
  directory.children_revision = revision_;
  directory.creates += creates;
  directory.deletes += deletes;
  state_->PutDirectory(parent, directory, child_change);
}

// --- Create -----------------------------------------------------------------------------------

Error Execution::CheckCreate(const model::Create& create) const {
  // Missing parents need valid paths too. The number that a sequential node gets does not affect
  // them, so any number serves for this check.
  Error error =
      create.create_parents
          ? CheckPath(*state_, create.sequential ? create.path + "0000000000" : create.path)
          : CheckHasParent(*state_, create.path);
  if (!error.ok()) return error;
  if (error = CheckData(*state_, create.data); !error.ok()) return error;
  if (create.kind == NodeKind::kTtl) {
    if (create.ttl_ms < 1 || create.ttl_ms > model::kTtlMsMax) {
      return ErrorOf(Cause::kTtlOutOfRange, {}, absl::StrCat(model::kTtlMsMax));
    }
  } else if (create.ttl_ms != 0) {
    return ErrorOf(Cause::kTtlOfOtherKind);
  }
  if (create.creates_min < 0 || create.creates_min > model::kCreatesMinMax) {
    return ErrorOf(Cause::kFirstSequenceOutOfRange, {}, absl::StrCat(model::kCreatesMinMax));
  }
  if (create.creates_min != 0 && create.kind == NodeKind::kEphemeral) {
    return ErrorOf(Cause::kFirstSequenceOfEphemeral);
  }
  if (create.sequential && create.kind == NodeKind::kContainer) {
    return ErrorOf(Cause::kSequentialContainer);
  }
  if (create.sequential && create.if_not_exists) {
    return ErrorOf(Cause::kSequentialIfNotExists);
  }
  if (create.kind == NodeKind::kEphemeral) {
    if (!command_.session) {
      return {.reason = Reason::kInvalidArgument, .detail = "an ephemeral node needs a session"};
    }
    const session::Session* session = state_->FindSession(command_.session);
    CHECK(session != nullptr);
    if (session->ephemerals.size() >= model::kEphemeralsPerSessionMax) {
      return ErrorOf(Cause::kTooManyEphemerals, {}, absl::StrCat(model::kEphemeralsPerSessionMax));
    }
    if (state_->version() >= model::kLargeNodesVersion && LongPathBytes(create.path) > 0 &&
        session->ephemeral_bytes >= kEphemeralBytesForLongPathsMax) {
      return {.reason = Reason::kQuotaExceeded,
              .detail = absl::StrCat("a session whose ephemeral nodes have ",
                                     kEphemeralBytesForLongPathsMax,
                                     " bytes gets no more with a path of more than 4 KiB")};
    }
  }
  return {};
}

Error Execution::Apply(const model::Create& create, OperationResult* result) {
  if (Error error = CheckCreate(create); !error.ok()) return error;
  model::Acl acl;
  if (!create.acl.empty()) {
    Error error = acl::Resolve(create.acl, command_.identities, state_->version(), &acl);
    if (!error.ok()) return error;
  }
  // Find the nearest existing ancestor, and the missing nodes between it and the new node.
  std::vector<std::string> missing;
  std::string ancestor(model::ParentPath(create.path));
  const tree::Node* parent = state_->tree().Find(ancestor);
  while (parent == nullptr && create.create_parents && ancestor != "/") {
    missing.push_back(ancestor);
    ancestor = std::string(model::ParentPath(ancestor));
    parent = state_->tree().Find(ancestor);
  }
  if (parent == nullptr) {
    return {.reason = Reason::kNoParent,
            .path = create.path.substr(0, model::kErrorPathBytesMax),
            .detail = "the parent does not exist"};
  }
  Error denied = Permit(NeedOf(create), ancestor, *parent);
  if (!denied.ok()) return denied;

  std::string path = create.path;
  if (create.sequential) {
    // The number of creates so far, of any kind of node, as in ZooKeeper; 0 for a new parent.
    const bool counted = missing.empty() && parent->directory() != nullptr;
    int64_t number = counted ? parent->directory()->record().creates : 0;
    if (create.sequence_is_int32 && CameFromZooKeeper(*parent)) {
      number = static_cast<int32_t>(number);
    }
    if (create.sequence_is_int32 && number > model::kSequenceInt32Max) {
      return ErrorOf(Cause::kSequenceOverflow, ancestor);
    }
    absl::StrAppendFormat(&path, "%010d", number);
  }
  if (Error error = CheckPath(*state_, path); !error.ok()) return error;
  if (const tree::Node* existing = state_->tree().Find(path)) {
    // A client that makes sure of a path relies on it after NODE_EXISTS, too.
    if (create.kind == NodeKind::kPersistent) {
      MakeExplicit(path);
      existing = state_->tree().Find(path);
    }
    if (!create.if_not_exists) {
      return {.reason = Reason::kNodeExists, .path = path, .detail = "the node exists already"};
    }
    result->path = path;
    // A Stat needs the same permission as in a Get.
    if (Permit(Traits<model::Get>::kNeed, path, *existing).ok()) result->stat = existing->stat();
    result->existed = true;
    return {};
  }
  const codec::NodeRecord parent_record = parent->record();
  if (parent_record.kind == NodeKind::kEphemeral) {
    return ErrorOf(Cause::kEphemeralParent, path);
  }
  denied = PermitConfigNode(path, missing);
  if (denied.ok()) denied = PermitQuota(path);
  if (!denied.ok()) return denied;
  const auto nodes = static_cast<int64_t>(missing.size() + 1);
  const auto bytes = static_cast<int64_t>(model::DataBytes(create.data));
  if (Error error = CheckQuota(path, nodes, bytes); !error.ok()) return error;

  const codec::AclId acl_id = acl.empty() ? 0 : InternAcl(acl);
  const bool joins = JoinsQueue(create);
  if (parent_record.implicit && !joins) MakeExplicit(ancestor);
  static const model::Create kPlain;
  for (auto it = missing.rbegin(); it != missing.rend(); ++it) {
    CreateNode(*it, kPlain, joins ? NodeKind::kContainer : NodeKind::kPersistent, acl_id, joins);
  }
  CreateNode(path, create, create.kind, acl_id);
  result->stat = state_->tree().Find(path)->stat();
  result->path = std::move(path);
  return {};
}

bool Execution::CameFromZooKeeper(const tree::Node& node) const {
  return state_->move() && node.record().create_revision <= state_->move()->last_zxid;
}

// As in ZooKeeper, its predefined nodes take none, and its counters stop at their largest value:
// only old versions of it wrap them to negative numbers. Pando's own clients need unique numbers.
bool Execution::TakesNumber(const std::string& path, const model::Create& create) const {
  if (IsPredefined(path) && HasParity()) return false;
  if (state_->high_sequences().empty()) return true;
  if (create.sequential && !create.sequence_is_int32) return true;
  const tree::Node& parent = *state_->tree().Find(model::ParentPath(path));
  return parent.directory()->record().creates != model::kSequenceInt32Max ||
         !CameFromZooKeeper(parent);
}

void Execution::CreateNode(const std::string& path, const model::Create& create, NodeKind kind,
                           codec::AclId acl, bool implicit) {
  codec::NodeRecord node;
  node.implicit = implicit;
  node.kind = kind;
  node.create_revision = node.modify_revision = revision_;
  node.ctime = node.mtime = state_->time();
  node.acl = acl;
  node.data = create.data;
  if (kind == NodeKind::kEphemeral) node.owner = command_.session;
  if (kind == NodeKind::kTtl) node.ttl_ms = create.ttl_ms;
  state_->PutNode(path, node);
  if (create.creates_min != 0) {
    codec::DirectoryRecord directory;
    directory.children_revision = revision_;
    directory.creates = directory.deletes = create.creates_min;
    state_->PutDirectory(path, directory);
  }
  if (TakesNumber(path, create)) {
    CountChildren(model::ParentPath(path), 1, 0);
  } else {
    CountChildren(model::ParentPath(path), 0, -1);
  }
  RecordChange(ChangeKind::kCreated, path, *state_->tree().Find(path));
}

// --- Set --------------------------------------------------------------------------------------

[[gnu::noinline]] Error Execution::CheckSystemSet(const std::string& path) const {
  if (!HasParity() || !state_->MaintainsDataOf(path)) return PermitQuota(path);
  return {
      .reason = Reason::kInvalidArgument,
      .path = path,
      .detail = path == model::kConfigPath
                    ? "the node shows the members and cannot be set: use reconfig or `pando member`"
                    : "the node shows the usage of a quota and cannot be set"};
}

[[gnu::flatten]] Error Execution::Apply(const model::Set& set, OperationResult* result) {
  const tree::Node* node = state_->tree().Find(set.path);
  if (node == nullptr) {
    if (Error error = CheckPath(*state_, set.path); !error.ok()) return error;
  }
  if (Error error = CheckExpected(set.expected_version); !error.ok()) return error;
  if (Error error = CheckData(*state_, set.data); !error.ok()) return error;
  if (node == nullptr) return NoNode(set.path);
  if (Error error = Permit(NeedOf(set), set.path, *node); !error.ok()) {
    // The ACL of a place names the password with which it was taken. A retry may have a newer one.
    if (!model::IsPlaceName(model::LastName(set.path)) || !OwnsOverGrpc(set.path)) return error;
  }
  const bool of_system = set.path.starts_with(model::kZooKeeperPath);
  if (of_system) {
    if (Error error = CheckSystemSet(set.path); !error.ok()) return error;
  }
  codec::NodeRecord record = node->record();
  const auto more = static_cast<int64_t>(model::DataBytes(set.data)) -
                    static_cast<int64_t>(model::DataBytes(record.data));
  if (Error error = CheckQuota(set.path, 0, more); !error.ok()) return error;
  if (Error error = CheckVersion(set.path, set.expected_version, record.version); !error.ok()) {
    return error;
  }
  const bool keeps_previous = MayKeepPrevious(record);
  const bool shares = node->is_large() || model::DataBytes(set.data) >= base::kSharedBytesMin;
  auto [data, previous_data] =
      shares ? std::pair(model::SharedBytes(), node->ShareData(record))
             : model::SharedBytes::CopyBoth(set.data, keeps_previous ? record.data : std::nullopt);
  model::Change::Previous previous{std::move(previous_data), record.modify_revision, record.mtime};
  record.data = set.data;
  record.modify_revision = revision_;
  record.mtime = state_->time();
  ++record.version;
  node = &state_->PutNode(set.path, record);
  // An implicit node gets another kind, and one of the system the data that the machine maintains.
  if (shares || record.implicit || of_system) {
    if (record.implicit) MakeExplicit(set.path);
    node = state_->tree().Find(set.path);
    record = node->record();
    data = node->ShareData(record);
  }
  model::Change& change = AddChange(ChangeKind::kDataChanged, std::string(set.path), *node, record);
  change.data = std::move(data);
  if (keeps_previous) change.previous = std::move(previous);
  // No client gets the path, but it is a part of a kept reply, and so of the digest.
  if (command_.request) result->path = set.path;
  result->stat = change.stat;
  return {};
}

// --- Delete -----------------------------------------------------------------------------------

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
  if (!denied.ok() && !OwnsOverGrpc(del.path)) return denied;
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
  AddChange(ChangeKind::kDeleted, std::move(path), node, record);
  NodeKeeper keeper = KeeperFor(record);
  if (keeps_previous) changes_->back().previous = KeepPrevious(record, keeper);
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
  size_t room = model::kPreviousBytesMax - std::min(previous_bytes_, model::kPreviousBytesMax);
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
    // As in MayKeepPrevious, the first data of a command is kept whatever its size.
    keeps[index] = bytes <= room || room == model::kPreviousBytesMax;
    if (keeps[index]) room -= std::min(bytes, room);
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

// --- SetAcl -----------------------------------------------------------------------------------

Error Execution::Apply(const model::SetAcl& set, OperationResult* result) {
  model::Acl acl;
  for (Error error : {CheckPath(*state_, set.path), CheckExpected(set.expected_acl_version),
                      acl::Resolve(set.acl, command_.identities, state_->version(), &acl)}) {
    if (!error.ok()) return error;
  }
  const tree::Node* node = state_->tree().Find(set.path);
  if (node == nullptr) return NoNode(set.path);
  Error denied = Permit(NeedOf(set), set.path, *node);
  if (!denied.ok()) return denied;
  const int64_t version = node->record().acl_version;
  if (Error error = CheckVersion(set.path, set.expected_acl_version, version); !error.ok()) {
    return error;
  }
  const auto paths = set.recursive ? Subtree(*node, set.path, model::kRecursiveNodesMax)
                                   : std::vector<std::string>{set.path};
  if (!paths) return TooManyNodes(set.path);
  denied = CheckSubtree(NeedOf(set), *paths);
  if (denied.ok() && set.recursive) denied = CountRecursive(set.path, *paths);
  if (denied.ok()) {
    const model::Usage usage = node->usage();
    const int64_t children = set.recursive || node->directory() == nullptr
                                 ? 0
                                 : node->directory()->descendant_usage().bytes;
    denied = CountRewritten(set.path, usage.bytes - children);
  }
  if (!denied.ok()) return denied;
  const codec::AclId acl_id = InternAcl(acl);
  for (const std::string& path : *paths) {
    codec::NodeRecord record = state_->tree().Find(path)->record();
    std::shared_ptr<const model::Acl> previous = state_->AclOf(record.acl);
    record.acl = acl_id;
    ++record.acl_version;
    state_->PutNode(path, record);
    if (record.implicit) MakeExplicit(path);
    RecordAclChange(path, std::move(previous));
  }
  result->path = set.path;
  result->stat = state_->tree().Find(set.path)->stat();
  result->touched = static_cast<int64_t>(paths->size());
  return {};
}

// --- Inside transactions ----------------------------------------------------------------------

Error Execution::Apply(const model::Check& check, OperationResult*) const {
  for (Error error : {CheckPath(*state_, check.path), CheckExpected(check.expected_version)}) {
    if (!error.ok()) return error;
  }
  const tree::Node* node = state_->tree().Find(check.path);
  if (node == nullptr) return NoNode(check.path);
  Error denied = Permit(NeedOf(check), check.path, *node);
  if (!denied.ok()) return denied;
  if (!check.expected_stat.empty() && !MatchesStat(node->stat(), check.expected_stat)) {
    return {
        .reason = Reason::kBadVersion, .path = check.path, .detail = "the node has another Stat"};
  }
  const int64_t version = node->record().version;
  return CheckVersion(check.path, check.expected_version, version);
}

// Only a client that may read an existing node learns from this that it exists.
Error Execution::Apply(const model::CheckAbsent& check, OperationResult*) const {
  for (Error error : {CheckPath(*state_, check.path), CheckExpected(check.expected_version)}) {
    if (!error.ok()) return error;
  }
  const tree::Node* node = state_->tree().Find(check.path);
  if (node == nullptr) return {};
  Error denied = Permit(NeedOf(check), check.path, *node);
  if (!denied.ok()) return denied;
  if (check.expected_version.value_or(node->record().version) != node->record().version) return {};
  return {.reason = Reason::kNodeExists, .path = check.path, .detail = "the node exists"};
}

Error Execution::Apply(const model::Get& get, OperationResult* result) const {
  return ReadNode(*state_, permissions_, get, result);
}

}  // namespace pando::machine
