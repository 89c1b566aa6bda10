// The gate of namespaces. A request passes it before any of its nodes is looked up, so that an
// outsider gets the same answer whatever exists inside. Private to the machine.
#ifndef PANDO_MACHINE_GATE_H_
#define PANDO_MACHINE_GATE_H_

#include <string_view>
#include <vector>

#include "machine/operation_traits.h"
#include "machine/state.h"
#include "model/command.h"
#include "model/namespace.h"
#include "model/query.h"
#include "model/reply.h"

namespace pando::machine {

// Return the namespace of the node that a query or a compare names, or null. The overload for
// operations is in operation_traits.h.
template <class Query>
const model::Namespace* NamespaceOf(const model::Namespaces& namespaces, const Query& query) {
  if constexpr (requires { query.path; }) return namespaces.Of(query.path);
  return nullptr;
}
// Of the first read that is in one.
const model::Namespace* NamespaceOf(const model::Namespaces& namespaces,
                                    const model::ReadMany& many);

// Returns the namespaces of the nodes that a command names and that `identities` may enter, each
// once, in the order of their first use.
std::vector<const model::Namespace*> NamespacesEntered(
    const model::Namespaces& namespaces, const model::CommandBody& body,
    const std::vector<model::Identity>& identities);

// Returns true if the session is not counted for `space` yet and has to be. The superuser's
// sessions are never counted, so that they get into a full namespace.
bool MustJoin(const State& state, const model::Namespace& space, model::SessionId session,
              const std::vector<model::Identity>& identities);

// Returns QUOTA_EXCEEDED if the namespace has all the sessions that it may have.
model::Error CheckRoomForSession(const State& state, const model::Namespace& space);

}  // namespace pando::machine

#endif  // PANDO_MACHINE_GATE_H_
