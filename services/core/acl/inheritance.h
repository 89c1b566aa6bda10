// The ACL of a node that is created without one (docs/security.md).
#ifndef PANDO_ACL_INHERITANCE_H_
#define PANDO_ACL_INHERITANCE_H_

#include <vector>

#include "model/acl.h"

namespace pando::acl {

// Returns the ACL that a child inherits from a parent with the ACL `parent`, if a caller with
// `identities` creates it. The child grants nobody more than the parent does, except for its
// creator, who can always read and write it, and create and delete its children.
//
// A creator without credentials is known by its address. The result is within the limits of an
// ACL: the last entries of a full one make way for those of the creator.
model::Acl InheritedAcl(const model::Acl& parent, const std::vector<model::Identity>& identities);

}  // namespace pando::acl

#endif  // PANDO_ACL_INHERITANCE_H_
