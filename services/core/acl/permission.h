// Permission checks by ZooKeeper's rules. An entry grants its permissions to one identity. Whatever
// any entry grants is allowed: nothing is denied, and the ACLs above a node do not count. The
// identity `super` may do everything.
#ifndef PANDO_ACL_PERMISSION_H_
#define PANDO_ACL_PERMISSION_H_

#include <cstdint>
#include <vector>

#include "model/acl.h"

namespace pando::acl {

// The identity of a client that has sent the superuser's credential. Only the server that checks
// the credential assigns it.
inline constexpr char kSuperScheme[] = "super";
inline const model::Identity kSuper = {kSuperScheme, ""};
bool IsSuper(const std::vector<model::Identity>& identities);

// Returns true if `acl` grants any of `permissions` to one of `identities` or to world:anyone.
bool Allows(const model::Acl& acl, uint32_t permissions,
            const std::vector<model::Identity>& identities);

// A caller's identities, sorted once for the evaluation of many ACLs.
class Grantee {
 public:
  // `identities` must outlive this object.
  explicit Grantee(const std::vector<model::Identity>& identities);

  // Returns all permissions that `acl` gives to the caller.
  uint32_t GrantedBy(const model::Acl& acl) const;

 private:
  bool is_super_;
  std::vector<const model::Identity*> names_;
  std::vector<const model::Identity*> patterns_;  // These match entries other than themselves.
};

// Returns all permissions that `acl` grants to `identities` or to world:anyone.
inline uint32_t Granted(const model::Acl& acl, const std::vector<model::Identity>& identities) {
  return Grantee(identities).GrantedBy(acl);
}

// Returns the ACL as a client may see it: without ADMIN, the hashes of digests are masked.
model::Acl RedactAcl(const std::vector<model::Identity>& identities, model::Acl acl);

}  // namespace pando::acl

#endif  // PANDO_ACL_PERMISSION_H_
