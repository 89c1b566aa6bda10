// The nodes of a namespace, which has to be empty before it is removed.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_NAMESPACE_NODES_H_
#define PANDO_CLIENTS_CLI_SUBTREE_NAMESPACE_NODES_H_

#include <string>

#include "absl/status/status.h"
#include "cli/connection/connection.h"

namespace pando::cli {

// Deletes all nodes below `top`, and those of the quotas there. Not atomic.
absl::Status EmptyNamespace(Connection* connection, const std::string& top);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_SUBTREE_NAMESPACE_NODES_H_
