// pando: the command line of Pando.
#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>
#include <initializer_list>

#include "cli/commands/run.h"

namespace {

// A library's descriptor would otherwise get the number of a standard stream that the caller has
// closed. The stand-in is opened in the wrong direction, so that using the stream still fails.
void ReserveStandardStreams() {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(stream, F_GETFD) < 0)
      ::open("/dev/null", stream == STDIN_FILENO ? O_WRONLY : O_RDONLY);
  }
}

// The loader calls this before the constructors of the libraries, one of which opens a descriptor.
[[gnu::used, gnu::section(".preinit_array")]] void (*const kAtLoad)() = ReserveStandardStreams;

}  // namespace

int main(int argc, char** argv) {
  // gRPC logs to stderr by default. All relevant errors are returned as a status.
  ::setenv("GRPC_VERBOSITY", "NONE", /*overwrite=*/0);
  // While a command waits for a slow reader of its output, only this timer lets gRPC see the
  // answers to its pings. Its default of 5 s is as long as their timeout, and broke such walks.
  ::setenv("GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS", "500", /*overwrite=*/0);
  return pando::cli::RunCommandLine(argc, argv);
}
