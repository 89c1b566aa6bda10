// WaitCall: a call that waits until its place in a queue holds the lock (recipe/waiter.h). Used by
// Lock and Campaign.
//
// Posts one request to the inbox at a time, and watches the queue in between. If the wait times
// out, or the client cancels a claim with an id, the place is released: the waiter then outlives
// the call. Without such an id, the place of a client that disconnects is kept, because it may be
// waiting at another server. A caller whose role in the namespace is revoked loses its place.
#ifndef PANDO_API_WAIT_CALL_H_
#define PANDO_API_WAIT_CALL_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/core_call.h"
#include "api/waiter_steps.h"
#include "base/time.h"
#include "io/client.h"
#include "recipe/waiter.h"

namespace pando::api {

class WaitCall : public CoreCall, public OpenStream {
 public:
  using WriteResponse = std::function<void(model::Revision, const recipe::Place&)>;

  // Starts the call for a LockRequest or a CampaignRequest.
  template <class Request, class Response>
  static std::shared_ptr<Reactor> Start(const Call& call, const Request& request, recipe::Mode mode,
                                        Response* response) {
    auto write = [server = call.server(), response](model::Revision revision,
                                                    const recipe::Place& place) {
      server->WriteHeader(revision, {}, response->mutable_header());
      response->set_ownership_path(place.path);
      response->set_fencing_token(static_cast<int64_t>(place.token.value()));
    };
    return Start(
        call, request.header(), request.name(), {.id = request.claim_id(), .mode = mode},
        request.data(),
        request.has_wait_timeout_ms() ? std::optional(request.wait_timeout_ms()) : std::nullopt,
        std::move(write));
  }

  WaitCall(const Call& call, WriteResponse write);

  void OnReply(io::Completion& completion) override;
  void OnCancel() override;
  void OnDone() override;
  void GoAway() override;
  void OnNotServing() override;

 private:
  static std::shared_ptr<Reactor> Start(const Call& call, const v1::RequestHeader& header,
                                        const std::string& name, recipe::Claim claim,
                                        const std::string& data,
                                        std::optional<int64_t> wait_timeout_ms,
                                        WriteResponse write);

  void OnWatchFired(const model::Error& error);
  model::Error CheckRole() const { return CheckStillWriter(*server_, caller_, watched_); }
  void OnRevoked(const model::Error& error);
  void OnTimeout();
  void SetAlarm(std::optional<int64_t> wait_timeout_ms);
  void Execute(recipe::Waiter::Step step);
  void Post(io::Request request);
  // Ends the call but keeps its place, so that the client can wait on at another server.
  void Interrupt(const grpc::Status& status);
  void End(const model::Error& error);
  void FinishWith(const grpc::Status& status);

  const WriteResponse write_;

  Caller caller_;
  base::Instant due_;  // when the wait ends
  // Set from the time the request is accepted until there is nothing left to do.
  std::optional<recipe::Waiter> waiter_;
  std::string watched_;  // a path in the queue
  WaiterWatch watch_{server_, [this](const model::Error& error) { OnWatchFired(error); }};
  model::Revision revision_;  // revision of the last reply
  Alarm alarm_;
};

// Returns when a wait that begins now ends; kNever if an Instant cannot represent that.
base::Instant DeadlineAfter(base::Instant now, std::chrono::milliseconds wait);

}  // namespace pando::api

#endif  // PANDO_API_WAIT_CALL_H_
