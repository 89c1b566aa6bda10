// Reads the list of namespaces.
#ifndef PANDO_CLIENTS_CLI_CONNECTION_NAMESPACE_LIST_H_
#define PANDO_CLIENTS_CLI_CONNECTION_NAMESPACE_LIST_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "pando/v1/namespace.pb.h"

namespace pando::cli {

// Returns all namespaces that the caller may see, or only that at `path` if this is not empty.
// Their paths, limits and members are those of one moment, also if the list has several pages.
absl::StatusOr<std::vector<v1::Namespace>> ListNamespaces(Connection* connection,
                                                          const std::string& path);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_NAMESPACE_LIST_H_
