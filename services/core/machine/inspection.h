// The queries about namespaces and sessions. Private to the machine.
#ifndef PANDO_MACHINE_INSPECTION_H_
#define PANDO_MACHINE_INSPECTION_H_

#include "machine/permissions.h"
#include "machine/state.h"
#include "model/query.h"
#include "model/reply.h"

namespace pando::machine {

model::Reply Inspect(const State& state, model::Revision applied,
                     const model::InspectSessions& inspect);
model::Reply Inspect(const State& state, const Permissions& permissions,
                     const model::ListNamespaces& list);

}  // namespace pando::machine

#endif  // PANDO_MACHINE_INSPECTION_H_
