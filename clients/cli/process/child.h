// Child: a child process that ends with this process at the latest.
#ifndef PANDO_CLIENTS_CLI_PROCESS_CHILD_H_
#define PANDO_CLIENTS_CLI_PROCESS_CHILD_H_

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace pando::cli {

class Child {
 public:
  struct Options {
    std::string binary;  // path of the program
    std::vector<std::string> arguments;
    // NAME=VALUE each. They are added to this process's environment, or replace its variables.
    std::vector<std::string> environment;
    // File to which stdout and stderr are appended. Empty: they are those of this process.
    std::string log_path;
    // True: the child shares stdin and the process group, so Ctrl-C reaches both. False: it has no
    // stdin and its own process group, and gets signals only from this process.
    bool in_foreground = false;
    // These descriptors replace its stdin and its stdout, unless they are -1.
    int input = -1;
    int output = -1;
    // True: it inherits all descriptors and ignored signals, and may outlive this process.
    bool independent = false;
    // True: before the program runs, this process leaves the process group and the session in which
    // the child stays. REQUIRES: `in_foreground`, and this process does not lead its group.
    bool takes_over_group = false;
  };
  // Starts the program. It inherits only stdin, stdout and stderr, and gets TERM if this process
  // dies. INTERNAL: it cannot be started. REQUIRES: called by the main thread, because the kernel
  // sends TERM when the calling thread ends.
  static absl::StatusOr<Child> Start(Options options);
  // Copies this process. Returns nullopt in the copy. REQUIRES: there is only one thread.
  static absl::StatusOr<std::optional<Child>> Fork();

  // Returns the wait status (see waitpid) if the child has ended, else nullopt. Does not wait.
  std::optional<int> End();
  // Waits for the end of the child, and returns its wait status.
  int WaitForEnd();
  // Sends a signal if the child is still running.
  void Send(int signal);
  pid_t pid() const { return pid_; }

 private:
  explicit Child(pid_t pid) : pid_(pid) {}

  pid_t pid_;
  std::optional<int> end_;
};

// Runs `command` with sh and `input` as its standard input, which it need not read. Returns its
// wait status. `environment` is as for a Child.
absl::StatusOr<int> RunShell(const std::string& command, std::string_view input,
                             std::vector<std::string> environment);

// Searches PATH for a program, as a shell does. Returns `name` itself if it has a slash, and "" if
// there is no such program.
std::string FindProgram(const std::string& name);

// Returns the path of `name` in the folder of this program.
std::string SiblingBinary(const std::string& name);

// Describes a wait status: "exit status 2", "signal 9 (Killed)".
std::string EndText(int wait_status);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_PROCESS_CHILD_H_
