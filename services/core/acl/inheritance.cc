#include "acl/inheritance.h"

#include <algorithm>

#include "acl/permission.h"
#include "acl/scheme.h"
#include "model/limits.h"

namespace pando::acl {

model::Acl InheritedAcl(const model::Acl& parent, const std::vector<model::Identity>& identities) {
  constexpr uint32_t kToUse = model::kAllPermissions & ~uint32_t{model::kAdmin};
  if ((Granted(parent, identities) & kToUse) == kToUse) return parent;
  // ADMIN would show the creator the hashes of the other users' passwords.
  const bool has_other_digests = std::ranges::any_of(parent, [&](const model::AclEntry& entry) {
    return entry.identity.scheme == kDigestScheme &&
           !std::ranges::contains(identities, entry.identity);
  });
  const bool is_authenticated = std::ranges::any_of(identities, IsAuthenticated);
  model::Acl acl;
  size_t bytes = 0;
  const auto add = [&](const model::AclEntry& entry) {
    bytes += BytesOf({entry});
    if (acl.size() < model::kAclEntriesMax && bytes <= model::kAclBytesMax) acl.push_back(entry);
  };
  for (const model::Identity& identity : identities) {
    if (is_authenticated ? IsAuthenticated(identity) : identity.scheme == kIpScheme)
      add({has_other_digests ? kToUse : uint32_t{model::kAllPermissions}, identity});
  }
  for (const model::AclEntry& entry : parent) add(entry);
  return acl;
}

}  // namespace pando::acl
