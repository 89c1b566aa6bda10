// The server's side of the calls Lock and Unlock. They execute the steps of the real recipe::Waiter
// and recipe::Releaser at one SimServer, as the gRPC port does. A call ends with its server's
// process, and its caller then gets no answer. Single-threaded.
#ifndef PANDO_SIM_LOCK_CALLS_H_
#define PANDO_SIM_LOCK_CALLS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/client.h"
#include "recipe/releaser.h"
#include "recipe/waiter.h"
#include "sim/client_context.h"

namespace pando::sim {

inline constexpr const char* kLockName = "/lock";

// Returns a request of the session, whose token is that of all simulated sessions.
io::Request CommandOfSession(model::SessionId session, model::CommandBody body);
io::Request KeepAliveOf(model::SessionId session);

class LockCall : public io::ReplySink, public std::enable_shared_from_this<LockCall> {
 public:
  using OnDone = std::function<void(const recipe::Waiter::Done&)>;

  LockCall(ClientContext* context, SimServer* server, const recipe::Claim& claim, OnDone on_done);

  // The call arrives now. Its deadline is `timeout` later, however long it was on its way. The wait
  // ends a little before the deadline, or after `wait` if that is sooner.
  void Start(base::Duration timeout, base::Duration wait);
  // The same for a call with keep_place. Its wait ends only after `wait`, if there is one. Without
  // one, the run fails if the call gives up its place.
  void StartKeepingPlace(base::Duration timeout, std::optional<base::Duration> wait);
  // Says that the client has released the claim. The run then fails if this call joins the queue.
  void MarkReleased() { is_released_ = true; }
  void Deliver(std::vector<io::Completion> completions) override;

 private:
  class Outbox;

  bool IsAlive() const { return server_->running() && server_->incarnation() == incarnation_; }
  void Execute(recipe::Waiter::Step step);
  void Post(io::Request request);
  void OpenWatch(recipe::Waiter::Watch watch);
  // Closes the watch and lets the waiter go on. Does nothing while a reply is pending.
  void Wake();

  ClientContext* const context_;
  SimServer* const server_;
  const uint64_t incarnation_;
  const OnDone on_done_;
  recipe::Waiter waiter_;
  std::optional<model::StreamId> stream_;  // There is one while the waiter watches the queue.
  bool is_released_ = false;
  bool must_keep_place_ = false;
  bool is_abandoned_ = false;  // The caller has gone, and the call takes no further step.
};

class UnlockCall : public io::ReplySink, public std::enable_shared_from_this<UnlockCall> {
 public:
  using OnDone = std::function<void(const model::Error&)>;

  // With `records_claim`, the writes set Command::released_claim.
  UnlockCall(ClientContext* context, SimServer* server, const recipe::Claim& claim,
             bool records_claim, OnDone on_done);

  // The call arrives now, and takes no further step after `timeout`.
  void Start(base::Duration timeout);
  void Deliver(std::vector<io::Completion> completions) override;

 private:
  void Execute(recipe::Releaser::Step step);

  ClientContext* const context_;
  SimServer* const server_;
  const model::SessionId session_;
  const bool records_claim_;
  const OnDone on_done_;
  recipe::Releaser releaser_;
  base::Instant deadline_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_LOCK_CALLS_H_
