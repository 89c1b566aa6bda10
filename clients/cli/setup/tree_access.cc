#include "cli/setup/tree_access.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/connection/set_or_create.h"
#include "cli/connection/walk.h"
#include "cli/ensemble/inspection.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/namespaces.h"
#include "cli/subtree/reads.h"
#include "model/path.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli::setup {
namespace {

constexpr size_t kNamedClientsMax = 10;

// Returns the members of the application `name`, or of all if that is empty. With a `path`, only
// applications count that have it.
std::vector<v1::NamespaceMember> MembersOfApplications(const EnsembleFolder& folder,
                                                       const std::string& name,
                                                       const std::string& path) {
  std::vector<v1::NamespaceMember> members;
  const auto add = [&](const std::string& scheme, const std::string& id) {
    v1::NamespaceMember& member = members.emplace_back();
    member.set_role(v1::NAMESPACE_ROLE_WRITE);
    member.mutable_identity()->set_scheme(scheme);
    member.mutable_identity()->set_id(id);
  };
  for (const auto& [own, application] : folder.record.applications) {
    if ((!name.empty() && own != name) || (!path.empty() && !application.paths.contains(path)))
      continue;
    add(acl::kX509Scheme, folder.layout.Subject(CommonNameOfApp(own)));
    if (!application.digest.empty()) add(acl::kDigestScheme, application.digest);
  }
  return members;
}

// A session shows only the user of a digest, without the hash.
bool IsAmong(const google::protobuf::RepeatedPtrField<v1::Identity>& identities,
             const std::vector<v1::NamespaceMember>& members) {
  return std::ranges::any_of(identities, [&](const v1::Identity& identity) {
    return identity.scheme() == acl::kSuperScheme ||
           std::ranges::any_of(members, [&](const v1::NamespaceMember& member) {
             return member.identity().scheme() == identity.scheme() &&
                    (member.identity().id() + ":").starts_with(identity.id() + ":");
           });
  });
}

absl::Status FindOutsiders(Site* site, const std::string& path, std::set<std::string>* clients) {
  Connection* const connection = &site->running->connection;
  const auto sessions = FetchSessionDetails(connection);
  if (!sessions.ok()) return sessions.status();
  const auto watches = FetchWatches(connection, {});
  if (!watches.ok()) return watches.status();
  const auto admitted = MembersOfApplications(site->folder, "", path);
  std::set<int64_t> users;
  for (const auto& [id, server] : *watches) {
    for (const v1::WatchDetails& watch : server.watches()) {
      if (!model::IsWithin(watch.target().path(), path) || IsAmong(watch.identities(), admitted))
        continue;
      users.insert(watch.session_id());
      if (watch.session_id() == 0) clients->insert("a watcher at " + watch.address());
    }
  }
  v1::WalkRequest walk;
  walk.set_path(path);
  walk.set_without_data(true);
  PANDO_RETURN_IF_ERROR(Walk(connection, walk, [&](const v1::WalkEntry& node) {
    users.insert(node.stat().ephemeral_owner());
    return absl::OkStatus();
  }));
  const auto known = MembersOfApplications(site->folder, "", "");
  for (const auto& [id, session] : *sessions) {
    const bool is_unexplained =
        session.namespaces().empty() && !IsAmong(session.identities(), known);
    if ((is_unexplained || users.contains(id)) && !IsAmong(session.identities(), admitted)) {
      clients->insert(absl::StrCat("session ", HexSessionId(id), " ", ClientText(session)));
    }
  }
  return absl::OkStatus();
}

std::string ShortList(const std::set<std::string>& items) {
  std::string text;
  size_t count = 0;
  for (const std::string& item : items) {
    if (count++ < kNamedClientsMax) absl::StrAppend(&text, "  ", base::Printable(item), "\n");
  }
  if (count > kNamedClientsMax)
    absl::StrAppend(&text, "  and ", count - kNamedClientsMax, " more\n");
  return text;
}

// Sorts the nodes outside `taken` into the `ancestors` of those, and the tops of the other
// subtrees.
absl::Status FindUnclaimed(Connection* connection, const std::set<std::string>& taken,
                           std::vector<std::string>* ancestors, std::set<std::string>* unclaimed) {
  *ancestors = {"/"};
  for (size_t next = 0; next < ancestors->size(); ++next) {
    v1::WalkRequest walk;
    walk.set_path((*ancestors)[next]);
    walk.set_max_depth(1);
    walk.set_without_data(true);
    PANDO_RETURN_IF_ERROR(Walk(connection, walk, [&](const v1::WalkEntry& node) {
      const std::string& path = node.path();
      if (path == walk.path() || path == "/zookeeper" || taken.contains(path))
        return absl::OkStatus();
      const auto below = taken.lower_bound(path + "/");
      if (below != taken.end() && model::IsWithin(*below, path)) {
        ancestors->push_back(path);
      } else {
        unclaimed->insert(path);
      }
      return absl::OkStatus();
    }));
  }
  return absl::OkStatus();
}

bool LetsEveryoneChange(const model::AclEntry& entry) {
  return entry.identity == acl::kAnyone && (entry.permissions & ~uint32_t{model::kRead}) != 0;
}

// Keeps the other entries of the ACL.
absl::Status LetEveryoneOnlyRead(Connection* connection, const std::string& path) {
  absl::StatusOr<model::Acl> acl = FetchAcl(connection, path);
  if (!acl.ok() || std::ranges::none_of(*acl, LetsEveryoneChange)) return acl.status();
  for (model::AclEntry& entry : *acl) {
    if (LetsEveryoneChange(entry)) entry.permissions &= model::kRead;
  }
  v1::SetAclRequest request;
  request.set_path(path);
  ToProto(*acl, request.mutable_acl());
  v1::SetAclResponse response;
  return connection->Call(CallKind::kRepeatableWrite, &v1::TreeService::Stub::SetAcl, request,
                          &response);
}

absl::Status CloseReservedNodes(Connection* connection) {
  // The first ZooKeeper client would otherwise create this node and its parent with open ACLs.
  PANDO_RETURN_IF_ERROR(CreateIfMissing(connection, "/zookeeper/quota"));
  std::vector<std::string> paths = {"/zookeeper"};
  v1::WalkRequest walk;
  walk.set_path("/zookeeper/quota");
  PANDO_RETURN_IF_ERROR(Walk(connection, walk, [&](const v1::WalkEntry& node) {
    paths.push_back(node.path());
    return absl::OkStatus();
  }));
  for (const std::string& path : paths)
    PANDO_RETURN_IF_ERROR(LetEveryoneOnlyRead(connection, path));
  return absl::OkStatus();
}

}  // namespace

