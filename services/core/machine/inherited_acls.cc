#include "machine/inherited_acls.h"

#include <utility>

#include "acl/inheritance.h"
#include "acl/place.h"
#include "acl/scheme.h"
#include "model/machine_version.h"

namespace pando::machine {

std::optional<InheritedAcls> AclsToInherit(const State& state, const model::Create& create,
                                           const tree::Node& ancestor, bool creates_queue,
                                           const std::vector<model::Identity>& identities) {
  if (ancestor.acl() == 0 || (!create.acl.empty() && !creates_queue) ||
      !state.Supports(model::kInheritedAclVersion)) {
    return std::nullopt;
  }
  const model::Acl inherited = acl::InheritedAcl(*state.AclOf(ancestor.acl()), identities);
  InheritedAcls acls{.of_node = inherited, .of_parents = inherited};
  // A caller without credentials has no ACL of its own for a place, and keeps the inherited one.
  const model::Acl asked = creates_queue ? acl::AclOfPlace(inherited, identities) : model::Acl();
  model::Acl of_place;
  if (!asked.empty() && acl::Resolve(asked, identities, state.version(), &of_place).ok())
    acls.of_node = std::move(of_place);
  return acls;
}

bool EntersNamespace(const State& state, std::string_view ancestor, std::string_view path) {
  return state.namespaces()->Of(path) != state.namespaces()->Of(ancestor);
}

}  // namespace pando::machine
