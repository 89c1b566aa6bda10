// The route that tells what the caller may do to a node, so that the page offers nothing else.
#include <algorithm>
#include <string>
#include <vector>

#include "acl/permission.h"
#include "cli/console/exchange.h"
#include "cli/output/acl_text.h"
#include "cli/subtree/origin.h"
#include "cli/subtree/reads.h"
#include "model/path.h"
#include "model/zookeeper.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli::console {
namespace {

// The servers accept any password of the scheme digest. It is the right one if an ACL that the
// caller has read has its hash, or could not have been read without it.
bool ConfirmsPassword(const model::Acl& acl, std::vector<model::Identity> identities) {
  const auto is_named = [&](const model::AclEntry& entry) {
    return entry.identity.scheme == "digest" &&
           std::find(identities.begin(), identities.end(), entry.identity) != identities.end();
  };
  if (std::any_of(acl.begin(), acl.end(), is_named)) return true;
  std::erase_if(identities, [](const model::Identity& one) { return one.scheme == "digest"; });
  return !acl::Allows(acl, model::kRead, identities) &&
         !acl::Allows(acl, model::kAdmin, identities);
}

absl::Status ReadAccess(Connection* connection, const Exchange& exchange, Json* json) {
  const std::string path =
      subtree::Origin{.root = connection->options().root}.WholePath(exchange.path);
  const absl::StatusOr<model::Acl> read = FetchAcl(connection, exchange.path);
  if (!read.ok()) return read.status();
  const auto caller = FetchCaller(connection);
  if (!caller.ok()) return caller.status();
  const auto spaces = FetchAllNamespaces(connection);
  if (!spaces.ok()) return spaces.status();
  const model::Acl& acl = *read;
  const std::vector<model::Identity>& identities = caller->identities;
  const v1::Namespace* space = nullptr;
  for (const v1::Namespace& one : *spaces) {
    if (model::IsWithin(path, one.path())) space = &one;
  }

  // Where a hash or the parent's ACL is hidden, only the attempt can tell.
  const std::vector<model::Identity> perhaps = WithRedactedDigests(identities);
  const bool writes =
      !exchange.shared.read_only && (!space || space->role() >= v1::NAMESPACE_ROLE_WRITE);
  const bool is_top = space && space->path() == path;
  const bool is_fixed = exchange.path == "/" || (is_top && !space->members_own_top_node()) ||
                        path == model::kZooKeeperPath || path == model::kQuotaPath ||
                        path == model::kConfigPath;
  bool may_delete = writes && !is_fixed;
  if (may_delete && !is_top) {
    const absl::StatusOr<model::Acl> of_parent =
        FetchAcl(connection, model::ParentPath(exchange.path));
    may_delete = !of_parent.ok() || acl::Allows(*of_parent, model::kDelete, perhaps);
  }
  *json = {{"may_set", writes && acl::Allows(acl, model::kWrite, perhaps)},
           {"may_create", writes && acl::Allows(acl, model::kCreate, perhaps)},
           {"may_delete", may_delete},
           {"may_set_acl", writes && acl::Allows(acl, model::kAdmin, identities)},
           {"confirms_password", ConfirmsPassword(acl, identities)}};
  if (space) (*json)["namespace"] = ToJson(*space);
  return absl::OkStatus();
}

}  // namespace

Response GetAccess(const Exchange& exchange) {
  Json json;
  const Failure failure = exchange.shared.backend.Use(
      CallKind::kRead, exchange.caller,
      [&](Connection* connection) { return ReadAccess(connection, exchange, &json); });
  return failure ? ErrorResponse(*failure) : JsonResponse(json);
}

}  // namespace pando::cli::console
