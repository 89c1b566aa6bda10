#include "cli/held_place.h"

#include <csignal>
#include <future>
#include <memory>
#include <stop_token>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/child.h"
#include "cli/exit_code.h"
#include "cli/signals.h"
#include "pando/client/lock.h"

namespace pando::cli {
namespace {

using std::chrono::milliseconds;

// How often signals and the lock are checked.
constexpr milliseconds kHoldCheckInterval{20};

// Waits for the head of the queue, until a signal comes.
absl::StatusOr<std::shared_ptr<client::Held>> TakePlace(client::Session* session,
                                                        HoldOptions* options, Signals* signals) {
  std::stop_source stop;
  options->wait.stop = stop.get_token();
  auto taken =
      std::async(std::launch::async, [&]() -> absl::StatusOr<std::shared_ptr<client::Held>> {
        if (options->mode) return session->Lock(options->name, *options->mode, options->wait);
        return session->Campaign(options->name, options->wait);
      });
  while (taken.wait_for(kHoldCheckInterval) == std::future_status::timeout) {
    if (signals->Stopped()) stop.request_stop();
  }
  if (!signals->Stopped()) return taken.get();
  return absl::CancelledError("interrupted while waiting; the program was not started");
}

absl::StatusOr<Child> StartProgram(const std::vector<std::string>& program,
                                   const client::Held& held) {
  const std::string binary = FindProgram(program.front());
  if (binary.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("program not found: ", program.front()));
  }
  return Child::Start({.binary = binary,
                       .arguments = {program.begin() + 1, program.end()},
                       .environment = {absl::StrCat("PANDO_OWNERSHIP_PATH=", held.ownership_path()),
                                       absl::StrCat("PANDO_FENCING_TOKEN=", held.fencing_token())},
                       .in_foreground = true});
}

// Sends TERM, and KILL after `grace`.
void Stop(Child* child, milliseconds grace) {
  child->Send(SIGTERM);
  const auto until = Connection::Clock::now() + grace;
  while (!child->End() && Connection::Clock::now() < until) {
    std::this_thread::sleep_for(milliseconds(10));
  }
  child->Send(SIGKILL);
  child->WaitForEnd();
}

absl::Status LossOf(const std::string& what) {
  return absl::FailedPreconditionError(absl::StrCat("the lock or leadership is lost", what));
}

// Returns why the program has to stop; "" if it may go on. It gets TERM when a third of the
// session's timeout is left and KILL a quarter later: before the session can expire.
std::string WhyStop(const client::Session& session, const client::Held& held) {
  if (!held.loss().ok()) return Describe(ErrorOf(held.loss()));
  if (session.time_left() > session.timeout() / 3 || !held.is_held()) return "";
  return absl::StrCat("no server has confirmed the session for ",
                      (session.timeout() * 2 / 3).count(), " ms");
}

}  // namespace

absl::Status RunHolding(const Globals& globals, HoldOptions options) {
  Signals signals;
  Connection connection = globals.Connect();
  const auto opened = connection.OpenSession(options.session_timeout);
  if (!opened.ok()) return opened.status();
  client::Session& session = **opened;

  const absl::StatusOr<std::shared_ptr<client::Held>> held =
      TakePlace(&session, &options, &signals);
  if (client::ReasonOf(held.status()) == client::Reason::kSessionExpired) {
    return LossOf(absl::StrCat(": ", Describe(ErrorOf(held.status()))));
  }
  if (!held.ok()) return connection.Failure(held.status());
  absl::StatusOr<Child> child = StartProgram(options.program, **held);
  if (!child.ok()) return child.status();

  for (bool told = false; !child->End(); signals.Wait(kHoldCheckInterval)) {
    if (const std::string why = WhyStop(session, **held); !why.empty()) {
      Stop(&*child, session.timeout() / 4);
      return LossOf(absl::StrCat(", and the program was stopped: ", why));
    }
    if (signals.Stopped() && !std::exchange(told, true)) child->Send(SIGTERM);
  }
  // This also releases the lock.
  PANDO_RETURN_IF_ERROR(connection.CloseSession(&session));
  return StatusFromWaitStatus(child->WaitForEnd());
}

}  // namespace pando::cli
