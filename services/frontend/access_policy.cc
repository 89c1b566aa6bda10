#include "frontend/access_policy.h"

#include <algorithm>
#include <string_view>

namespace pando::frontend {

bool AccessPolicy::IsAdministrator(const Identities& identities) const {
  return acl::Allows(administrators, model::kAdmin, identities);
}

bool AccessPolicy::IsExempt(const Identities& identities) const {
  return acl::IsSuper(identities) || (IsAdministrator(identities) && !IsAdministrator({}));
}

bool AccessPolicy::Requires(std::string_view scheme) const {
  return std::find(required_schemes.begin(), required_schemes.end(), scheme) !=
         required_schemes.end();
}

bool AccessPolicy::HasRequiredScheme(const Identities& identities) const {
  return required_schemes.empty() ||
         std::any_of(identities.begin(), identities.end(),
                     [this](const model::Identity& one) { return Requires(one.scheme); });
}

}  // namespace pando::frontend
