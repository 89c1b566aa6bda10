// ProcessTree: a child process and all its descendants, also those whose parents have ended.
//
// A process group would be simpler, but the program has to stay in the terminal's foreground group,
// and descendants can leave a group. So this process adopts the orphans, and finds them in /proc.
// Without /proc, the tree is the program alone.
//
// Used by the main thread. REQUIRES: no other code starts or waits for children meanwhile.
#ifndef PANDO_CLIENTS_CLI_PROCESS_PROCESS_TREE_H_
#define PANDO_CLIENTS_CLI_PROCESS_PROCESS_TREE_H_

#include <sys/types.h>

#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/process/child.h"

namespace pando::cli {

class ProcessTree {
 public:
  // As Child::Start.
  static absl::StatusOr<ProcessTree> Start(Child::Options options);
  // As Child::Fork. The copy of this process is the program.
  static absl::StatusOr<std::optional<ProcessTree>> Fork();

  // Reaps the processes that have ended. Returns the program's wait status if it is one of them, or
  // was earlier. Does not wait.
  std::optional<int> Reap();
  // Reaps, and returns true if no process is left.
  bool HasEnded();

  // Returns true if a process of the tree is in this session of setsid(2).
  bool HasProcessIn(pid_t session) const;
  // Returns true while a signal keeps the program stopped.
  bool IsProgramSuspended() const;

  void SendToProgram(int signal) { program_.Send(signal); }
  // Sends TERM to all processes. Later calls send it only to new orphans, so that a process can
  // still start commands to clean up.
  void Terminate();
  // Sends KILL to all. Repeat it until HasEnded, because a process may just have started another.
  void Kill();

 private:
  ProcessTree(Child program, std::set<pid_t> inherited)
      : program_(program), inherited_(std::move(inherited)) {}

  // Returns the processes, parents first, without the children in `skipped` and their descendants.
  std::vector<pid_t> List(const std::set<pid_t>& skipped) const;

  Child program_;
  std::optional<int> end_;
  // The children that this process had before it became `pando` by exec, such as the tee in `pando
  // lock … > >(tee log)`. They are not part of the tree.
  std::set<pid_t> inherited_;
  std::set<pid_t> terminated_;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_PROCESS_PROCESS_TREE_H_
