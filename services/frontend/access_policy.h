// AccessPolicy says what the identities of a client mean to this server, on every port.
#ifndef PANDO_FRONTEND_ACCESS_POLICY_H_
#define PANDO_FRONTEND_ACCESS_POLICY_H_

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "acl/digest.h"
#include "acl/permission.h"
#include "frontend/withdrawn_passwords.h"

namespace pando::frontend {

using Identities = std::vector<model::Identity>;

struct AccessPolicy {
  // Returns true if the client may use the administrative methods.
  bool IsAdministrator(const Identities& identities) const;
  // Returns true if the limits on connections and sessions do not apply to the client. That holds
  // for an administrator, unless everyone is one.
  bool IsExempt(const Identities& identities) const;
  // Returns true if `identity` is that of a certificate which matches `super_subject`.
  bool IsSuperCertificate(const model::Identity& identity) const;
  bool Requires(std::string_view scheme) const;
  // Returns true if no scheme is required, or if one of the identities has a required scheme.
  bool HasRequiredScheme(const Identities& identities) const;

  // The superuser's digest has the form "user:hash". It is empty if there is no superuser.
  std::string super_digest = {};
  // A client whose certificate has this subject is the superuser too. It may have one *, which
  // stands for a name of letters, digits, '.', '-' and '_'.
  std::string super_subject = {};
  acl::DigestAlgorithm digest_algorithm = acl::DigestAlgorithm::kSha1;
  // The identities that have the permission ADMIN in this list are administrators.
  model::Acl administrators = {};
  std::vector<std::string> required_schemes = {};
  // If this is true, every client may read the status and the members of the ensemble, even
  // without a required scheme. ZooKeeper's four-letter words tell everyone as much.
  bool public_status = false;
  // All copies of a policy share this.
  std::shared_ptr<WithdrawnPasswords> withdrawn = std::make_shared<WithdrawnPasswords>();
};

// Under this policy nobody has to authenticate, and nobody is an administrator.
inline const AccessPolicy kNoAccessPolicy;

}  // namespace pando::frontend

#endif  // PANDO_FRONTEND_ACCESS_POLICY_H_
