// Single reads that several commands on subtrees need.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_READS_H_
#define PANDO_CLIENTS_CLI_SUBTREE_READS_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"

namespace pando::cli {

// Returns nullopt if there is no such node.
absl::StatusOr<std::optional<v1::GetResponse>> GetIfThere(Connection* connection,
                                                          const std::string& path,
                                                          bool without_data = false);

// A node that this client may not read counts as existing.
absl::StatusOr<bool> NodeExists(Connection* connection, const std::string& path);

// Calls `take` with the name of each child that a walk leaves out because this client may not read
// it, until `take` returns false.
absl::Status ForEachUnreadableChild(Connection* connection, const std::string& parent,
                                    const std::function<bool(const std::string& name)>& take);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_SUBTREE_READS_H_
