// Exit codes.
//
// Inside the CLI, the code of an absl::Status has only these meanings:
//   kInvalidArgument   invalid command line, or invalid file named by it    exit 2
//   kUnavailable       no server answered in time                           exit 69
//   kAborted           the write may have been applied                      exit 75
//   any other          refused by the server, or by the local disk          exit 1
// The message is one line for the user, with the solution if there is one.
#ifndef PANDO_CLIENTS_CLI_PROCESS_EXIT_CODE_H_
#define PANDO_CLIENTS_CLI_PROCESS_EXIT_CODE_H_

#include <string>

#include "absl/status/status.h"

namespace pando::cli {

inline constexpr int kExitOk = 0;
inline constexpr int kExitRefused = 1;
inline constexpr int kExitUsage = 2;
inline constexpr int kExitUnreachable = 69;
inline constexpr int kExitMaybeApplied = 75;

int ExitCodeOf(const absl::Status& status);

// Returns an error that makes `pando` print `message`, unless it is empty, and exit with `code`.
absl::Status StatusWithExitCode(int code, const std::string& message);

// Returns a status that makes `pando` exit like a program it ran: with its exit status, or with 128
// + N if signal N ended it. OK if the program succeeded.
absl::Status StatusFromWaitStatus(int wait_status);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_PROCESS_EXIT_CODE_H_
