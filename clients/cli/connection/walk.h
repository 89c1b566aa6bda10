// Walk: reads a subtree at one revision.
#ifndef PANDO_CLIENTS_CLI_CONNECTION_WALK_H_
#define PANDO_CLIENTS_CLI_CONNECTION_WALK_H_

#include <cstdint>
#include <functional>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "pando/v1/tree.pb.h"

namespace pando::cli {

// Calls `take` for each node, a node before its children. Stops if `take` returns an error.
// UNAVAILABLE: the connection broke after the first nodes. The walk is not restarted, because that
// would be at another revision. `revision` is set to that of the walk before the first node.
absl::Status Walk(Connection* connection, v1::WalkRequest request,
                  const std::function<absl::Status(const v1::WalkEntry&)>& take,
                  int64_t* revision = nullptr);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_WALK_H_
