// Nodes from an earlier state have the ACLs of that time. But closing a subtree closes its past
// too, so a plan must not publish what has been closed since.
#ifndef PANDO_CLIENTS_CLI_COPY_PAST_ACLS_H_
#define PANDO_CLIENTS_CLI_COPY_PAST_ACLS_H_

#include <cstdint>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/copy/plan.h"

namespace pando::cli {

// The plan's source is a subtree of the ensemble at `origin`, as it was at `revision`. This adds a
// concern if one of its nodes has lost readers since. A node that is gone is judged by its last
// ACL, and by that of its nearest ancestor that exists. In an undo, only those nodes are judged,
// because the plan itself compares the others.
absl::Status JudgePastAcls(Connection* origin, int64_t revision, CopyPlan* plan);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_PAST_ACLS_H_
