#include "acl/permission.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "acl/scheme.h"

namespace pando::acl {
namespace {

// ZooKeeper lets the SASL user "super" match every entry of its scheme.
bool IsSaslSuper(const model::Identity& identity) {
  return identity.scheme == kSaslScheme && identity.id == "super";
}

bool Names(const model::Identity& entry, const model::Identity& identity) {
  if (entry.scheme != identity.scheme) return false;
  if (IsSaslSuper(identity)) return true;
  return entry.scheme == kIpScheme ? AddressIsWithin(identity.id, entry.id)
                                   : entry.id == identity.id;
}

// Up to this many identities, each is compared with each entry.
constexpr size_t kFewIdentities = 8;

// A call of OpenAcl() would cost as much as the rest of the usual check.
const model::Acl* const kOpenAclAddress = &model::OpenAcl();

constexpr auto kLess = [](const model::Identity* a, const model::Identity* b) { return *a < *b; };

}  // namespace

bool IsSuper(const std::vector<model::Identity>& identities) {
  return std::any_of(identities.begin(), identities.end(), [](const model::Identity& identity) {
    return identity.scheme == kSuperScheme;
  });
}

bool Allows(const model::Acl& acl, uint32_t permissions,
            const std::vector<model::Identity>& identities) {
  // Most nodes share this object, and an event is checked for each of its watchers.
  if (&acl == kOpenAclAddress && (permissions & acl.front().permissions) != 0) return true;
  if (identities.size() > kFewIdentities && acl.size() > kFewIdentities) {
    return (Granted(acl, identities) & permissions) != 0;
  }
  for (const model::AclEntry& entry : acl) {
    if ((entry.permissions & permissions) == 0) continue;
    if (entry.identity == kAnyone) return true;
    for (const model::Identity& identity : identities) {
      if (Names(entry.identity, identity)) return true;
    }
  }
  return IsSuper(identities);
}

Grantee::Grantee(const std::vector<model::Identity>& identities)
    : is_super_(IsSuper(identities)), names_{&kAnyone} {
  for (const model::Identity& identity : identities) {
    (identity.scheme == kIpScheme || IsSaslSuper(identity) ? patterns_ : names_)
        .push_back(&identity);
  }
  std::sort(names_.begin(), names_.end(), kLess);
}

uint32_t Grantee::GrantedBy(const model::Acl& acl) const {
  if (is_super_) return ~uint32_t{0};
  uint32_t granted = 0;
  for (const model::AclEntry& entry : acl) {
    const auto is_named = [&](const model::Identity* own) { return Names(entry.identity, *own); };
    if (std::binary_search(names_.begin(), names_.end(), &entry.identity, kLess) ||
        std::any_of(patterns_.begin(), patterns_.end(), is_named)) {
      granted |= entry.permissions;
    }
  }
  return granted;
}

model::Acl RedactAcl(const std::vector<model::Identity>& identities, model::Acl acl) {
  if (Allows(acl, model::kAdmin, identities)) return acl;
  for (model::AclEntry& entry : acl) {
    if (entry.identity.scheme != kDigestScheme) continue;
    std::string& id = entry.identity.id;
    id = absl::StrCat(id.substr(0, id.find(':')), ":x");
  }
  return acl;
}

}  // namespace pando::acl
