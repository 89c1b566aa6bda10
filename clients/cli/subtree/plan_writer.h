// WritePlan: carries out a Plan over a Pipeline, with a progress bar.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_PLAN_WRITER_H_
#define PANDO_CLIENTS_CLI_SUBTREE_PLAN_WRITER_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/subtree/plan.h"
#include "model/acl.h"

namespace pando::cli::subtree {

using OnFailure = std::function<void(const std::string& path, const std::string& reason)>;

// Continues on another server if one fails. A node that has an obstacle, or that the server
// refuses, goes to `on_failure`, and the plan's counts are corrected; the others are written.
// `identities`: of this client. While the ACL of a new node waits to be set last, the node has an
// additional entry for one of them.
absl::Status WritePlan(Connection* connection, const std::vector<model::Identity>& identities,
                       Plan* plan, const OnFailure& on_failure);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_PLAN_WRITER_H_
