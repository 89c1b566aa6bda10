// HoldCall is one Hold stream (hold.proto). It opens or resumes a session, renews it at intervals,
// and meanwhile executes the steps of a recipe::Holder.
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
  // The tags of requests. A renewal and a step can be in progress at the same time.
  enum Purpose : uint8_t { kOpen, kRenew, kStep };

  model::Error ReadRequest();
  model::Error OnReply(io::Completion& completion) override;
  Buffer NextResponse() override;
  void Release() override;
  void Renew();
  void RenewAfter(base::Duration delay);
  void OnRenewed(const model::Reply& reply);
  void StartHolder();
  void Execute(recipe::Waiter::Step step);
  void Ask(Purpose purpose, recipe::Waiter::Step step);
  void OnWatchFired(model::Error error);

  const v1::HoldRequest* request_ = nullptr;
  recipe::Claim claim_{.id = 1};
  model::Create node_;
  HoldToken token_;
  bool client_has_token_ = false;
  std::optional<recipe::Holder> holder_;
  WaiterWatch watch_{this, [this](const model::Error& error) { OnWatchFired(error); }};
  base::Duration age_at_renewal_{0};
  base::Duration certain_{0};  // This counts from began_.
  model::Revision revision_;   // This is the newest of all replies.
  // These two are from the reply to the last successful renewal.
  model::Revision renewal_revision_;
  model::Revision renewal_stream_revision_;
  bool response_due_ = false;
};

// Refuses a caller whose header names a session.
model::Error CheckHolder(const Caller& caller);

}  // namespace pando::api

#endif  // PANDO_API_HOLD_CALL_H_
