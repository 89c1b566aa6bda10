// Claim: one acquisition of a lock or a leadership, from the wait to the release.
//
//   waiting ──► granted ──watch──► held ──► released, or lost
//      ▲           │
//      └───────────┘  the place was deleted before the caller got it: wait again, with a new id
//
// Used by the session's thread only, except for the section marked thread-safe.
#ifndef PANDO_CLIENTS_CPP_SRC_CLAIM_H_
#define PANDO_CLIENTS_CPP_SRC_CLAIM_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>

#include "absl/status/status.h"
#include "core.h"
#include "loop.h"
#include "outcome.h"
#include "pando/client/internal/unary.h"
#include "pando/client/options.h"
#include "repeated_call.h"
#include "subscription.h"

namespace pando::client {

class Claim final : public std::enable_shared_from_this<Claim> {
 public:
  // `mode`: nullopt for an election.
  Claim(std::shared_ptr<Core> core, std::string name, std::optional<LockMode> mode,
        WaitOptions options);

  // --- Thread-safe ------------------------------------------------------------------------------

  // Waits until it is held. After an error, the place is given up in the background. Call once.
  // `on_successor`: if the session is lost, waits for the next one and uses that.
  absl::Status Acquire(bool on_successor);
  // Gives up the place, and waits for the answer. After an error, the request is repeated in the
  // background.
  absl::Status Release();
  void ReleaseAsync();

  // Constant once it is held.
  const std::string& ownership_path() const { return ownership_path_; }
  int64_t fencing_token() const { return fencing_token_; }

  // This checks the lease against the clock. After the process was paused, the caller may run
  // before the session's thread has noticed the loss.
  bool is_held() const {
    return !released_ && !lost_.stop_requested() && core_->time_left().count() > 0;
  }
  std::stop_token lost();
  absl::Status loss() const { return lost_.stop_requested() ? loss_ : absl::OkStatus(); }
  Core* core() const { return core_.get(); }

 private:
  void Wait();
  template <class Stub, class Request, class Response>
  void Wait(internal::UnaryMethod<Stub, Request, Response> method, Request request);
  void Granted(const std::string& ownership_path, int64_t fencing_token);
  // Watches the node, and checks it while the watch is refused or its stream has stalled.
  void Watch();
  void Poll();
  void Check();
  void Confirmed();
  // The node no longer exists.
  void Gone();
  // Ends the wait, or reports the loss.
  void Fail(const absl::Status& why);
  void SignalLoss();
  // Leaves the queue, and passes the first answer to `done`. The session's heartbeats would keep
  // the place alive, so the request is repeated until it succeeds or the session ends.
  void MakeWay(Core::Done done = nullptr);
  // Stops waiting and watching.
  void Stop();
  void Leave(Core::Done done);
  template <class Stub, class Request, class Response>
  void Leave(internal::UnaryMethod<Stub, Request, Response> method, Core::Done done);

  std::shared_ptr<Core> core_;  // constant once the wait has begun
  const std::string name_;
  const std::optional<LockMode> mode_;
  const WaitOptions options_;
  std::optional<Loop::Clock::time_point> deadline_;  // of the wait
  int64_t id_ = 0;
  std::string ownership_path_;  // empty: not granted
  int64_t fencing_token_ = 0;
  std::weak_ptr<RepeatedCall> wait_;
  std::shared_ptr<Subscription> watch_;
  bool was_held_ = false;
  bool stopped_ = false;
  bool has_left_ = false;             // a server has confirmed it
  int attempts_count_ = 0;            // of Lock or Campaign with id_
  bool was_refused_entry_ = false;    // a server has refused the only attempt
  bool is_repeat_scheduled_ = false;  // a repetition of MakeWay is pending
  Outcome acquired_;
  std::atomic<bool> released_{false};
  absl::Status loss_;  // set before lost_
  std::stop_source lost_;
  std::mutex mutex_;
  bool has_token_ = false;  // lost() was called; guarded by mutex_
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_CLAIM_H_
