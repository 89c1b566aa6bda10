#include "config/administrators.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "acl/digest.h"
#include "acl/scheme.h"
#include "base/status.h"
#include "base/text.h"

namespace pando::server {
namespace {

// A typing error there would lock everybody out, and only show when it matters.
absl::Status CheckDigest(const std::string& id) {
  if (acl::IsDigest(id)) return absl::OkStatus();
  // What stands in place of the hash is often the password.
  const size_t colon = id.find(':');
  return absl::InvalidArgumentError(
      absl::StrCat(base::Quoted(colon == id.npos ? "…" : id.substr(0, colon) + ":…"),
                   " is not USER:HASH, as 'pando acl digest USER' prints it"));
}

// A subject may contain commas, so nothing else would notice "x509:CN=a,x509:CN=b".
absl::Status CheckSingleIdentity(std::string_view identity) {
  const std::string packed = absl::StrReplaceAll(base::View(identity), {{"\\,", ""}, {" ", ""}});
  for (const char* next : {",x509:", ",digest:", ",ip:", ",sasl:"}) {
    if (!absl::StrContains(packed, next)) continue;
    return absl::InvalidArgumentError("has ',' between two identities: separate them with ';'");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status SetAdministrators(std::string_view text, model::Acl* to) {
  model::Acl asked;
  for (const std::string_view part : base::SplitList(text, ';')) {
    if (part.empty()) return absl::InvalidArgumentError("has an empty item between two ';'");
    PANDO_RETURN_IF_ERROR(CheckSingleIdentity(part));
    const std::pair<std::string, std::string> words =
        absl::StrSplit(base::View(part), absl::MaxSplits(':', 1));
    asked.push_back({model::kAdmin, {words.first, words.second}});
    if (words.first == acl::kDigestScheme) PANDO_RETURN_IF_ERROR(CheckDigest(words.second));
  }
  if (const model::Error error = acl::Resolve(asked, {}, acl::kSaslMachineVersion, to);
      !error.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(base::Quoted(text), ": ", error.detail));
  }
  return absl::OkStatus();
}

absl::Status SetSuperDigest(std::string_view text, std::string* to) {
  *to = text;
  return CheckDigest(*to);
}

bool IsSubjectAsShown(std::string_view subject) {
  const std::string unescaped =
      absl::StrReplaceAll(base::View(subject), {{"\\\\", "_"}, {"\\,", "_"}});
  for (const absl::string_view part : absl::StrSplit(unescaped, ',')) {
    const size_t equals = part.find('=');
    if (equals == part.npos || part.find_first_of(" /") < equals) return false;
  }
  return true;
}

}  // namespace pando::server
