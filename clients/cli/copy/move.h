// Applies the plan of a move.
//
// A move must not drop what another client does to the source meanwhile. So it deletes a node only
// if that is as it was read, and a move in many requests begins to delete only if the whole source
// is. If such a move fails, it puts back what it has deleted and deletes its copy, which would be
// out of date. It needs no history for that. The copy stays if another client has created a deleted
// node again, or has deleted a node above one or has set its ACL.
#ifndef PANDO_CLIENTS_CLI_COPY_MOVE_H_
#define PANDO_CLIENTS_CLI_COPY_MOVE_H_

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/copy/plan.h"

namespace pando::cli {

// Fails if any node does.
absl::Status ApplyMove(Connection* connection, CopyPlan* plan);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_MOVE_H_
