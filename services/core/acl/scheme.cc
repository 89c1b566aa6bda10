#include "acl/scheme.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/btree_set.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/utf8.h"
#include "model/limits.h"

namespace pando::acl {
namespace {

using model::Cause;
using model::Error;
using model::ErrorOf;

struct Address {
  std::array<uint8_t, 16> bytes{};
  unsigned bits = 0;  // 32 or 128
};

std::optional<Address> ParseAddress(std::string_view text) {
  const std::string terminated(text);
  Address address;
  if (inet_pton(AF_INET, terminated.c_str(), address.bytes.data()) == 1) {
    address.bits = 32;
  } else if (inet_pton(AF_INET6, terminated.c_str(), address.bytes.data()) == 1) {
    address.bits = 128;
  } else {
    return std::nullopt;
  }
  return address;
}

struct Range {
  Address address;
  unsigned bits = 0;  // number of leading bits that count
};

std::optional<Range> ParseRange(std::string_view text) {
  const size_t slash = text.find('/');
  const std::optional<Address> address = ParseAddress(text.substr(0, slash));
  if (!address) return std::nullopt;
  Range range{*address, address->bits};
  if (slash == std::string_view::npos) return range;
  const bool number = absl::SimpleAtoi(base::View(text.substr(slash + 1)), &range.bits);
  if (!number || range.bits > address->bits) return std::nullopt;
  return range;
}

// As in ZooKeeper, a name with an '@' must be a Kerberos principal of one or two components.
bool IsSaslName(std::string_view name) {
  const size_t at = name.find('@');
  if (at == std::string_view::npos) return true;
  return name.find_first_of("/@", at + 1) == std::string_view::npos &&
         std::count(name.begin(), name.end(), '/') <= 1;
}

bool IsSasl(const model::Identity& identity) { return identity.scheme == kSaslScheme; }

Error CheckIdentity(const model::Identity& identity, bool with_sasl) {
  const std::string& id = identity.id;
  if (identity.scheme == kAnyone.scheme) {
    return id == kAnyone.id ? Error() : ErrorOf(Cause::kInvalidWorldId);
  }
  if (identity.scheme == kDigestScheme) {
    const bool two_parts = std::count(id.begin(), id.end(), ':') == 1 && id.front() != ':';
    return two_parts ? Error() : ErrorOf(Cause::kInvalidDigestId);
  }
  if (identity.scheme == kIpScheme) {
    return IsAddressRange(id) ? Error() : ErrorOf(Cause::kInvalidIpId);
  }
  if (identity.scheme == kX509Scheme) {
    return id.empty() ? ErrorOf(Cause::kEmptyX509Id) : Error();
  }
  if (with_sasl && IsSasl(identity)) {
    if (IsSaslName(id)) return {};
    return {.reason = model::Reason::kInvalidAcl,
            .detail =
                "the ACL has a sasl entry whose id is neither a user nor a "
                "Kerberos principal, such as kafka/host@EXAMPLE.COM"};
  }
  return ErrorOf(Cause::kUnknownScheme, {}, identity.scheme);
}

// Returns the entries that do not repeat an earlier one: all of them, or one more than an ACL may
// have.
std::vector<const model::AclEntry*> DistinctEntries(const model::Acl& acl) {
  const auto less = [](const model::AclEntry* a, const model::AclEntry* b) { return *a < *b; };
  absl::btree_set<const model::AclEntry*, decltype(less)> seen(less);
  std::vector<const model::AclEntry*> distinct;
  for (const model::AclEntry& entry : acl) {
    if (acl.size() == 1 || seen.insert(&entry).second) distinct.push_back(&entry);
    if (distinct.size() > model::kAclEntriesMax) break;
  }
  return distinct;
}

}  // namespace

bool IsAuthenticated(const model::Identity& identity) {
  return identity.scheme == kDigestScheme || identity.scheme == kX509Scheme || IsSasl(identity);
}

Error Resolve(const model::Acl& asked, const std::vector<model::Identity>& identities,
              model::Acl* out) {
  return Resolve(asked, identities, std::numeric_limits<uint32_t>::max(), out);
}

Error Resolve(const model::Acl& asked, const std::vector<model::Identity>& identities,
              uint32_t machine_version, model::Acl* out) {
  const bool with_sasl = machine_version >= kSaslMachineVersion;
  out->clear();
  for (const model::AclEntry* distinct : DistinctEntries(asked)) {
    if (out->size() > model::kAclEntriesMax) break;
    const model::AclEntry& entry = *distinct;
    if (entry.identity.scheme != kAuthScheme) {
      if (Error error = CheckIdentity(entry.identity, with_sasl); !error.ok()) return error;
      out->push_back(entry);
      continue;
    }
    bool any = false;
    for (const model::Identity& identity : identities) {
      if (!IsAuthenticated(identity) || (!with_sasl && IsSasl(identity))) continue;
      out->push_back({entry.permissions, identity});
      any = true;
    }
    if (!any) return ErrorOf(Cause::kAuthWithoutCredentials);
  }
  if (out->empty()) return ErrorOf(Cause::kEmptyAcl);
  if (out->size() > model::kAclEntriesMax) {
    return ErrorOf(Cause::kTooManyAclEntries, {}, absl::StrCat(model::kAclEntriesMax));
  }
  for (const model::AclEntry& entry : *out) {
    // Only ZooKeeper clients can send anything else, and no gRPC client could read the ACL.
    if (!base::IsUtf8(entry.identity.id)) return ErrorOf(Cause::kIdNotUtf8);
  }
  if (BytesOf(*out) > model::kAclBytesMax) {
    return ErrorOf(Cause::kAclTooLarge, {}, absl::StrCat(model::kAclBytesMax));
  }
  return {};
}

void DropRepetitions(model::Acl* acl) {
  if (acl->size() <= 1) return;
  const std::vector<const model::AclEntry*> distinct = DistinctEntries(*acl);
  if (distinct.size() == acl->size()) return;
  model::Acl kept;
  kept.reserve(distinct.size());
  for (const model::AclEntry* entry : distinct) kept.push_back(*entry);
  *acl = std::move(kept);
}

size_t BytesOf(const model::Acl& acl) {
  size_t bytes = 0;
  for (const model::AclEntry& entry : acl) {
    bytes += entry.identity.scheme.size() + entry.identity.id.size();
  }
  return bytes;
}

std::optional<model::Identity> IdentityOfSubject(std::string subject) {
  if (subject.empty() || subject.size() > model::kIdentityBytesMax) return std::nullopt;
  return model::Identity{kX509Scheme, std::move(subject)};
}

bool IsAddressRange(std::string_view range) { return ParseRange(range).has_value(); }

bool AddressIsWithin(std::string_view address, std::string_view range) {
  const std::optional<Range> wanted = ParseRange(range);
  const std::optional<Address> actual = ParseAddress(address);
  if (!wanted || !actual || wanted->address.bits != actual->bits) return false;
  const size_t whole = wanted->bits / 8;
  if (std::memcmp(actual->bytes.data(), wanted->address.bytes.data(), whole) != 0) return false;
  const unsigned rest = wanted->bits % 8;
  return rest == 0 || (actual->bytes[whole] ^ wanted->address.bytes[whole]) >> (8 - rest) == 0;
}

}  // namespace pando::acl
