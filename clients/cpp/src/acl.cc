#include "pando/client/acl.h"

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "errors.h"
#include "text.h"

namespace pando::client {

absl::StatusOr<Acl> ParseAcl(const std::vector<std::string>& entries) {
  // In the order of their bits in v1::Permission.
  constexpr std::string_view kLetters = "rwcda";
  Acl acl;
  for (const std::string& text : entries) {
    const auto wrong = [&text](const char* why) {
      return MakeError(Reason::kInvalidAcl, absl::StatusCode::kInvalidArgument,
                       absl::StrCat("'", text, "' is not an ACL entry: ", why));
    };
    const size_t first = text.find(':');
    const size_t last = text.rfind(':');
    if (first == last) return wrong("expected SCHEME:ID:PERMISSIONS, like world:anyone:r");
    if (!IsUtf8(text)) return wrong("it is not UTF-8");
    uint32_t permissions = 0;
    for (const char letter : text.substr(last + 1)) {
      const size_t bit = kLetters.find(letter);
      if (bit == std::string_view::npos) return wrong("permissions are letters of cdrwa");
      permissions |= 1U << bit;
    }
    if (permissions == 0) return wrong("it gives no permission; end it with letters of cdrwa");
    v1::AclEntry* const entry = acl.Add();
    entry->set_permissions(permissions);
    entry->mutable_identity()->set_scheme(text.substr(0, first));
    entry->mutable_identity()->set_id(text.substr(first + 1, last - first - 1));
  }
  return acl;
}

}  // namespace pando::client
