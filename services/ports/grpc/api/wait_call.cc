#include "api/wait_call.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/permission.h"
#include "api/errors.h"
#include "base/check.h"
#include "base/mutex.h"
#include "model/limits.h"

namespace pando::api {
namespace {

using model::Error;
using model::Reason;

}  // namespace

std::shared_ptr<Reactor> WaitCall::Start(const Call& call, const v1::RequestHeader& header,
                                         const std::string& name, recipe::Claim claim,
                                         const std::string& data,
                                         std::optional<int64_t> wait_timeout_ms,
                                         WriteResponse write) {
  const auto self = std::make_shared<WaitCall>(call, std::move(write));
  Error error = call.Authorize(header, &self->caller_);
  if (error.ok() && !self->caller_.header.session) {
    error = SessionRequired();
  }
  claim.session = self->caller_.header.session;
  if (error.ok()) error = CheckPath(name);
  if (error.ok()) error = recipe::CheckClaim(claim);
  if (error.ok() && wait_timeout_ms && *wait_timeout_ms < 0) {
    error = InvalidArgument("wait_timeout_ms is negative");
  }
  if (error.ok()) error = CheckPlaceData(*call.server(), name, data);
  if (error.ok()) {
    InboxQuota* const quota = call.server()->loop()->inbox_quota();
    error = call.server()->CountStream(self.get(), quota->TenantOf(name, self->caller_.identities));
  }
  if (!error.ok()) {
    self->End(error);
    return self;
  }
  // A retry must take a place again, and not get the reply to the first attempt. The request
  // therefore has no id.
  self->caller_.header.request = {};
  self->waiter_.emplace(NewWaiter(call.server(), self->caller_, name, claim, data));
  if (wait_timeout_ms == 0) self->waiter_->OnTimeout();
  self->SetAlarm(wait_timeout_ms);
  call.server()->AddStream(self);  // first, so that it misses no outage that follows its request
  if (!self->finished()) self->Execute(self->waiter_->Start());
  return self;
}

// Compares in milliseconds, because `wait` may exceed the range of Duration.
base::Instant DeadlineAfter(base::Instant now, std::chrono::milliseconds wait) {
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(base::kNever - now);
  return wait < left ? now + wait : base::kNever;
}

WaitCall::WaitCall(const Call& call, WriteResponse write)
    : CoreCall(call), write_(std::move(write)), alarm_(server_->loop()) {
  ListenForCancel();
}

void WaitCall::SetAlarm(std::optional<int64_t> wait_timeout_ms) {
  const base::Instant now = server_->options().now();
  due_ = call_.Deadline();
  if (wait_timeout_ms) {
    due_ = std::min(due_, DeadlineAfter(now, std::chrono::milliseconds(*wait_timeout_ms)));
  }
  if (due_ != base::kNever) alarm_.Set(due_ - now, [this] { OnTimeout(); });
}

// --- Events -----------------------------------------------------------------------------------

void WaitCall::OnReply(io::Completion& completion) {
  if (!waiter_) return;
  const model::Reply& reply = completion.reply;
  revision_ = std::max(revision_, reply.revision);
  Execute(waiter_->OnReply(reply));
}

void WaitCall::OnWatchFired(const Error& error) {
  if (error.reason == Reason::kPermissionDenied) return OnRevoked(error);
  if (const Error denied = CheckRole(); !denied.ok()) return OnRevoked(denied);
  if (!error.ok()) return End(error);
  Execute(waiter_->OnDeleted());
}

// The caller can no longer release its place, which would block the queue until its session ends.
void WaitCall::OnRevoked(const Error& error) {
  call_.RecordResult(error);
  FinishWith(ToStatus(error));
  caller_.identities.push_back(acl::kSuper);
  waiter_->Cancel();
  Execute(waiter_->OnDeleted());
}

void WaitCall::OnTimeout() {
  waiter_->OnTimeout();
  if (!watch_.is_open()) return;  // a reply is pending
  watch_.Close();
  if (const Error denied = CheckRole(); !denied.ok()) return OnRevoked(denied);
  Execute(waiter_->OnDeleted());
}

void WaitCall::OnCancel() {
  call_.RecordCancelled();
  const bool watching = watch_.is_open();
  FinishWith(grpc::Status::CANCELLED);
  // If the client's own clock ended the call, that is a timeout, too.
  if (waiter_->claim().id == 0 && server_->options().now() < due_) {
    waiter_.reset();
    return;
  }
  if (!CheckRole().ok()) caller_.identities.push_back(acl::kSuper);
  waiter_->Cancel();
  if (watching) Execute(waiter_->OnDeleted());
}

void WaitCall::GoAway() { Interrupt(GoingAway()); }

void WaitCall::OnNotServing() { Interrupt(NotServing()); }

void WaitCall::Interrupt(const grpc::Status& status) {
  if (finished()) return;
  call_.RecordResult({});
  FinishWith(status);
  waiter_.reset();
}

void WaitCall::OnDone() { server_->RemoveStream(this); }

// --- Actions ----------------------------------------------------------------------------------

void WaitCall::Execute(recipe::Waiter::Step step) {
  if (auto* watch = std::get_if<recipe::Waiter::Watch>(&step)) {
    watched_ = watch->targets.front().path;
    watch_.Open(caller_, std::move(*watch));
  } else if (const auto* done = std::get_if<recipe::Waiter::Done>(&step)) {
    CHECK(!finished() || !done->error.ok());
    if (done->error.ok()) write_(revision_, done->place);
    End(done->error);
  } else {
    Post(RequestOf(*server_, caller_, std::move(step)));
  }
}

void WaitCall::Post(io::Request request) {
  // No client would repeat the request of a call that has finished.
  if (finished()) return server_->inbox()->Post(BatchOf(std::move(request)));
  if (const Error error = TryPost(std::move(request)); !error.ok()) End(error);
}

void WaitCall::End(const Error& error) {
  waiter_.reset();
  if (finished()) return;
  call_.RecordResult(error);
  const bool wait_is_over = error.reason == Reason::kTimeout;
  FinishWith(wait_is_over ? ToFinalStatus(error) : ToStatus(error));
}

void WaitCall::FinishWith(const grpc::Status& status) {
  watch_.Close();
  alarm_.Cancel();
  Finish(status);
}

}  // namespace pando::api
