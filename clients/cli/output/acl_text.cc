#include "cli/output/acl_text.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "acl/digest.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "pando/client/acl.h"

namespace pando::cli {
namespace {

constexpr std::pair<char, uint32_t> kLetters[] = {{'c', model::kCreate},
                                                  {'d', model::kDelete},
                                                  {'r', model::kRead},
                                                  {'w', model::kWrite},
                                                  {'a', model::kAdmin}};

}  // namespace

absl::StatusOr<model::AclEntry> ParseAclEntry(std::string_view text) {
  const absl::StatusOr<AclEntries> parsed = client::ParseAcl({std::string(text)});
  if (!parsed.ok()) return absl::InvalidArgumentError(parsed.status().message());
  const model::AclEntry entry = ToModel(*parsed).front();
  if (entry.identity.scheme == acl::kDigestScheme && !acl::IsDigest(entry.identity.id)) {
    return absl::InvalidArgumentError(
        "not an ACL entry: digest needs USER:HASH, where `pando acl digest USER` prints the hash "
        "of a "
        "password in base64");
  }
  return entry;
}

absl::StatusOr<model::Acl> ParseAclEntries(const std::vector<std::string>& entries) {
  model::Acl acl;
  for (const std::string& text : entries) {
    absl::StatusOr<model::AclEntry> entry = ParseAclEntry(text);
    if (!entry.ok()) return entry.status();
    acl.push_back(*std::move(entry));
  }
  return acl;
}

std::string AclEntryText(const model::AclEntry& entry) {
  std::string text = absl::StrCat(entry.identity.scheme, ":", entry.identity.id, ":");
  for (const auto& [letter, permission] : kLetters) {
    if ((entry.permissions & permission) != 0) text += letter;
  }
  return text;
}

std::string AclText(const model::Acl& acl) {
  return absl::StrJoin(acl, " ", [](std::string* out, const model::AclEntry& entry) {
    out->append(AclEntryText(entry));
  });
}

std::vector<model::Identity> WithRedactedDigests(std::vector<model::Identity> identities) {
  model::Acl own;
  for (const model::Identity& identity : identities) own.push_back({model::kRead, identity});
  for (const model::AclEntry& entry : acl::RedactAcl({}, own)) identities.push_back(entry.identity);
  return identities;
}

model::Identity ToModel(const v1::Identity& identity) { return {identity.scheme(), identity.id()}; }

model::Acl ToModel(const AclEntries& entries) {
  model::Acl acl;
  for (const v1::AclEntry& entry : entries) {
    acl.push_back({entry.permissions(), ToModel(entry.identity())});
  }
  return acl;
}

void ToProto(const model::Acl& acl, AclEntries* out) {
  out->Clear();
  for (const model::AclEntry& entry : acl) {
    v1::AclEntry* row = out->Add();
    row->set_permissions(entry.permissions);
    row->mutable_identity()->set_scheme(entry.identity.scheme);
    row->mutable_identity()->set_id(entry.identity.id);
  }
}

}  // namespace pando::cli
