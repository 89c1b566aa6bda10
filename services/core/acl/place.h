// The ACL of a place in the queue of a lock or an election (docs/locks.md).
#ifndef PANDO_ACL_PLACE_H_
#define PANDO_ACL_PLACE_H_

#include <vector>

#include "model/acl.h"

namespace pando::acl {

// Returns the ACL for the place of a caller with `identities` in a queue whose node has the ACL
// `queue`. Besides the caller, only those who may read the queue's node may read the place. Empty
// means that the place inherits the ACL of the queue.
model::Acl AclOfPlace(const model::Acl& queue, const std::vector<model::Identity>& identities);

}  // namespace pando::acl

#endif  // PANDO_ACL_PLACE_H_
