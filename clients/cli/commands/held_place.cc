#include "cli/commands/held_place.h"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <future>
#include <memory>
#include <stop_token>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/process/child.h"
#include "cli/process/exit_code.h"
#include "cli/process/keeper.h"
#include "cli/process/process_tree.h"
#include "pando/client/lock.h"

namespace pando::cli {
namespace {

using std::chrono::milliseconds;

// How often signals and the lock are checked.
constexpr milliseconds kHoldCheckInterval{20};
// The command waits this long for the processes that its program has left. That is enough for a
// daemon to leave the session, and for a filter to write its last output.
constexpr milliseconds kLeftProcessesWait{500};
// The command has returned by then, and each check reads all of /proc.
constexpr milliseconds kLeftProcessesCheckInterval{50};

// Waits for the head of the queue, until a signal comes.
absl::StatusOr<std::shared_ptr<client::Held>> TakePlace(client::Session* session,
                                                        HoldOptions* options, Keeper* keeper) {
  std::stop_source stop;
  options->wait.stop = stop.get_token();
  // Even if the client loses access to the lock, the lock must not be released while the program
  // runs. The end of the session releases it, after the program has stopped.
  options->wait.release_when_shut_out = false;
  auto taken =
      std::async(std::launch::async, [&]() -> absl::StatusOr<std::shared_ptr<client::Held>> {
        if (options->mode) return session->Lock(options->name, *options->mode, options->wait);
        return session->Campaign(options->name, options->wait);
      });
  while (taken.wait_for(kHoldCheckInterval) == std::future_status::timeout) {
    if (keeper->IsToldToStop()) stop.request_stop();
  }
  if (!keeper->IsToldToStop()) return taken.get();
  return absl::CancelledError("interrupted while waiting; the program was not started");
}

absl::StatusOr<ProcessTree> StartProgram(const std::vector<std::string>& program,
                                         const client::Held& held) {
  const std::string binary = FindProgram(program.front());
  if (binary.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("program not found: ", program.front()));
  }
  return ProcessTree::Start(
      {.binary = binary,
       .arguments = {program.begin() + 1, program.end()},
       .environment = {absl::StrCat("PANDO_OWNERSHIP_PATH=", held.ownership_path()),
                       absl::StrCat("PANDO_FENCING_TOKEN=", held.fencing_token())},
       .in_foreground = true,
       .takes_over_group = true});
}

// Sends TERM, and KILL after `grace`.
void Stop(ProcessTree* processes, milliseconds grace) {
  const auto until = Connection::Clock::now() + grace;
  for (; !processes->HasEnded(); std::this_thread::sleep_for(milliseconds(10))) {
    if (Connection::Clock::now() < until) {
      processes->Terminate();
    } else {
      processes->Kill();
    }
  }
}

absl::Status LossOf(const std::string& what) {
  return absl::FailedPreconditionError(absl::StrCat("the lock or leadership is lost", what));
}

// Returns why the program has to stop, or "" if it may go on. The program gets TERM when a third of
// the session's timeout is left, and KILL a quarter of the timeout later, so it is gone before the
// session can expire.
std::string WhyStop(const client::Session& session, const client::Held& held) {
  if (!held.loss().ok()) return Describe(ErrorOf(held.loss()));
  if (session.time_left() > session.timeout() / 3 || !held.is_held()) return "";
  return absl::StrCat("no server has confirmed the session for ",
                      (session.timeout() * 2 / 3).count(), " ms");
}

// Returns the loss of the place, or the failure of the question about it. The news of a deletion
// may still be under way when the program ends, so this asks the leader.
absl::Status ConfirmPlace(client::Session* session, const client::Held& held,
                          milliseconds timeout) {
  PANDO_RETURN_IF_ERROR(held.loss());
  const absl::StatusOr<v1::GetResponse> node =
      session->Get(held.ownership_path(), {.timeout = timeout, .linearizable = true});
  // Only a node that exists has an ACL that can refuse the read.
  if (client::ReasonOf(node.status()) == client::Reason::kPermissionDenied) return absl::OkStatus();
  return node.status();
}

// Releases the place of a program that has ended with the wait status `end`.
absl::Status EndHolding(const Connection& connection, client::Session* session,
                        const client::Held& held, int end) {
  const absl::Status confirmed = ConfirmPlace(session, held, session->timeout());
  // This also releases the lock.
  const absl::Status released = connection.CloseSession(session);
  const std::string ended = absl::StrCat("the program has ended with ", EndText(end));
  if (!released.ok())
    return base::Annotate(released, ended + ", but its lock may stay until its session expires");
  if (confirmed.ok()) return StatusFromWaitStatus(end);
  return base::Annotate(connection.Failure(confirmed),
                        ended + ", but the lock or leadership may have been lost before that");
}

// Lets the command return the program's status, as flock(1) does, while the keeper holds on.
// Returns false if the place may be lost.
bool ReturnEarly(client::Session* session, const client::Held& held, int end, Keeper* keeper) {
  // The question must not delay the stop of the processes if no server answers.
  if (!ConfirmPlace(session, held, session->timeout() / 20).ok()) return false;
  Note(
      "the program has left processes running, which keep its lock or leadership until they end; "
      "start a daemon with setsid");
  keeper->DismissFront(WEXITSTATUS(end));
  return true;
}

absl::Status HoldInKeeper(const Globals& globals, HoldOptions options, Keeper* keeper) {
  Connection connection = globals.Connect();
  const auto opened = connection.OpenSession(options.session_timeout);
  if (!opened.ok()) return opened.status();
  client::Session& session = **opened;

  const absl::StatusOr<std::shared_ptr<client::Held>> held = TakePlace(&session, &options, keeper);
  // If the session ended because no server confirmed it, Failure below reports an outage instead.
  if (client::ReasonOf(held.status()) == client::Reason::kSessionExpired &&
      client::MetadataOf(held.status(), "unconfirmed").empty()) {
    return LossOf(absl::StrCat(": ", Describe(ErrorOf(held.status()))));
  }
  if (client::IsLockBusy(held.status())) {
    return absl::FailedPreconditionError(absl::StrCat(
        options.name,
        " is busy: ", options.mode ? "others hold the lock" : "another candidate leads",
        ", and the program was not started; see --wait and --show (TIMEOUT)"));
  }
  if (!held.ok()) return connection.Failure(held.status());
  const pid_t session_of_job = ::getsid(0);
  absl::StatusOr<ProcessTree> processes = StartProgram(options.program, **held);
  if (!processes.ok()) return processes.status();

  std::optional<int> end;
  Connection::Clock::time_point last_running = Connection::Clock::now();
  Connection::Clock::time_point last_without_end = last_running;
  bool has_returned = false;
  for (bool told = false;;
       keeper->Wait(has_returned ? kLeftProcessesCheckInterval : kHoldCheckInterval)) {
    end = processes->Reap();
    if (end && processes->HasEnded()) break;
    if (!end) last_without_end = Connection::Clock::now();
    // If the program exits by itself, the processes that it leaves keep running. They also keep the
    // lock, unless they are daemons, which have a session of their own.
    const bool seems_normal_end = end && WIFEXITED(*end) && !keeper->IsToldToStop();
    if (seems_normal_end && keeper->HasFrontConfirmed()) {
      if (!processes->HasProcessIn(session_of_job)) break;
      if (!has_returned && Connection::Clock::now() > last_without_end + kLeftProcessesWait)
        has_returned = ReturnEarly(&session, **held, *end, keeper);
    }
    // A suspended program keeps a lock, as under flock(1). But a frozen leader must make way.
    if (options.mode || !processes->IsProgramSuspended()) last_running = Connection::Clock::now();
    const bool is_frozen = Connection::Clock::now() > last_running + session.timeout() * 2 / 3;
    const std::string why = is_frozen ? "it was suspended while it led" : WhyStop(session, **held);
    if (!why.empty()) {
      Stop(&*processes, session.timeout() / 4);
      return LossOf(absl::StrCat(", and the program was stopped: ", why));
    }
    // While the lock is held, only the program gets TERM, so that it can stop its children in its
    // own order. The remaining processes get TERM once the program has ended.
    if (keeper->IsToldToStop() && !std::exchange(told, true)) processes->SendToProgram(SIGTERM);
    if (end && !seems_normal_end) processes->Terminate();
  }
  return EndHolding(connection, &session, **held, *end);
}

}  // namespace

absl::Status RunHolding(const Globals& globals, HoldOptions options) {
  return Keeper::Run(
      [&](Keeper* keeper) { return HoldInKeeper(globals, std::move(options), keeper); });
}

}  // namespace pando::cli
