#include "cli/process/child.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string_view>
#include <system_error>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/status.h"
#include "cli/files/files.h"
#include "cli/process/signals.h"

namespace pando::cli {
namespace {

// The exit status of a shell that cannot run a program.
constexpr int kCannotRun = 127;
constexpr mode_t kLogMode = 0644;

// Converts to the format of execve.
std::vector<char*> Pointers(std::vector<std::string>* texts) {
  std::vector<char*> pointers;
  for (std::string& text : *texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

// Returns `variables`, and those of this process that have other names. Of two with one name,
// getenv would take the first, and shells the last.
std::vector<std::string> WithInheritedVariables(const std::vector<std::string>& variables) {
  std::vector<std::string> all = variables;
  for (char** next = environ; *next != nullptr; ++next) {
    const std::string_view inherited = *next;
    const auto replaces = [inherited](std::string_view variable) {
      return inherited.starts_with(variable.substr(0, variable.find('=') + 1));
    };
    if (std::none_of(variables.begin(), variables.end(), replaces)) all.emplace_back(inherited);
  }
  return all;
}

}  // namespace

// Does not use posix_spawn, which lacks PR_SET_PDEATHSIG: servers would survive a killed `pando
// dev`, and keep the ports and the data directories.
absl::StatusOr<Child> Child::Start(Options options) {
  const std::string& binary = options.binary;
  const std::string& log_path = options.log_path;
  if (::access(binary.c_str(), X_OK) != 0) return LocalError("cannot run", binary, errno);
  int log = STDERR_FILENO;
  if (!log_path.empty()) {
    log = ::open(log_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, kLogMode);
    if (log < 0) return LocalError("cannot write", log_path, errno);
  }
  std::vector<std::string> words = {binary};
  words.insert(words.end(), options.arguments.begin(), options.arguments.end());
  const std::vector<char*> argv = Pointers(&words);
  std::vector<std::string> variables = WithInheritedVariables(options.environment);
  const std::vector<char*> envp = Pointers(&variables);

  // The child waits for the end of this pipe, which comes when the parent has left the group.
  std::array<int, 2> gate{};
  if (options.takes_over_group && ::pipe2(gate.data(), O_CLOEXEC) != 0)
    return LocalError("cannot run", binary, errno);

  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  const int fork_error = errno;
  if (child == 0) {
    // Only async-signal-safe functions from here on, because other threads may have held locks.
    if (options.takes_over_group) {
      ::close(gate[1]);
      char none = 0;
      if (::read(gate[0], &none, 1) != 0) ::_exit(kCannotRun);
    }
    if (!options.in_foreground) {
      ::setpgid(0, 0);
      ::dup2(::open("/dev/null", O_RDONLY), STDIN_FILENO);
    }
    if (log != STDERR_FILENO) {
      ::dup2(log, STDOUT_FILENO);
      ::dup2(log, STDERR_FILENO);
    }
    if (options.input >= 0) ::dup2(options.input, STDIN_FILENO);
    if (options.output >= 0) ::dup2(options.output, STDOUT_FILENO);
    if (!options.independent) {
      ::close_range(STDERR_FILENO + 1, ~0U, 0);
      Signals::Reset();
      ::prctl(PR_SET_PDEATHSIG, SIGTERM);
      // The parent may have died before prctl.
      if (::getppid() != parent) ::_exit(kCannotRun);
    }
    ::execve(binary.c_str(), argv.data(), envp.data());
    ::_exit(kCannotRun);
  }
  if (options.takes_over_group) {
    CHECK(::setsid() >= 0);
    for (const int end : gate) ::close(end);
  }
  if (log != STDERR_FILENO) ::close(log);
  if (child < 0) return LocalError("cannot run", binary, fork_error);
  return Child(child);
}

absl::StatusOr<std::optional<Child>> Child::Fork() {
  // Otherwise both processes would print what is buffered.
  std::fflush(nullptr);
  const pid_t child = ::fork();
  if (child < 0) return LocalError("cannot start", "a second process", errno);
  return child == 0 ? std::optional<Child>() : Child(child);
}

std::optional<int> Child::End() {
  if (end_) return end_;
  int status = 0;
  const pid_t ended = ::waitpid(pid_, &status, WNOHANG);
  // Only this class waits for the child, and WNOHANG is never interrupted.
  CHECK(ended >= 0);
  if (ended == pid_) end_ = status;
  return end_;
}

int Child::WaitForEnd() {
  if (End()) return *end_;
  int status = 0;
  while (::waitpid(pid_, &status, 0) < 0) CHECK(errno == EINTR);
  end_ = status;
  return status;
}

void Child::Send(int signal) {
  if (!End()) ::kill(pid_, signal);
}

absl::StatusOr<int> RunShell(const std::string& command, std::string_view input,
                             std::vector<std::string> environment) {
  // A pipe would need a second thread, because it holds only 64 KiB.
  const int file = ::memfd_create("pando-event", MFD_CLOEXEC);
  if (file < 0) return LocalError("cannot run", command, errno);
  const absl::Cleanup close = [file] { ::close(file); };
  PANDO_RETURN_IF_ERROR(WriteAll(file, "the input of " + command, input));
  ::lseek(file, 0, SEEK_SET);
  absl::StatusOr<Child> shell = Child::Start({.binary = "/bin/sh",
                                              .arguments = {"-c", command, "sh"},
                                              .environment = std::move(environment),
                                              .in_foreground = true,
                                              .input = file,
                                              .independent = true});
  if (!shell.ok()) return shell.status();
  return shell->WaitForEnd();
}

std::string FindProgram(const std::string& name) {
  if (name.find('/') != std::string::npos) return name;
  const char* path = std::getenv("PATH");
  for (const absl::string_view folder : absl::StrSplit(path == nullptr ? "" : path, ':')) {
    std::string file = absl::StrCat(folder.empty() ? "." : folder, "/", name);
    if (::access(file.c_str(), X_OK) == 0) return file;
  }
  return {};
}

std::string SiblingBinary(const std::string& name) {
  std::error_code error;
  const std::filesystem::path own = std::filesystem::read_symlink("/proc/self/exe", error);
  return (own.parent_path() / name).string();
}

std::string EndText(int wait_status) {
  if (WIFEXITED(wait_status)) return absl::StrCat("exit status ", WEXITSTATUS(wait_status));
  const int signal = WTERMSIG(wait_status);
  return absl::StrCat("signal ", signal, " (", ::strsignal(signal), ")");
}

}  // namespace pando::cli
