#include "cli/process/process_tree.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <system_error>

#include "absl/strings/numbers.h"
#include "cli/files/files.h"

namespace pando::cli {
namespace {

// Returns nullopt if the process is gone.
std::optional<pid_t> ParentOfProcess(const std::filesystem::path& folder) {
  // "PID (NAME) STATE PARENT …". A name may have any characters, also line ends and parentheses.
  std::ifstream file(folder / "stat");
  std::string stat;
  std::getline(file, stat, '\0');
  const size_t name_end = stat.rfind(')');
  if (name_end == std::string::npos) return std::nullopt;
  std::istringstream fields(stat.substr(name_end + 1));
  char state = 0;
  pid_t parent = 0;
  if (!(fields >> state >> parent)) return std::nullopt;
  return parent;
}

// Includes zombies. Does not use /proc/PID/task/*/children, which many kernels lack.
std::map<pid_t, std::vector<pid_t>> ProcessesByParent() {
  std::map<pid_t, std::vector<pid_t>> children;
  std::error_code error;
  // A /proc that belongs to another PID namespace has the wrong process ids.
  if (std::filesystem::read_symlink("/proc/self", error) != std::to_string(::getpid())) return {};
  for (const std::string& name : ListFolder("/proc").names) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(name, &pid)) continue;
    if (const auto parent = ParentOfProcess("/proc/" + name)) children[*parent].push_back(pid);
  }
  return children;
}

// Returns a child that has ended, without reaping it; 0 if there is none.
pid_t NextZombie() {
  siginfo_t ended{};
  return ::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0 ? ended.si_pid : 0;
}

bool HasChildProcesses() {
  siginfo_t ended{};
  return ::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0;
}

// Makes this process the parent of its orphaned descendants, and returns its present children.
std::set<pid_t> BeginAdopting() {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  if (!HasChildProcesses()) return {};
  const std::vector<pid_t> children = ProcessesByParent()[::getpid()];
  return {children.begin(), children.end()};
}

}  // namespace

absl::StatusOr<ProcessTree> ProcessTree::Start(Child::Options options) {
  std::set<pid_t> inherited = BeginAdopting();
  const absl::StatusOr<Child> program = Child::Start(std::move(options));
  if (!program.ok()) return program.status();
  return ProcessTree(*program, std::move(inherited));
}

absl::StatusOr<std::optional<ProcessTree>> ProcessTree::Fork() {
  std::set<pid_t> inherited = BeginAdopting();
  const absl::StatusOr<std::optional<Child>> copy = Child::Fork();
  if (!copy.ok()) return copy.status();
  if (!copy->has_value()) return std::optional<ProcessTree>();
  return std::optional(ProcessTree(**copy, std::move(inherited)));
}

std::optional<int> ProcessTree::Reap() {
  while (const pid_t pid = NextZombie()) {
    if (!end_ && pid == program_.pid()) {
      end_ = program_.WaitForEnd();
    } else {
      ::waitpid(pid, nullptr, 0);
    }
    // The process id may be reused.
    inherited_.erase(pid);
    terminated_.erase(pid);
  }
  return end_;
}

bool ProcessTree::IsProgramSuspended() const {
  siginfo_t info{};
  return !end_ &&
         ::waitid(P_PID, static_cast<id_t>(program_.pid()), &info, WSTOPPED | WNOHANG | WNOWAIT) ==
             0 &&
         info.si_pid != 0;
}

// Reading /proc is not atomic, but it cannot find the tree empty by mistake: every descendant has
// an ancestor that is a child of this process, and that child stays in /proc until the next Reap.
bool ProcessTree::HasEnded() { return Reap() && List({}).empty(); }

bool ProcessTree::HasProcessIn(pid_t session) const {
  // A process that is gone may have started another since the list was read.
  return std::ranges::any_of(List({}), [session](pid_t pid) {
    const pid_t found = ::getsid(pid);
    return found == session || found < 0;
  });
}

void ProcessTree::Terminate() {
  for (const pid_t pid : List(terminated_)) {
    if (terminated_.insert(pid).second) ::kill(pid, SIGTERM);
  }
}

void ProcessTree::Kill() {
  for (const pid_t pid : List({})) ::kill(pid, SIGKILL);
}

// Parents come first, so that a shell does not go on to its next command when the current one ends.
std::vector<pid_t> ProcessTree::List(const std::set<pid_t>& skipped) const {
  std::map<pid_t, std::vector<pid_t>> children = ProcessesByParent();
  std::set<pid_t> own(children[::getpid()].begin(), children[::getpid()].end());
  if (!end_) own.insert(program_.pid());
  std::vector<pid_t> found;
  for (const pid_t pid : own) {
    if (!inherited_.contains(pid) && !skipped.contains(pid)) found.push_back(pid);
  }
  for (size_t next = 0; next < found.size(); ++next) {
    const std::vector<pid_t> below = std::exchange(children[found[next]], {});
    found.insert(found.end(), below.begin(), below.end());
  }
  return found;
}

}  // namespace pando::cli
