// RunHolding: runs a program while holding a lock or leading an election.
#ifndef PANDO_CLIENTS_CLI_COMMANDS_HELD_PLACE_H_
#define PANDO_CLIENTS_CLI_COMMANDS_HELD_PLACE_H_

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/commands/command.h"
#include "pando/client/options.h"

namespace pando::cli {

struct HoldOptions {
  std::string name;
  std::optional<client::LockMode> mode;  // nullopt: an election
  client::WaitOptions wait;
  std::vector<std::string> program;  // a name and its arguments
  // If no server answers for this long, the session ends. The program is stopped before that, so
  // that no other client can get the lock while it runs.
  std::chrono::milliseconds session_timeout{10'000};
};

// Acquires the lock, runs the program with PANDO_OWNERSHIP_PATH and PANDO_FENCING_TOKEN in its
// environment, releases the lock, and returns the program's exit status (exit_code.h). INT and TERM
// end the wait, or are passed to the program as TERM. If the program was told to end, or was
// killed, the processes that it leaves get TERM, and the lock is held until they have ended.
// After a normal end, they keep the lock too, unless they are daemons, but this function returns.
// Any other end of this process counts as TERM, because a Keeper does the work, and outlives it.
// FAILED_PRECONDITION: the lock was lost, and the program and its descendants were stopped. A
// program that has ended by itself gives its status only if it still had the lock afterwards.
// REQUIRES: this process has only one thread.
absl::Status RunHolding(const Globals& globals, HoldOptions options);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COMMANDS_HELD_PLACE_H_
