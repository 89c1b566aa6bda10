// Who may administer the ensemble, as flags say it.
#ifndef PANDO_CONFIG_ADMINISTRATORS_H_
#define PANDO_CONFIG_ADMINISTRATORS_H_

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "model/acl.h"

namespace pando::server {

// "SCHEME:ID;SCHEME:ID…" (semicolons: a certificate's subject has commas): an ACL that grants ADMIN
// to each of them.
absl::Status SetAdministrators(std::string_view text, model::Acl* to);

// "USER:HASH", as an ACL would name the digest.
absl::Status SetSuperDigest(std::string_view text, std::string* to);

// Whether `subject` is written as the server writes the subjects of certificates: "CN=a,O=b", and
// not "CN=a, O=b", "CN = a" or "/O=b/CN=a".
bool IsSubjectAsShown(std::string_view subject);

}  // namespace pando::server

#endif  // PANDO_CONFIG_ADMINISTRATORS_H_
