// Restart: replaces this process by a new pandod with the same arguments and process id, so that
// damage found while running is repaired as at a start, and needs no supervisor.
//
// The main thread does it, because a new program inherits the signal mask and the scheduling policy
// of the calling thread. SIGHUP wakes it. An environment variable tells the new program why.
#ifndef PANDO_SERVER_RESTART_H_
#define PANDO_SERVER_RESTART_H_

#include <optional>
#include <string>

#include "base/mutex.h"
#include "base/time.h"
#include "server/damage.h"

namespace pando::server {

// After this many restarts in a row, each within a minute of the one before, repairs do not help.
inline constexpr int kQuickRestartsMax = 5;

class Restart {
 public:
  // After a restart, closes the descriptors that the earlier program had opened. REQUIRES: called
  // by main before it opens a file or starts a thread. `argv` must outlive this object.
  explicit Restart(char* const* argv);

  // What the earlier program had found; none unless this is a restart.
  const std::optional<Damage>& cause() const { return cause_; }

  // Asks the main thread to restart, and blocks until it does. Exits with status 70 instead if the
  // server is being stopped, or after kQuickRestartsMax. Any other thread may call it.
  [[noreturn]] void Request(Damage damage) PANDO_EXCLUDES(mutex_);
  // Main thread only, after SIGHUP. Returns if no restart is requested.
  void RunIfRequested() PANDO_EXCLUDES(mutex_);
  // Main thread only, when it begins to stop the server.
  void Forbid() PANDO_EXCLUDES(mutex_);

 private:
  char* const* const argv_;
  const base::Instant started_;
  std::string inherited_;  // the descriptors that the first program was started with: "0,1,2"
  int restarts_ = 0;       // in a row, up to this program
  std::optional<Damage> cause_;

  base::Mutex mutex_;
  base::CondVar forbidden_changed_;
  std::optional<Damage> requested_ PANDO_GUARDED_BY(mutex_);
  bool forbidden_ PANDO_GUARDED_BY(mutex_) = false;
};

}  // namespace pando::server

#endif  // PANDO_SERVER_RESTART_H_
