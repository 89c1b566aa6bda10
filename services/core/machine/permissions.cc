#include "machine/permissions.h"

#include <string>
#include <utility>

#include "acl/membership.h"
#include "acl/permission.h"

namespace pando::machine {

bool Permissions::IsMember(const model::Namespace* space) const {
  if (space == nullptr || space == entered_) return true;
  if (acl::RoleIn(*space, identities_) == model::NamespaceRole::kNone) return false;
  entered_ = space;
  return true;
}

bool Permissions::Allow(uint32_t permissions, const tree::Node& node) const {
  const codec::AclId id = node.acl();
  if (id == 0) return true;
  if (std::exchange(first_, false)) return acl::Allows(*state_.AclOf(id), permissions, identities_);
  if (!grantee_) grantee_.emplace(identities_);
  const auto [granted, added] = granted_.try_emplace(id);
  if (added) granted->second = grantee_->GrantedBy(*state_.AclOf(id));
  return (granted->second & permissions) != 0;
}

model::Error Permissions::Check(const acl::Need& need, std::string_view path,
                                const tree::Node& node) const {
  if (Allow(need.permissions, node)) return {};
  return model::ErrorOf(model::Cause::kDeniedByAcl, std::string(path));
}

}  // namespace pando::machine
