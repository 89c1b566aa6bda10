// The room for sessions when the tree is full. Clients need sessions in order to take locks and to
// delete nodes, so sessions have room beyond the limit of the tree. When that room is used up too,
// a little more is kept for the clients that have not used it up.
#ifndef PANDO_ADMISSION_SESSION_ROOM_H_
#define PANDO_ADMISSION_SESSION_ROOM_H_

#include "admission/checks.h"
#include "machine/machine.h"
#include "model/command.h"
#include "model/limits.h"
#include "model/reply.h"

namespace pando::admission {

// If there are namespaces, this many of the ensemble's sessions are for callers that have few.
inline constexpr size_t kSessionsOfSmallCallers = model::kSessionsMax / 16;

// Returns an error if `command` adds to the memory of sessions, and the full tree has no room for
// that.
model::Error CheckSessionMemory(const model::Command& command, const machine::Machine& machine,
                                const TreeBudget& budget);

// Returns an error if `open`, an OpenSession, would take one of the kSessionsOfSmallCallers
// although its caller has many sessions.
model::Error CheckSessionCount(const model::Command& open, const machine::Machine& machine,
                               const TreeBudget& budget);

}  // namespace pando::admission

#endif  // PANDO_ADMISSION_SESSION_ROOM_H_
