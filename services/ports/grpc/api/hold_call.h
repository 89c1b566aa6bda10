// HoldCall is one Hold stream (hold.proto). It opens or resumes a session, renews it once, and
// then executes the steps of a recipe::Holder until it is time for the client to call again.
//
// Like every Call, it runs on the loop's thread, and the loop owns it until OnDone (api/call.h).
//
// Invariant: `holder_` exists only once a renewal of the session has succeeded.
//
// Invariant: a response is made only while `watch_` is open, because the state of the hold is known
// only then.
#ifndef PANDO_API_HOLD_CALL_H_
#define PANDO_API_HOLD_CALL_H_

#include <optional>

#include "api/call.h"
#include "api/hold_token.h"
#include "api/waiter_steps.h"
#include "pando/v1/hold.pb.h"
#include "recipe/holder.h"

namespace pando::api {

class HoldCall : public Call {
 public:
  explicit HoldCall(CallContext* context) : Call(context, Lifetime::kWhileServing) {}

  model::Error Serve(const v1::HoldRequest& request);

 private:
  // A Purpose is the tag of a request to the core, by which OnReply tells the replies apart.
  enum Purpose : uint8_t { kOpen, kRenew, kStep };

  model::Error ReadRequest();
  model::Error OnReply(io::Completion& completion) override;
  Buffer NextResponse() override;
  void Release() override;
  void Renew();
  void OnRenewed(const model::Reply& reply);
  void StartHolder();
  void Execute(recipe::Waiter::Step step);
  void Ask(Purpose purpose, recipe::Waiter::Step step);
  void OnWatchFired(model::Error error);

  const v1::HoldRequest* request_ = nullptr;
  recipe::Claim claim_{.id = 1};
  model::Create node_;
  HoldToken token_;
  // This is true if the request had a resume token, or a response with one has been made.
  bool client_has_token_ = false;
  std::optional<recipe::Holder> holder_;
  WaiterWatch watch_{this, [this](const model::Error& error) { OnWatchFired(error); }};
  // This is the time from the start of the call until the renewal was requested.
  base::Duration age_at_renewal_{0};
  // The session cannot expire until this long after the start of the call (`began_`).
  base::Duration certain_{0};
  // This is the highest revision of all replies so far.
  model::Revision revision_;
  // These two are from the reply to the renewal.
  model::Revision renewal_revision_;
  model::Revision renewal_stream_revision_;
  // This is true if the client has not yet been told of the renewal or the fencing token, or if a
  // fifth of the timeout has passed.
  bool response_due_ = false;
};

// Returns INVALID_ARGUMENT if the caller's header names a session: a hold has a session of its own.
model::Error CheckHolder(const Caller& caller);

}  // namespace pando::api

#endif  // PANDO_API_HOLD_CALL_H_
