#include "cli/subtree/namespaces.h"

#include <utility>

#include "base/status.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/reads.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli::subtree {
namespace {

using NamespaceRpcs = v1::NamespaceService::Stub;
static_assert(static_cast<int>(model::NamespaceRole::kAdmin) == v1::NAMESPACE_ROLE_ADMIN);

SourceNamespace NamespaceOf(const v1::Namespace& listed) {
  const v1::NamespaceLimits& limits = listed.limits();
  SourceNamespace found;
  found.space.path = listed.path();
  found.space.members_own_top_node = listed.members_own_top_node();
  found.space.limits = {limits.max_nodes(),         limits.max_bytes(),
                        limits.max_sessions(),      limits.max_watches(),
                        limits.writes_per_second(), limits.write_bytes_per_second()};
  for (const v1::NamespaceMember& member : listed.members()) {
    found.space.members.push_back(
        {ToModel(member.identity()), static_cast<model::NamespaceRole>(member.role())});
  }
  found.members_known = listed.role() == v1::NAMESPACE_ROLE_ADMIN || !listed.members().empty();
  return found;
}

}  // namespace

absl::StatusOr<std::vector<SourceNamespace>> ReadNamespaces(Connection* connection,
                                                            const std::string& whole_top,
                                                            bool with_foreign) {
  const auto all = FetchAllNamespaces(connection);
  if (!all.ok()) return all.status();
  std::vector<SourceNamespace> found;
  for (const v1::Namespace& space : *all) {
    if ((with_foreign || space.role() != v1::NAMESPACE_ROLE_UNSPECIFIED) &&
        Overlap(space.path(), whole_top)) {
      found.push_back(NamespaceOf(space));
    }
  }
  return found;
}

absl::StatusOr<Origin> ReadOrigin(Connection* connection, const std::string& top) {
  Origin origin;
  origin.root = connection->options().root;
  auto namespaces = ReadNamespaces(connection, origin.WholePath(top), /*with_foreign=*/false);
  if (!namespaces.ok()) return namespaces.status();
  origin.namespaces = *std::move(namespaces);
  origin.cluster = ClusterIdText(connection->cluster());
  return origin;
}

absl::Status CreateNamespace(Connection* connection, const model::Namespace& space) {
  v1::CreateNamespaceRequest create;
  create.set_path(space.path);
  create.set_members_own_top_node(space.members_own_top_node);
  v1::NamespaceLimits& limits = *create.mutable_limits();
  limits.set_max_nodes(space.limits.nodes_max);
  limits.set_max_bytes(space.limits.bytes_max);
  limits.set_max_sessions(space.limits.sessions_max);
  limits.set_max_watches(space.limits.watches_max);
  limits.set_writes_per_second(space.limits.writes_per_second);
  limits.set_write_bytes_per_second(space.limits.write_bytes_per_second);
  PANDO_RETURN_IF_ERROR(
      connection->Call(CallKind::kWrite, &NamespaceRpcs::CreateNamespace, create).status());
  for (const auto& [identity, role] : space.members) {
    v1::NamespaceMember member;
    member.mutable_identity()->set_scheme(identity.scheme);
    member.mutable_identity()->set_id(identity.id);
    member.set_role(static_cast<v1::NamespaceRole>(role));
    PANDO_RETURN_IF_ERROR(GrantRole(connection, space.path, member));
  }
  return absl::OkStatus();
}

absl::Status GrantRole(Connection* connection, const std::string& path,
                       const v1::NamespaceMember& member) {
  v1::GrantRequest grant;
  grant.set_path(path);
  *grant.mutable_member() = member;
  return connection->Call(CallKind::kRepeatableWrite, &NamespaceRpcs::Grant, grant).status();
}

}  // namespace pando::cli::subtree
