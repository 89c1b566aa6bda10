// RunShell: runs a shell command.
#ifndef PANDO_CLIENTS_CLI_PROCESS_SHELL_H_
#define PANDO_CLIENTS_CLI_PROCESS_SHELL_H_

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace pando::cli {

// Runs `command` with sh, with `input` as standard input, and `variables` added to the environment.
// Returns its exit status, or 128 plus the number of the signal that ended it. The command does not
// have to read its input.
absl::StatusOr<int> RunShell(const std::string& command, std::string_view input,
                             const std::vector<std::pair<std::string, std::string>>& variables);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_PROCESS_SHELL_H_
