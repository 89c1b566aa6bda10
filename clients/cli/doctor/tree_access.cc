#include "cli/doctor/tree_access.h"

#include <algorithm>

#include "acl/scheme.h"
#include "base/status.h"
#include "cli/subtree/namespaces.h"
#include "cli/subtree/reads.h"
#include "cli/subtree/sorted_tree.h"
#include "model/admin_records.h"
#include "model/namespace.h"
#include "model/path.h"

namespace pando::cli::doctor {
namespace {

constexpr size_t kNamedOpenSubtreesMax = 5;

bool MatchesEveryone(const model::Identity& identity) {
  return identity == acl::kAnyone ||
         (identity.scheme == acl::kIpScheme && identity.id.ends_with("/0"));
}

void AddMembersOf(const model::Namespace& space, TreeAccess* access) {
  bool is_open = false;
  for (const auto& [identity, role] : space.members) {
    is_open |= MatchesEveryone(identity) && role >= model::NamespaceRole::kWrite;
    access->has_password_members |=
        identity.scheme == acl::kDigestScheme || identity.scheme == acl::kSaslScheme;
  }
  if (is_open) access->open_namespaces.push_back(space.path);
}

// REQUIRES: each node comes before its descendants.
void AddOpenNode(const std::string& path, TreeAccess* access) {
  ++access->open_nodes;
  std::vector<std::string>& named = access->open_subtrees;
  const auto contains = [&path](const std::string& top) { return model::IsWithin(path, top); };
  if (named.size() < kNamedOpenSubtreesMax && std::ranges::none_of(named, contains)) {
    named.push_back(path);
  }
}

}  // namespace

bool LetsEveryoneWrite(const model::Acl& acl) {
  return std::ranges::any_of(acl, [](const model::AclEntry& entry) {
    return MatchesEveryone(entry.identity) && (entry.permissions & ~uint32_t{model::kRead}) != 0;
  });
}

absl::StatusOr<TreeAccess> ReadTreeAccess(Connection* connection) {
  TreeAccess access;
  const absl::StatusOr<model::Acl> root = FetchAcl(connection, "/");
  if (!root.ok()) return root.status();
  access.has_open_root = LetsEveryoneWrite(*root);
  if (access.has_open_root) return access;

  const auto listed = subtree::ReadNamespaces(connection, "/", /*with_foreign=*/true);
  if (!listed.ok()) return listed.status();
  const absl::StatusOr<Caller> caller = FetchCaller(connection);
  if (!caller.ok()) return caller.status();
  model::Namespaces namespaces;
  for (const auto& [space, members_known] : *listed) {
    AddMembersOf(space, &access);
    access.is_partial |= !members_known && !caller->administrator;
    namespaces = namespaces.With(
        {.id = model::NamespaceId(namespaces.all().size() + 1), .path = space.path});
  }

  const auto has_only_its_acl = [&namespaces](const std::string& path) {
    return namespaces.Of(path) == nullptr && !model::IsAdminRecord(path);
  };
  subtree::ReadOptions options;
  options.with_acl = options.with_system = options.with_unreadable = true;
  options.consume = [&](const v1::WalkEntry& entry, const subtree::Node& node) {
    if (has_only_its_acl(entry.path()) && LetsEveryoneWrite(node.acl))
      AddOpenNode(entry.path(), &access);
    return absl::OkStatus();
  };
  subtree::SortedTree tree;
  PANDO_RETURN_IF_ERROR(subtree::ReadTree(connection, "/", options, &tree));
  if (tree.unreadable == 0) return access;
  PANDO_RETURN_IF_ERROR(subtree::ForEachNode(&tree, [&](const subtree::Node& node) {
    access.is_partial |= node.unreadable && has_only_its_acl(node.path);
    return absl::OkStatus();
  }));
  return access;
}

}  // namespace pando::cli::doctor
