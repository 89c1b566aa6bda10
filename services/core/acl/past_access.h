// The past of a node shows nothing that the tree would not. A change carries the ACL of its time,
// and its reader needs the node's later ACL as well.
#ifndef PANDO_ACL_PAST_ACCESS_H_
#define PANDO_ACL_PAST_ACCESS_H_

#include <string_view>
#include <vector>

#include "acl/permission.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/last_acls.h"

namespace pando::acl {

// Returns true if `identities` may still read the node that `path` had at `revision`: by its last
// ACL if it is deleted, and by `present`, the ACL of the node that the path has now, or null. That
// counts even if it is a new node, because people also protect a value by creating its node again.
inline bool MayStillRead(const model::Acl* present, const model::LastAcls& last_acls,
                         std::string_view path, model::Revision revision,
                         const std::vector<model::Identity>& identities) {
  const auto allows = [&identities](const model::Acl* acl) {
    return acl == nullptr || Allows(*acl, model::kRead, identities);
  };
  return allows(present) && allows(last_acls.Find(path, revision));
}

}  // namespace pando::acl

#endif  // PANDO_ACL_PAST_ACCESS_H_
