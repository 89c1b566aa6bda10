#include "api/wait_call.h"

#include <algorithm>
#include <utility>

#include "acl/permission.h"
#include "base/check.h"

namespace pando::api {
namespace {

// The write that leaves a queue has the place's path this many times.
constexpr size_t kPathsOfLeave = 4;

}  // namespace

// Compares in milliseconds, because `wait` may exceed the range of Duration.
base::Instant DeadlineAfter(base::Instant now, std::chrono::milliseconds wait) {
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(base::kNever - now);
  return wait < left ? now + wait : base::kNever;
}

model::Error WaitCall::Wait(const std::string& name, const recipe::Claim& claim,
                            const std::string& data, std::optional<int64_t> wait_timeout_ms) {
  if (!claim.session) return SessionRequired();
  PANDO_RETURN_IF_INVALID(CheckPath(name));
  PANDO_RETURN_IF_INVALID(recipe::CheckClaim(claim));
  if (wait_timeout_ms && *wait_timeout_ms < 0)
    return InvalidArgument("wait_timeout_ms is negative");
  PANDO_RETURN_IF_INVALID(CheckClaimData(*server_, name, data));
  SetTenant(name);
  PANDO_RETURN_IF_INVALID(CountStream());
  context_->ListenForEnd();
  // A retry must take a place again, and not get the reply to the first attempt. The request
  // therefore has no id.
  caller_.header.request = {};
  waiter_.emplace(NewWaiter(server_, caller_, name, claim, data));
  if (wait_timeout_ms == 0) waiter_->OnTimeout();
  const base::Instant now = server_->options().now();
  due_ = keeps_place_ ? base::kNever : deadline();
  if (wait_timeout_ms) {
    due_ = std::min(due_, DeadlineAfter(now, std::chrono::milliseconds(*wait_timeout_ms)));
  }
  if (due_ != base::kNever) SetAlarm(due_ - now, [this] { OnTimeout(); });
  Execute(keeps_place_ ? waiter_->StartOrResume() : waiter_->Start());
  return {};
}

model::Error WaitCall::OnReply(io::Completion& completion) {
  revision_ = std::max(revision_, completion.reply.revision);
  PANDO_RETURN_IF_INVALID(CountPage(completion.reply));
  Execute(waiter_->OnReply(completion.reply));
  return {};
}

void WaitCall::Advance() {
  v1::ResponseHeader header;
  if (!granted_ || !TryWriteHeader(revision_, &header)) return;
  SetResponse(encode_(*granted_, header));
  EndWith({});
}

void WaitCall::OnWatchFired(const model::Error& error) {
  const model::Error denied =
      error.reason == model::Reason::kPermissionDenied ? error : CheckRole();
  if (!denied.ok()) {
    EndWith(denied);
    return LeaveQueue(/*is_revoked=*/true, /*reply_is_pending=*/false);
  }
  if (!error.ok()) return EndWait(error);
  Execute(waiter_->OnDeleted());
}

void WaitCall::OnTimeout() {
  waiter_->OnTimeout();
  if (watch_.Close()) OnWatchFired({});  // Otherwise a reply is pending.
}

void WaitCall::OnCancelled() {
  // If the client's own clock ended the call, that is a timeout, too.
  const bool may_be_retried = server_->options().now() < due_;
  if (may_be_retried && !waiter_->LeavesWithItsCaller()) return;
  const bool is_revoked = !CheckRole().ok();
  delays_leave_ = may_be_retried && !is_revoked && !server_->stopping();
  LeaveQueue(is_revoked, /*reply_is_pending=*/!watch_.Close() && !granted_);
}

// A revoked caller cannot release its place, which would block the queue until its session ends.
void WaitCall::LeaveQueue(bool is_revoked, bool reply_is_pending) {
  TakeRepliesAfterEnd();
  if (is_revoked) caller_.identities.push_back(acl::kSuper);
  waiter_->Cancel();
  if (!reply_is_pending) Execute(waiter_->OnDeleted());
}

void WaitCall::Execute(recipe::Waiter::Step step) {
  if (auto* watch = std::get_if<recipe::Waiter::Watch>(&step)) {
    watched_ = watch->targets.front().path;
    StopRenewing();
    return watch_.Open(std::move(*watch));
  }
  if (const auto* done = std::get_if<recipe::Waiter::Done>(&step)) {
    CHECK(!ending() || !done->error.ok());
    if (!done->error.ok()) return EndWait(done->error);
    granted_ = done->place;
    return;
  }
  const bool writes = std::holds_alternative<recipe::Waiter::Write>(step);
  io::Request request = RequestOf(*server_, caller_, std::move(step));
  // The only write of a cancelled waiter is the one that leaves the queue.
  if (writes && delays_leave_) {
    const size_t bytes = sizeof request + kPathsOfLeave * request_bytes_;
    return server_->delayed_leaves()->Add(std::move(request), bytes);
  }
  // Only the first steps can be refused for overload. No client would repeat the request of a call
  // that has ended, and a caller that has waited must not lose its turn to a burst of other
  // requests.
  if (ending() || !renews_session()) return server_->inbox()->Post(BatchOf(std::move(request)));
  EndIfError(TryPost(std::move(request)));
}

// A client that repeated the call after a timeout would wait for as long again.
void WaitCall::EndWait(const model::Error& error) {
  if (error.reason == model::Reason::kTimeout) return EndWithStatus(ToFinalStatus(error), error);
  EndWith(error);
}

}  // namespace pando::api