absl::Status ConfirmShuttingOut(Site* site, const std::set<std::string>& paths,
                                const Consent& consent) {
  for (const std::string& path : paths) {
    if (site->running->namespaces.contains(path)) continue;
    const absl::StatusOr<bool> exists = NodeExists(&site->running->connection, path);
    if (!exists.ok()) return exists.status();
    std::set<std::string> clients;
    if (*exists) PANDO_RETURN_IF_ERROR(FindOutsiders(site, path, &clients));
    if (clients.empty()) continue;
    PANDO_RETURN_IF_ERROR(consent(
        absl::StrCat("These clients may be using ", base::Quoted(path),
                     ", and will be shut out until they have its application's credentials:\n",
                     ShortList(clients))));
  }
  return absl::OkStatus();
}

absl::Status OpenNamespaceTo(Site* site, const std::string& path, const std::string& name) {
  using Namespaces = v1::NamespaceService::Stub;
  Connection& connection = site->running->connection;
  const auto space = site->running->namespaces.find(path);
  if (space == site->running->namespaces.end()) {
    v1::CreateNamespaceRequest create;
    create.set_path(path);
    create.set_members_own_top_node(name.empty() ||
                                    !site->folder.record.applications.at(name).has_root);
    for (const v1::NamespaceMember& member : MembersOfApplications(site->folder, "", path))
      *create.add_members() = member;
    v1::CreateNamespaceResponse created;
    const absl::Status status =
        connection.Call(CallKind::kRepeatableWrite, &Namespaces::CreateNamespace, create, &created);
    if (!status.ok() && connection.refusal().reason != "NODE_EXISTS") return status;
  }
  if (name.empty()) return absl::OkStatus();
  const v1::Namespace before =
      space == site->running->namespaces.end() ? v1::Namespace() : space->second;
  // A member keeps its role. A new password gets that of the certificate, which is listed first.
  v1::NamespaceRole role = v1::NAMESPACE_ROLE_WRITE;
  for (v1::NamespaceMember member : MembersOfApplications(site->folder, name, path)) {
    for (const v1::NamespaceMember& present : before.members()) {
      if (present.identity().id() == member.identity().id()) role = present.role();
    }
    member.set_role(role);
    PANDO_RETURN_IF_ERROR(subtree::GrantRole(&connection, path, member));
  }
  return absl::OkStatus();
}

