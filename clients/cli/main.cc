// pando: the command line of Pando.
#include <cstdlib>

#include "cli/commands/run.h"

int main(int argc, char** argv) {
  // gRPC logs to stderr by default. All relevant errors are returned as a status.
  ::setenv("GRPC_VERBOSITY", "NONE", /*overwrite=*/0);
  // While a command waits for a slow reader of its output, only this timer lets gRPC see the
  // answers to its pings. Its default of 5 s is as long as their timeout, and broke such walks.
  ::setenv("GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS", "500", /*overwrite=*/0);
  return pando::cli::RunCommandLine(argc, argv);
}
