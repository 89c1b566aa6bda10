#include "acl/withdrawal.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "acl/digest.h"
#include "acl/scheme.h"

namespace pando::acl {
namespace {

// No certificate can begin after the end of the year 9999.
constexpr int64_t kIssuedUntilSMax = 253'402'300'799;

bool RefusesAllOf(const model::Withdrawal& wide, const model::Withdrawal& narrow) {
  const bool lasts = wide.issued_until_s == 0 ||
                     (narrow.issued_until_s != 0 && wide.issued_until_s >= narrow.issued_until_s);
  return lasts && std::ranges::all_of(wide.unless_subjects, [&](const std::string& subject) {
           return std::ranges::count(narrow.unless_subjects, subject) > 0;
         });
}

}  // namespace

absl::Status CheckWithdrawal(const model::Withdrawal& withdrawal) {
  const auto& [scheme, id] = withdrawal.identity;
  if (scheme == kDigestScheme) {
    if (IsDigest(id) && withdrawal.issued_until_s == 0) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "a withdrawn password must be USER:HASH, as `pando acl digest USER` prints it, and has no "
        "issued_until_s");
  }
  if (scheme != kX509Scheme) {
    return absl::InvalidArgumentError(
        "only identities of the schemes x509 and digest can be withdrawn");
  }
  if (id.find('=') == id.npos || !withdrawal.unless_subjects.empty()) {
    return absl::InvalidArgumentError(
        "a withdrawn certificate must have a subject like CN=shop,O=Example, and has no "
        "unless_subjects");
  }
  if (withdrawal.issued_until_s >= 0 && withdrawal.issued_until_s <= kIssuedUntilSMax)
    return absl::OkStatus();
  return absl::InvalidArgumentError("issued_until_s must be 0, or a time in seconds since 1970");
}

bool Covers(const model::Withdrawals& all, const model::Withdrawal& withdrawal) {
  for (auto one = all.lower_bound({withdrawal.identity});
       one != all.end() && one->identity == withdrawal.identity; ++one) {
    if (RefusesAllOf(*one, withdrawal)) return true;
  }
  return false;
}

}  // namespace pando::acl