absl::Status OpenInheritedNodes(Site* site, const std::string& path) {
  Connection& connection = site->running->connection;
  const model::Acl read_only = {{model::kRead, acl::kAnyone}};
  const absl::StatusOr<model::Acl> above = FetchAcl(&connection, model::ParentPath(path));
  if (!above.ok() && connection.refusal().reason != "NO_NODE") return above.status();
  if (!above.ok() || *above != read_only) return absl::OkStatus();
  std::set<std::string> inherited;
  v1::WalkRequest walk;
  walk.set_path(path);
  walk.set_without_data(true);
  walk.set_with_acl(true);
  const absl::Status walked = Walk(&connection, walk, [&](const v1::WalkEntry& node) {
    if (node.stat().acl_version() == 0 && ToModel(node.acl()) == read_only &&
        (node.path() == path || inherited.contains(std::string(model::ParentPath(node.path()))))) {
      inherited.insert(node.path());
    }
    return absl::OkStatus();
  });
  if (!walked.ok() && connection.refusal().reason != "NO_NODE") return walked;
  // The top node is the last, so that a repeated command finds what an interrupted one has left.
  for (const std::string& node : inherited | std::views::reverse) {
    v1::SetAclRequest request;
    request.set_path(node);
    ToProto(model::OpenAcl(), request.mutable_acl());
    v1::SetAclResponse response;
    const absl::Status set = connection.Call(CallKind::kRepeatableWrite,
                                             &v1::TreeService::Stub::SetAcl, request, &response);
    if (!set.ok() && connection.refusal().reason != "NO_NODE") return set;
  }
  if (!inherited.empty()) {
    Note(absl::StrCat("the nodes of ", base::Quoted(path),
                      " that had inherited a read-only ACL are now open to its members"));
  }
  return absl::OkStatus();
}

absl::Status ReplaceDigestInAcls(Site* site, const std::string& name, const std::string& old) {
  Connection& connection = site->running->connection;
  const Application& application = site->folder.record.applications.at(name);
  std::vector<v1::SetAclRequest> requests;
  const auto collect = [&](const v1::WalkEntry& node) {
    v1::SetAclRequest request;
    *request.mutable_acl() = node.acl();
    for (v1::AclEntry& entry : *request.mutable_acl()) {
      if (entry.identity().id() != old) continue;
      entry.mutable_identity()->set_id(application.digest);
      request.set_path(node.path());
    }
    if (!request.path().empty()) requests.push_back(std::move(request));
    return absl::OkStatus();
  };
  const auto unless_missing = [&](const absl::Status& status) {
    return connection.refusal().reason == "NO_NODE" ? absl::OkStatus() : status;
  };
  v1::WalkRequest walk;
  walk.set_without_data(true);
  walk.set_with_acl(true);
  for (const std::string& path : application.paths) {
    walk.set_path(path);
    PANDO_RETURN_IF_ERROR(unless_missing(Walk(&connection, walk, collect)));
  }
  for (const v1::SetAclRequest& request : requests) {
    v1::SetAclResponse response;
    PANDO_RETURN_IF_ERROR(unless_missing(connection.Call(
        CallKind::kRepeatableWrite, &v1::TreeService::Stub::SetAcl, request, &response)));
  }
  return absl::OkStatus();
}

absl::Status CloseTree(Site* site, const Consent& consent) {
  Connection* const connection = &site->running->connection;
  const auto& applications = site->folder.record.applications;
  std::set<std::string> taken;
  for (const auto& [name, application] : applications)
    taken.insert(application.paths.begin(), application.paths.end());
  for (const auto& [path, space] : site->running->namespaces) taken.insert(path);
  std::vector<std::string> ancestors;
  std::set<std::string> unclaimed;
  PANDO_RETURN_IF_ERROR(FindUnclaimed(connection, taken, &ancestors, &unclaimed));
  if (!unclaimed.empty()) {
    PANDO_RETURN_IF_ERROR(
        consent("Only the administrator will get into these subtrees, until `pando add-app NAME "
                "--path PATH` gives them to an application:\n" +
                ShortList(unclaimed)));
  }
  PANDO_RETURN_IF_ERROR(ConfirmShuttingOut(site, taken, consent));

  for (const auto& [name, application] : applications) {
    for (const std::string& path : application.paths) {
      if (!site->running->namespaces.contains(path))
        PANDO_RETURN_IF_ERROR(OpenNamespaceTo(site, path, name));
    }
  }
  for (const std::string& path : unclaimed) PANDO_RETURN_IF_ERROR(OpenNamespaceTo(site, path, ""));
  PANDO_RETURN_IF_ERROR(CloseReservedNodes(connection));
  for (const std::string& path : ancestors)
    PANDO_RETURN_IF_ERROR(LetEveryoneOnlyRead(connection, path));
  return absl::OkStatus();
}

absl::StatusOr<bool> IsBeingAdopted(Site* site) {
  if (site->running == nullptr || !absl::StrContains(site->folder.trust.steps, kAdoptionBegins))
    return false;
  const absl::StatusOr<model::Acl> root = FetchAcl(&site->running->connection, "/");
  if (!root.ok()) return root.status();
  return std::ranges::any_of(*root, LetsEveryoneChange);
}

}  // namespace pando::cli::setup
