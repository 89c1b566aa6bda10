#include "api/keep_alive.h"

#include <utility>

#include "api/errors.h"
#include "api/raw.h"
#include "base/check.h"

namespace pando::api {
namespace {

using model::Reason;

// Whether the session may still be alive, and this server just cannot tell.
bool IsUnknown(Reason reason) {
  switch (reason) {
    case Reason::kNoLeader:
    case Reason::kBehind:
    case Reason::kTimeout:
    case Reason::kOverloaded:
    case Reason::kNoSpace:
      return true;
    default:
      return false;
  }
}

}  // namespace

std::shared_ptr<Reactor> KeepAliveCall::Start(ServerState* server, CallContext* context) {
  const auto call = std::make_shared<KeepAliveCall>(
      Call(server, MethodOf("SessionService/KeepAlive"), *context, nullptr));
  call->Proceed();
  server->AddStream(call);
  return call;
}

void KeepAliveCall::OnReadDone(bool ok) {
  CHECK(phase_ == Phase::kReading);
  phase_ = Phase::kIdle;
  if (ok && !final_status_) {
    phase_ = Phase::kHeld;
    began_ = server_->options().now();
    if (const model::Error error = ReadMessage(); error.ok()) {
      PostKeepAlive();
    } else {
      EndWith(ToStatus(error));
    }
  } else if (!ok) {
    EndWith(grpc::Status::OK);
  }
  Proceed();
}

model::Error KeepAliveCall::ReadMessage() {
  v1::KeepAliveRequest request;
  PANDO_RETURN_IF_INVALID(ParseMessage(&input_, &request));
  caller_ = {};
  PANDO_RETURN_IF_INVALID(call_.Authorize(request.header(), &caller_));
  if (!caller_.header.session) return SessionRequired();
  if (session_ && session_ != caller_.header.session) return SessionChanged();
  session_ = caller_.header.session;
  return {};
}

void KeepAliveCall::PostKeepAlive() {
  if (inbox_full_) return;
  io::RequestBatch batch;
  batch.sink = shared_from_this();
  batch.requests.push_back({.token_hash = caller_.token_hash, .body = io::KeepAlive{session_}});
  inbox_full_ = !server_->loop()->TryPost(std::move(batch), weak_from_this());
  if (!inbox_full_) phase_ = Phase::kAsked;
}

void KeepAliveCall::Pump() {
  inbox_full_ = false;
  if (phase_ == Phase::kHeld && !final_status_) PostKeepAlive();
  Proceed();
}

void KeepAliveCall::Deliver(std::vector<io::Completion> completions) {
  CHECK(completions.size() == 1);
  const io::Completion& completion = completions.front();
  const Reason reason = completion.reply.error.reason;
  if (phase_ != Phase::kAsked || finished()) return;
  phase_ = Phase::kIdle;
  call_.RecordResult(began_, completion.reply.error);
  if (!final_status_) {
    response_.Clear();
    server_->WriteHeader(completion.reply.revision, completion.stream_revision,
                         response_.mutable_header());
    if (const auto* result = std::get_if<model::SessionResult>(&completion.reply.result);
        completion.reply.ok() && result != nullptr) {
      response_.set_state(v1::SESSION_STATE_OK);
      response_.set_time_left_ms(result->time_left_ms);
      phase_ = Phase::kWriting;
    } else if (reason == Reason::kSessionExpired) {
      response_.set_state(v1::SESSION_STATE_EXPIRED);
      phase_ = Phase::kWriting;
      EndWith(grpc::Status::OK);
    } else if (IsUnknown(reason)) {
      response_.set_state(v1::SESSION_STATE_NO_LEADER);
      phase_ = Phase::kWriting;
    } else {
      CHECK(!completion.reply.ok());
      EndWith(ToStatus(completion.reply));
    }
    if (phase_ == Phase::kWriting) StartWrite(&response_);
  }
  Proceed();
}

void KeepAliveCall::OnWriteDone(bool ok) {
  CHECK(phase_ == Phase::kWriting);
  phase_ = Phase::kIdle;
  if (!ok) EndWith(grpc::Status::CANCELLED);
  Proceed();
}

void KeepAliveCall::OnCancel() {
  EndWith(grpc::Status::CANCELLED);
  Proceed();
}

void KeepAliveCall::GoAway() {
  EndWith(GoingAway());
  Proceed();
}

void KeepAliveCall::OnNotServing() {
  EndWith(NotServing());
  Proceed();
}

void KeepAliveCall::OnDone() { server_->RemoveStream(this); }

void KeepAliveCall::EndWith(grpc::Status status) {
  if (!final_status_) final_status_ = std::move(status);
}

void KeepAliveCall::Proceed() {
  if (finished()) return;
  if (final_status_) {
    if (phase_ == Phase::kWriting) return;
    Finish(*final_status_);
    return;
  }
  if (phase_ == Phase::kIdle) {
    phase_ = Phase::kReading;
    StartRead(&input_);
  }
}

}  // namespace pando::api
