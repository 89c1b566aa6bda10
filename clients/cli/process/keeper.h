// Keeper: a second process, which holds a lock and runs a program on behalf of the `pando` that the
// user has started (the front).
//
// Invariant: if either process dies, the other one ends the program and its descendants before the
// lock is free. One process could not promise that, because it cannot act on KILL.
//
//   shell ── front ── keeper ── program ── its descendants
//
//   The front gets INT or TERM, or dies   The keeper is told to stop. It still renews its session.
//   The keeper dies                       The front kills all the rest, before the session expires.
//
// The keeper starts in the front's process group, so that Ctrl-Z stops a wait for the lock. It
// leaves the group and the terminal when it starts the program (Child::Options::takes_over_group).
// From then on, signals for the job reach the front and the program, but not the keeper. It also
// has a name of its own, so that `killall pando` and `pkill -f "pando lock"` do not hit both.
#ifndef PANDO_CLIENTS_CLI_PROCESS_KEEPER_H_
#define PANDO_CLIENTS_CLI_PROCESS_KEEPER_H_

#include <chrono>
#include <functional>

#include "absl/status/status.h"
#include "cli/process/signals.h"

namespace pando::cli {

// Used by the main thread of the keeper's process.
class Keeper {
 public:
  // Forks, and returns in both processes. The keeper returns the result of `work`. The front waits
  // for the keeper's end, and returns its exit status (exit_code.h).
  // REQUIRES: this process has only one thread.
  static absl::Status Run(const std::function<absl::Status(Keeper*)>& work);

  // Returns true once either process has got INT or TERM, or the front has died.
  bool IsToldToStop();
  // Returns true once the front has said that nothing had told it to stop before the first call of
  // this method. A signal for the whole job may end the program before the front has reacted to it,
  // so IsToldToStop alone cannot show that the program has ended by itself. Does not wait.
  bool HasFrontConfirmed();
  // Makes the front exit with `exit_code`, and gives up the standard streams. The front's end is no
  // order to stop from then on. REQUIRES: HasFrontConfirmed.
  void DismissFront(int exit_code);
  // Returns when a signal or news of the front arrives, or after `timeout`.
  void Wait(std::chrono::milliseconds timeout);

 private:
  Keeper(Signals* signals, int front) : signals_(*signals), front_(front) {}

  Signals& signals_;
  // A socket. The keeper asks with one byte, and the front confirms with one byte. The end of the
  // front's stream tells the keeper to stop. A second byte from the keeper is the front's exit
  // code.
  const int front_;
  bool has_asked_ = false;
  bool is_confirmed_ = false;
  bool has_stream_ended_ = false;
  bool is_front_dismissed_ = false;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_PROCESS_KEEPER_H_
