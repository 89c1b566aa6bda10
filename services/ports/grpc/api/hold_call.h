// HoldCall is one Hold stream (hold.proto). It opens or resumes a session, renews it at intervals,
// and meanwhile executes the steps of a recipe::Holder.
#ifndef PANDO_API_HOLD_CALL_H_
#define PANDO_API_HOLD_CALL_H_

#include <optional>

#include "api/hold_token.h"
#include "api/stream_call.h"
#include "api/waiter_steps.h"
#include "pando/v1/hold.pb.h"
#include "recipe/holder.h"

namespace pando::api {

class HoldCall : public StreamCall {
 public:
  // `request` must last as long as the call.
  HoldCall(const Call& call, const v1::HoldRequest& request)
      : StreamCall(call), request_(request) {}

  void Start(const CallContext& context) PANDO_EXCLUDES(mutex_);
  void OnNotServing() override PANDO_EXCLUDES(mutex_);

 private:
  // The tags of requests. A renewal and a step can be in progress at the same time.
  enum Purpose : uint8_t { kOpen, kRenew, kStep };

  model::Error Begin(const CallContext& context) PANDO_REQUIRES(mutex_);
  model::Error ReadRequest();
  void TakeReply(io::Completion& completion) override PANDO_REQUIRES(mutex_);
  bool WriteNext() override PANDO_REQUIRES(mutex_);
  void Release() override PANDO_REQUIRES(mutex_);
  void Renew() PANDO_REQUIRES(mutex_);
  void RenewAfter(base::Duration delay);
  void OnRenewed(const model::Reply& reply) PANDO_REQUIRES(mutex_);
  void StartHolder() PANDO_REQUIRES(mutex_);
  void Execute(recipe::Waiter::Step step) PANDO_REQUIRES(mutex_);
  void Ask(Purpose purpose, recipe::Waiter::Step step) PANDO_REQUIRES(mutex_);
  void OnWatchFired(model::Error error) PANDO_EXCLUDES(mutex_);

  // Only the loop's thread uses the fields.
  const v1::HoldRequest& request_;
  const base::Instant began_ = server_->options().now();
  Caller caller_;
  recipe::Claim claim_{.id = 1};
  model::Create node_;
  HoldToken token_;
  bool client_has_token_ = !request_.resume_token().empty();
  std::optional<recipe::Holder> holder_;
  WaiterWatch watch_{server_, [this](const model::Error& error) { OnWatchFired(error); }};
  Alarm renewal_{server_->loop()};
  base::Duration age_at_renewal_{0};
  base::Duration certain_{0};  // This counts from began_.
  model::Revision revision_;
  bool response_due_ = false;
};

// As Call::Authorize, but it also refuses a header that names a session.
model::Error AuthorizeHolder(const Call& call, const v1::RequestHeader& header, Caller* out);

}  // namespace pando::api

#endif  // PANDO_API_HOLD_CALL_H_
