// This file creates nodes. The order of the checks is ZooKeeper's.
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "acl/membership.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/check.h"
#include "machine/execution.h"
#include "machine/footprint.h"
#include "machine/inherited_acls.h"
#include "machine/operation_checks.h"
#include "model/limits.h"
#include "model/mutant.h"
#include "model/path.h"
#include "model/place_name.h"
#include "model/sequence.h"
#include "model/usage.h"
#include "model/zookeeper.h"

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

// An attempt of Lock that arrives after its release would create a place that nobody gives up.
bool IsPlaceOfReleasedClaim(std::string_view path, model::SessionId session,
                            const model::ReleasedClaims& released) {
  if (released.highest == 0 || Is(model::Mutant::kLateAttemptJoins)) return false;
  const uint64_t claim = model::ClaimIdOf(model::LastName(path), session);
  return claim != 0 && released.Contains(claim);
}

}  // namespace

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
    if (IsPlaceOfReleasedClaim(create.path, command_.session, session->record.released)) {
      return {.reason = Reason::kNoNode,
              .detail =
                  "the session has released this claim, or a far later one: call again with a new "
                  "claim_id"};
    }
    if (session->ephemerals.size() >= model::kEphemeralsPerSessionMax) {
      return ErrorOf(Cause::kTooManyEphemerals, {}, absl::StrCat(model::kEphemeralsPerSessionMax));
    }
    if (state_->Supports(model::kLargeNodesVersion) && LongPathBytes(create.path) > 0 &&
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
  if (!denied.ok()) {
    // For a sequential create, the path gets a number appended. So even if the given path is a top
    // node, the new node is outside of that namespace, and the parent's ACL applies.
    const bool begins_at_top = missing.empty() ? !create.sequential && IsLeftToGate(create.path)
                                               : IsLeftToGate(missing.back());
    if (!begins_at_top) return denied;
  }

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
  // The namespace gate has checked the path without its sequence number. With the number, the path
  // may be the missing top node of a namespace, so it is checked again.
  if (denied.ok() && create.sequential) denied = CheckEntry(namespaces().At(path), path, true);
  if (!denied.ok()) return denied;
  const auto nodes = static_cast<int64_t>(missing.size() + 1);
  const auto bytes = static_cast<int64_t>(model::DataBytes(create.data));
  if (Error error = CheckQuota(path, nodes, bytes); !error.ok()) return error;
  std::vector<StandIn> stand_ins;
  if (create.kind == NodeKind::kEphemeral || create.sequential) {
    if (Error error = PlanStandIns(create, path, &stand_ins); !error.ok()) return error;
  }

  const bool joins = JoinsQueue(create);
  const std::optional<InheritedAcls> inherited =
      AclsToInherit(*state_, create, *parent, joins && !missing.empty(), command_.identities);
  for (const StandIn& stand_in : stand_ins) CreateStandIn(stand_in);
  const auto id_of_acl = [&](const std::string& node, bool is_parent) -> codec::AclId {
    if (!EntersNamespace(*state_, ancestor, node))
      return InternAcl(is_parent ? inherited->of_parents : inherited->of_node);
    return acl.empty() ? 0 : InternAcl(acl);
  };
  // Without inheritance all nodes get this ACL, and it is recorded before any of them.
  const codec::AclId named_acl = inherited || acl.empty() ? 0 : InternAcl(acl);
  if (parent_record.implicit && !joins) MakeExplicit(ancestor);
  static const model::Create kPlain;
  for (auto it = missing.rbegin(); it != missing.rend(); ++it) {
    CreateNode(*it, kPlain, joins ? NodeKind::kContainer : NodeKind::kPersistent,
               inherited ? id_of_acl(*it, /*is_parent=*/true) : named_acl, {}, joins);
  }
  CreateNode(path, create, create.kind,
             inherited ? id_of_acl(path, /*is_parent=*/false) : named_acl, command_.session);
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
                           codec::AclId acl, model::SessionId owner, bool implicit) {
  codec::NodeRecord node;
  node.implicit = implicit;
  node.kind = kind;
  node.create_revision = node.modify_revision = revision_;
  node.ctime = node.mtime = state_->time();
  node.acl = acl;
  node.data = create.data;
  if (kind == NodeKind::kEphemeral) node.owner = owner;
  if (kind == NodeKind::kTtl) node.ttl_ms = create.ttl_ms;
  state_->PutNode(path, node);
  if (create.creates_min != 0) {
    codec::DirectoryRecord directory;
    directory.children_revision = revision_;
    directory.creates = directory.deletes = create.creates_min;
    state_->PutDirectory(path, directory);
  }
  RecordChange(ChangeKind::kCreated, path, *state_->tree().Find(path));
  if (TakesNumber(path, create)) {
    CountChildren(model::ParentPath(path), 1, 0);
  } else {
    CountChildren(model::ParentPath(path), 0, -1);
  }
}

}  // namespace pando::machine
