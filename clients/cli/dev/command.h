// DevCommand: a command at the prompt of `pando dev`.
#ifndef PANDO_CLIENTS_CLI_DEV_COMMAND_H_
#define PANDO_CLIENTS_CLI_DEV_COMMAND_H_

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace pando::cli {

struct DevCommand {
  enum class Kind { kNothing, kKill, kStart, kWipe, kPartition, kHeal, kStatus, kHelp, kQuit };
  Kind kind = Kind::kNothing;
  static constexpr int kLeader = -1;
  int server = 0;  // from kKill to kHeal: its number, or kLeader
};

// INVALID_ARGUMENT: the command does not exist, or the server's number is above `servers`.
absl::StatusOr<DevCommand> ParseDevCommand(std::string_view line, int servers);

// Returns the text that `help` prints.
std::string DevHelp();

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_DEV_COMMAND_H_
