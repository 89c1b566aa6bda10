// A node's history must not reveal data that the tree itself would hide from the client. So a
// client may read a past change only if two ACLs allow it: the one that the node had at the time of
// the change, and the one that the node has today, or had when it was deleted. Nobody can tighten
// the ACL of a deleted node, so the nodes above it protect its history too.
#ifndef PANDO_ACL_PAST_ACCESS_H_
#define PANDO_ACL_PAST_ACCESS_H_

#include <cstdint>
#include <string_view>
#include <vector>

#include "acl/permission.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/last_acls.h"
#include "model/path.h"

namespace pando::acl {

// Returns true if `identities` may still read the node that was at `path` at `revision`.
// `present_acl` returns the ACL of the node that is at a path today, or null if there is none.
//
// If the node was deleted, its last ACL must allow the read. So must the ACL of a new node at its
// path, because people also protect a value by deleting its node and creating it again. If there is
// no such node, the same holds for the parent, and so on up to the nearest node that exists. In
// these ancestors DELETE counts like READ, so that whoever can delete a node can undo that.
template <class PresentAcl>
bool MayStillRead(const PresentAcl& present_acl, const model::LastAcls& last_acls,
                  std::string_view path, model::Revision revision,
                  const std::vector<model::Identity>& identities) {
  uint32_t permissions = model::kRead;
  const auto allows = [&](const model::Acl* acl) {
    return acl == nullptr || Allows(*acl, permissions, identities);
  };
  for (; allows(last_acls.Find(path, revision)); path = model::ParentPath(path)) {
    const model::Acl* const present = present_acl(path);
    if (present != nullptr || path == "/") return allows(present);
    permissions |= model::kDelete;
  }
  return false;
}

}  // namespace pando::acl

#endif  // PANDO_ACL_PAST_ACCESS_H_
