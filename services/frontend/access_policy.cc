#include "frontend/access_policy.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "acl/scheme.h"

namespace pando::frontend {

bool AccessPolicy::IsAdministrator(const Identities& identities) const {
  return acl::Allows(administrators, model::kAdmin, identities);
}

bool AccessPolicy::IsExempt(const Identities& identities) const {
  return acl::IsSuper(identities) || (IsAdministrator(identities) && !IsAdministrator({}));
}

bool AccessPolicy::IsSuperCertificate(const model::Identity& identity) const {
  if (super_subject.empty() || identity.scheme != acl::kX509Scheme) return false;
  const size_t star = super_subject.find('*');
  if (star == std::string::npos) return identity.id == super_subject;
  absl::string_view name = identity.id;
  return absl::ConsumePrefix(&name, super_subject.substr(0, star)) &&
         absl::ConsumeSuffix(&name, super_subject.substr(star + 1)) && !name.empty() &&
         std::ranges::all_of(name, [](char letter) {
           return absl::ascii_isalnum(static_cast<unsigned char>(letter)) ||
                  std::string_view(".-_").contains(letter);
         });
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
