#include "cli/process/keeper.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "cli/files/files.h"
#include "cli/process/exit_code.h"
#include "cli/process/process_tree.h"

namespace pando::cli {
namespace {

constexpr std::string_view kKeeperName = "lock-keeper";
// The front is woken by signals and by the keeper's question, and needs no timer.
constexpr std::chrono::hours kFrontWaitMax{1};
constexpr std::chrono::milliseconds kFrontKillPause{10};

// Changes the name and the command line that `ps` shows.
void TakeKeeperName() {
  ::prctl(PR_SET_NAME, std::string(kKeeperName).c_str());
  const absl::StatusOr<std::string> words = ReadRegularFile("/proc/self/cmdline", SIZE_MAX);
  // The comparison proves that the command line begins at that address.
  if (!words.ok() || words->size() <= kKeeperName.size() ||
      !std::equal(words->begin(), words->end(), program_invocation_name)) {
    return;
  }
  std::fill_n(program_invocation_name, words->size(), '\0');
  std::ranges::copy(kKeeperName, program_invocation_name);
}

// A service manager may send these to all processes at once. Unlike SIG_IGN, a handler is not
// inherited by the program. A signal that is ignored already, as under nohup, stays ignored.
void SurviveHangUpAndQuit() {
  for (const int signal : {SIGHUP, SIGQUIT}) {
    if (std::signal(signal, [](int) {}) == SIG_IGN) std::signal(signal, SIG_IGN);
  }
}

void SendOneByte(int socket) { ::send(socket, "?", 1, MSG_NOSIGNAL); }

// The status has no message, because the keeper has printed its own error.
absl::Status SilentStatus(int exit_code) {
  return exit_code == 0 ? absl::OkStatus() : StatusWithExitCode(exit_code, "");
}

absl::Status RunFront(ProcessTree* processes, Signals* signals, int keeper) {
  std::optional<int> end;
  bool has_confirmed = false;
  for (int input = keeper; !(end = processes->Reap());) {
    const bool is_readable = signals->Wait(kFrontWaitMax, input);
    if (signals->Stopped()) ::shutdown(keeper, SHUT_WR);
    if (!is_readable) continue;
    unsigned char byte = 0;
    if (::recv(keeper, &byte, 1, 0) <= 0) {
      input = Signals::kNoInput;
    } else if (std::exchange(has_confirmed, true)) {
      return SilentStatus(byte);
    } else {
      SendOneByte(keeper);  // After the shutdown, the confirmation cannot be sent.
    }
  }
  if (WIFEXITED(*end)) return SilentStatus(WEXITSTATUS(*end));
  // Nobody knows how soon the keeper's session expires, so there is no time for TERM.
  for (; !processes->HasEnded(); std::this_thread::sleep_for(kFrontKillPause)) processes->Kill();
  return absl::FailedPreconditionError(
      absl::StrCat("the process ", std::string(kKeeperName), ", which had the lock, ended with ",
                   EndText(*end), ", so the program was killed if it had started"));
}

}  // namespace

absl::Status Keeper::Run(const std::function<absl::Status(Keeper*)>& work) {
  Signals signals;
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return LocalError("cannot start", std::string(kKeeperName), errno);
  absl::StatusOr<std::optional<ProcessTree>> forked = ProcessTree::Fork();
  const bool is_keeper = forked.ok() && !forked->has_value();
  const int own = ends[is_keeper ? 1 : 0];
  ::close(ends[is_keeper ? 0 : 1]);
  const absl::Cleanup close = [own] { ::close(own); };
  if (!forked.ok()) return forked.status();
  if (!is_keeper) return RunFront(&**forked, &signals, own);
  SurviveHangUpAndQuit();
  TakeKeeperName();
  Keeper keeper(&signals, own);
  return work(&keeper);
}

bool Keeper::IsToldToStop() {
  char byte = 0;
  const ssize_t count = ::recv(front_, &byte, 1, MSG_DONTWAIT);
  if (count > 0) is_confirmed_ = true;
  if (count == 0 || (count < 0 && errno != EAGAIN)) has_stream_ended_ = true;
  return (has_stream_ended_ && !is_front_dismissed_) || signals_.Stopped();
}

bool Keeper::HasFrontConfirmed() {
  if (!std::exchange(has_asked_, true)) SendOneByte(front_);
  return !IsToldToStop() && is_confirmed_;
}

void Keeper::DismissFront(int exit_code) {
  is_front_dismissed_ = true;
  const int nothing = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(nothing, stream);
  ::close(nothing);
  const auto byte = static_cast<unsigned char>(exit_code);
  ::send(front_, &byte, 1, MSG_NOSIGNAL);
}

void Keeper::Wait(std::chrono::milliseconds timeout) {
  signals_.Wait(timeout, has_stream_ended_ ? Signals::kNoInput : front_);
}

}  // namespace pando::cli
