// CompletePath: the paths that a shell offers for the beginning of one.
#ifndef PANDO_CLIENTS_CLI_COMMANDS_PATH_COMPLETION_H_
#define PANDO_CLIENTS_CLI_COMMANDS_PATH_COMPLETION_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"

namespace pando::cli {

inline constexpr int kCompletionsMax = 1'000;

// Returns the paths that continue the last name of `typed`, or the children of `typed` if that is
// the only one. If there are more than kCompletionsMax, `typed` is among them, so that the shell
// does not insert what only the first ones have in common. Leaves out paths with control
// characters.
absl::StatusOr<std::vector<std::string>> CompletePath(Connection* connection,
                                                      const std::string& typed);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COMMANDS_PATH_COMPLETION_H_
