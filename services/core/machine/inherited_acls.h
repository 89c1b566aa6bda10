// The ACLs that a new node and its missing parents inherit.
#ifndef PANDO_MACHINE_INHERITED_ACLS_H_
#define PANDO_MACHINE_INHERITED_ACLS_H_

#include <optional>
#include <string_view>
#include <vector>

#include "machine/state.h"
#include "model/acl.h"
#include "model/command.h"
#include "tree/tree.h"

namespace pando::machine {

struct InheritedAcls {
  model::Acl of_node;
  model::Acl of_parents;
};

// Returns the ACLs that `create` takes from `ancestor`, the nearest existing node above its path.
// Returns nullopt if it takes none: it names its own ACL, or `ancestor` is open to everyone.
//
// The place of a lock names an ACL that the server has derived from the ACL of its queue. If the
// queue is missing, that was taken to be open, so the ACL is derived again from the inherited one.
std::optional<InheritedAcls> AclsToInherit(const State& state, const model::Create& create,
                                           const tree::Node& ancestor, bool creates_queue,
                                           const std::vector<model::Identity>& identities);

// Returns true if a new node at `path` is in a namespace, and the existing `ancestor` is outside of
// it. Such a node inherits nothing. The namespace protects it, and all its members must get in.
bool EntersNamespace(const State& state, std::string_view ancestor, std::string_view path);

}  // namespace pando::machine

#endif  // PANDO_MACHINE_INHERITED_ACLS_H_
