// The route that tells what the caller may do to a node, so that the page offers nothing else.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "acl/permission.h"
#include "cli/console/exchange.h"
#include "cli/output/acl_text.h"
#include "model/path.h"
#include "model/zookeeper.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli::console {
namespace {

Failure ReadAclOf(const Exchange& exchange, std::string_view path, model::Acl* acl) {
  v1::GetAclRequest request;
  request.set_path(path.data(), path.size());
  v1::GetAclResponse response;
  Failure failure = exchange.shared.backend.Read(exchange.caller, &v1::TreeService::Stub::GetAcl,
                                                 request, &response);
  *acl = ToModel(response.acl());
  return failure;
}

Failure ReadIdentities(const Exchange& exchange, std::vector<model::Identity>* identities) {
  v1::WhoAmIResponse response;
  Failure failure =
      exchange.shared.backend.Read(exchange.caller, &v1::TreeService::Stub::WhoAmI, {}, &response);
  for (const v1::Identity& one : response.identities()) {
    identities->push_back({one.scheme(), one.id()});
  }
  return failure;
}

// `path` is in the whole tree.
Failure FindNamespace(const Exchange& exchange, const std::string& path,
                      std::optional<v1::Namespace>* found) {
  v1::ListNamespacesRequest request;
  v1::ListNamespacesResponse page;
  do {
    const Failure failure = exchange.shared.backend.Read(
        exchange.caller, &v1::NamespaceService::Stub::ListNamespaces, request, &page);
    if (failure) {
      const bool is_too_old =
          failure->reason == "UNIMPLEMENTED" || failure->reason == "INVALID_ARGUMENT";
      return is_too_old ? Failure() : failure;
    }
    for (const v1::Namespace& space : page.namespaces()) {
      if (model::IsWithin(path, space.path())) *found = space;
      request.set_after(space.path());
    }
  } while (page.has_more() && request.after() < path);
  return std::nullopt;
}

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

}  // namespace

Response GetAccess(const Exchange& exchange) {
  const std::string& root = exchange.shared.backend.root();
  const std::string path = exchange.path == "/" && !root.empty() ? root : root + exchange.path;
  model::Acl acl;
  std::vector<model::Identity> identities;
  std::optional<v1::Namespace> space;
  Failure failure = ReadAclOf(exchange, exchange.path, &acl);
  if (!failure) failure = ReadIdentities(exchange, &identities);
  if (!failure) failure = FindNamespace(exchange, path, &space);
  if (failure) return ErrorResponse(*failure);

  // Where a hash or the parent's ACL is hidden, only the attempt can tell.
  const std::vector<model::Identity> perhaps = WithRedactedDigests(identities);
  const bool writes =
      !exchange.shared.read_only && (!space || space->role() >= v1::NAMESPACE_ROLE_WRITE);
  const bool is_fixed = exchange.path == "/" || (space && space->path() == path) ||
                        path == model::kZooKeeperPath || path == model::kQuotaPath ||
                        path == model::kConfigPath;
  bool may_delete = writes && !is_fixed;
  model::Acl of_parent;
  if (may_delete && !ReadAclOf(exchange, model::ParentPath(exchange.path), &of_parent)) {
    may_delete = acl::Allows(of_parent, model::kDelete, perhaps);
  }
  Json json = {{"may_set", writes && acl::Allows(acl, model::kWrite, perhaps)},
               {"may_create", writes && acl::Allows(acl, model::kCreate, perhaps)},
               {"may_delete", may_delete},
               {"may_set_acl", writes && acl::Allows(acl, model::kAdmin, identities)},
               {"confirms_password", ConfirmsPassword(acl, identities)}};
  if (space) json["namespace"] = ToJson(*space);
  return JsonResponse(json);
}

}  // namespace pando::cli::console
