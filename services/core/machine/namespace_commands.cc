// The commands that create, change and remove namespaces.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/scheme.h"
#include "machine/command_traits.h"
#include "machine/execution.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/zookeeper.h"

namespace pando::machine {
namespace {

model::Error InvalidAt(const std::string& top, std::string detail) {
  return {.reason = model::Reason::kInvalidArgument, .path = top, .detail = std::move(detail)};
}

// Far from overflowing when usage or time is added or multiplied.
constexpr int64_t kLimitMax = int64_t{1} << 50;

model::Error CheckLimits(const std::string& top, const model::NamespaceLimits& limits) {
  for (const auto limit : model::kNamespaceLimits) {
    if (limits.*limit < 0 || limits.*limit > kLimitMax) {
      return InvalidAt(
          top, absl::StrCat("a limit must be between 1 and ", kLimitMax, ", or 0 for none"));
    }
  }
  return {};
}

// Members are named and limited like the entries of an ACL.
model::Error CheckMembers(const model::Namespace& space, uint32_t version) {
  model::Acl acl;
  for (const model::NamespaceMember& member : space.members) {
    if (member.identity.scheme == acl::kAuthScheme) {
      return InvalidAt(space.path,
                       "a member is world:anyone or a digest, ip, x509 or sasl identity");
    }
    if (member.role == model::NamespaceRole::kNone ||
        (!acl.empty() && acl.back().identity == member.identity)) {
      return InvalidAt(space.path, "each member needs exactly one role");
    }
    acl.push_back({model::kRead, member.identity});
  }
  if (acl.size() > model::kAclEntriesMax || acl::BytesOf(acl) > model::kAclBytesMax) {
    return {
        .reason = model::Reason::kTooLarge,
        .path = space.path,
        .detail = absl::StrCat("a namespace may have ", model::kAclEntriesMax, " members, with ",
                               model::kAclBytesMax, " bytes in their identities")};
  }
  model::Acl resolved;
  return acl::Resolve(acl, {}, version, &resolved);
}

// Returns the deepest node that the creation of the namespace also creates, if that node is
// missing: the top node, or its parent if the members own the top node.
std::string_view LastingNodeOf(const model::CreateNamespace& create) {
  return create.members_own_top_node ? model::ParentPath(create.top) : std::string_view{create.top};
}

}  // namespace

model::Error NoNamespace(const std::string& top) {
  return model::ErrorOf(model::Cause::kNoNamespace, top);
}

model::Error Execution::CheckNamespaceExists(const std::string& top) const {
  if (!HasNamespaces()) return NeedsUpgrade("a namespace");
  if (model::Error error = CheckPath(top, model::kRootBytesMax); !error.ok()) return error;
  return namespaces().At(top) == nullptr ? NoNamespace(top) : model::Error();
}

model::Error Execution::CheckNewNamespace(const model::CreateNamespace& create) const {
  if (create.concerns_members() && !state_->Supports(model::kOwnedTopNodeVersion)) {
    return NeedsUpgrade("a namespace whose members own its top node");
  }
  if (!HasNamespaces()) return NeedsUpgrade("a namespace");
  const std::string& top = create.top;
  if (model::Error error = CheckPath(top, model::kRootBytesMax); !error.ok()) return error;
  if (top == "/" || model::IsWithin(top, model::kZooKeeperPath)) {
    return InvalidAt(top, "the root and the nodes of /zookeeper cannot be namespaces");
  }
  if (namespaces().At(top) != nullptr) {
    return model::ErrorOf(model::Cause::kNamespaceExists, top);
  }
  const std::vector<const model::Namespace*> below = namespaces().Within(top);
  if (const model::Namespace* other = below.empty() ? namespaces().Of(top) : below.front()) {
    return InvalidAt(top,
                     absl::StrCat("namespaces cannot be nested, and ", other->path, " is one"));
  }
  if (namespaces().all().size() >= model::kNamespacesMax) {
    return {.reason = model::Reason::kQuotaExceeded,
            .path = top,
            .detail = absl::StrCat("an ensemble may have ", model::kNamespacesMax, " namespaces")};
  }
  const std::string_view lasting = LastingNodeOf(create);
  const std::string_view existing = state_->tree().ExistingPrefix(lasting);
  if (existing.empty()) return NoNode("/");
  const codec::NodeRecord node = state_->tree().Find(existing)->record();
  if (node.kind == model::NodeKind::kEphemeral ||
      (existing == lasting && node.kind != model::NodeKind::kPersistent && !node.implicit)) {
    return InvalidAt(top, absl::StrCat(lasting == top ? "" : "the parent of ",
                                       "the top node of a namespace is persistent, but ",
                                       base::View(existing), " can be deleted automatically"));
  }
  return {};
}

// The top node is open, because the namespace guards it. Missing parents are outside, and get the
// ACL of the nearest existing node, so that they open no room for others.
model::Reply Execution::Execute(const model::CreateNamespace& create) {
  model::Namespace space{.id = model::NamespaceId(revision_.value()),
                         .path = create.top,
                         .limits = create.limits,
                         .members = create.members,
                         .members_own_top_node = create.members_own_top_node};
  std::sort(space.members.begin(), space.members.end(),
            [](const auto& a, const auto& b) { return a.identity < b.identity; });
  model::Error error = CheckNewNamespace(create);
  if (error.ok() && !space.members.empty()) error = CheckMembers(space, state_->version());
  if (error.ok()) error = CheckLimits(create.top, create.limits);
  if (!error.ok()) return model::Reply::Failure(std::move(error));
  const std::string_view lasting = LastingNodeOf(create);
  const std::string_view existing = state_->tree().ExistingPrefix(lasting);
  MakeExplicit(existing);
  const codec::AclId inherited = state_->tree().Find(existing)->acl();
  for (size_t end = existing.size(); end < lasting.size();) {
    end = std::min(create.top.find('/', end + 1), create.top.size());
    CreateNode(create.top.substr(0, end), {.data = ""}, model::NodeKind::kPersistent,
               end == create.top.size() ? 0 : inherited);
  }
  state_->PutNamespace(space);
  return {};
}

model::Reply Execution::Execute(const model::SetNamespaceLimits& set) {
  model::Error error = CheckNamespaceExists(set.top);
  if (!error.ok()) return model::Reply::Failure(std::move(error));
  model::Namespace space = *namespaces().At(set.top);
  for (const auto limit : model::kNamespaceLimits) {
    if (set.limits.*limit != model::SetNamespaceLimits::kUnchanged) {
      space.limits.*limit = set.limits.*limit;
    }
  }
  error = CheckLimits(set.top, space.limits);
  if (!error.ok()) return model::Reply::Failure(std::move(error));
  state_->PutNamespace(space);
  return {};
}

model::Reply Execution::Execute(const model::RemoveNamespace& remove) {
  model::Error error = CheckNamespaceExists(remove.top);
  if (!error.ok()) return model::Reply::Failure(std::move(error));
  const bool has_top = state_->tree().Find(remove.top) != nullptr;
  const int64_t others = state_->UsageOf(*namespaces().At(remove.top)).nodes - (has_top ? 1 : 0);
  if (!remove.keep_nodes && others > 0) {
    return model::Reply::Failure(
        model::ErrorOf(model::Cause::kNamespaceNotEmpty, remove.top, absl::StrCat(others)));
  }
  if (remove.keep_nodes && has_top && state_->Supports(model::kNamespaceRemovalVersion)) {
    // The top node gets its ACL again, so that the history shows when the nodes were opened.
    codec::NodeRecord record = state_->tree().Find(remove.top)->record();
    ++record.acl_version;
    state_->PutNode(remove.top, record);
    RecordAclChange(remove.top, state_->AclOf(record.acl));
  }
  state_->EraseNamespace(remove.top);
  if (remove.keep_nodes || !has_top) return {};
  DeleteNode(remove.top);
  changes_->back().previous.reset();  // the change is outside the namespace, and its data was not
  return {};
}

model::Reply Execution::Execute(const model::SetNamespaceRole& set) {
  model::Error error = CheckNamespaceExists(set.top);
  if (error.ok() && !set.by_administrator) {
    error = acl::CheckRole(*namespaces().At(set.top), model::NamespaceRole::kAdmin,
                           command_.identities);
  }
  if (!error.ok()) return model::Reply::Failure(std::move(error));
  model::Namespace space = *namespaces().At(set.top);
  const size_t erased = std::erase_if(
      space.members, [&](const auto& member) { return member.identity == set.member.identity; });
  if (set.member.role != model::NamespaceRole::kNone) {
    const auto is_before = [&](const auto& other) { return other.identity < set.member.identity; };
    space.members.insert(
        std::partition_point(space.members.begin(), space.members.end(), is_before), set.member);
    error = CheckMembers(space, state_->version());
  } else if (erased == 0) {
    // A mistyped identity must not look like a successful revoke.
    error = InvalidAt(set.top, "the identity is not a member of the namespace");
  }
  if (!error.ok()) return model::Reply::Failure(std::move(error));
  state_->PutNamespace(space);
  return {};
}

}  // namespace pando::machine
