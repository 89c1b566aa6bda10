// WaitCall: a call that waits until its place in a queue holds the lock (recipe/waiter.h). Used by
// Lock and Campaign.
//
// Posts one request to the inbox at a time, and watches the queue in between. If the wait times
// out, the place is released: the waiter then outlives the call. The place of a client that
// disconnects or cancels is kept, because the client may go on waiting at another server. If the
// claim has an id and no keep_place, it is kept only for a while (delayed_leaves.h). A caller whose
// role in the namespace is revoked loses its place.
#ifndef PANDO_API_WAIT_CALL_H_
#define PANDO_API_WAIT_CALL_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "api/call.h"
#include "api/waiter_steps.h"
#include "base/time.h"
#include "recipe/waiter.h"

namespace pando::api {

class WaitCall : public Call {
 public:
  explicit WaitCall(CallContext* context) : Call(context, Lifetime::kWhileServing) {}

  // Serves a LockRequest or a CampaignRequest.
  template <class Response, class Request>
  model::Error Serve(const Request& request, recipe::Mode mode) {
    encode_ = [this](const recipe::Place& place, const v1::ResponseHeader& header) {
      Response response;
      *response.mutable_header() = header;
      response.set_ownership_path(place.path);
      response.set_fencing_token(static_cast<int64_t>(place.token.value()));
      return Encode(&response);
    };
    keeps_place_ = request.keep_place();
    return Wait(
        request.name(), {.session = caller_.header.session, .id = request.claim_id(), .mode = mode},
        request.data(),
        request.has_wait_timeout_ms() ? std::optional(request.wait_timeout_ms()) : std::nullopt);
  }

 private:
  model::Error Wait(const std::string& name, const recipe::Claim& claim, const std::string& data,
                    std::optional<int64_t> wait_timeout_ms);
  model::Error OnReply(io::Completion& completion) override;
  void Advance() override;
  void OnCancelled() override;
  void Release() override { watch_.Close(); }
  void OnWatchFired(const model::Error& error);
  void OnTimeout();
  model::Error CheckRole() const { return CheckWriteRole(*server_, caller_, watched_); }
  // Releases the place of a call that has ended.
  void LeaveQueue(bool is_revoked, bool reply_is_pending);
  void Execute(recipe::Waiter::Step step);
  void EndWait(const model::Error& error);

  std::function<Buffer(const recipe::Place&, const v1::ResponseHeader&)> encode_;
  std::optional<recipe::Place> granted_;  // There is one once the waiter holds the lock.
  base::Instant due_;                     // when the wait ends
  bool keeps_place_ = false;              // as in LockRequest
  bool delays_leave_ = false;             // The call was cancelled, and its client may retry it.
  std::optional<recipe::Waiter> waiter_;
  std::string watched_;  // a path in the queue
  WaiterWatch watch_{this, [this](const model::Error& error) { OnWatchFired(error); }};
  model::Revision revision_;  // revision of the last reply
};

// Returns when a wait that begins now ends; kNever if an Instant cannot represent that.
base::Instant DeadlineAfter(base::Instant now, std::chrono::milliseconds wait);

}  // namespace pando::api

#endif  // PANDO_API_WAIT_CALL_H_
