#include "api/keep_alive.h"

#include <utility>

#include "base/check.h"
#include "pando/v1/session.pb.h"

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

model::Error KeepAliveCall::OnRequest(Buffer bytes) {
  received_ = server_->options().now();
  v1::KeepAliveRequest request;
  PANDO_RETURN_IF_INVALID(Parse(std::move(bytes), &request));
  PANDO_RETURN_IF_INVALID(Authorize(request.header()));
  if (!caller_.header.session) return SessionRequired();
  if (session_ && session_ != caller_.header.session) return SessionChanged();
  session_ = caller_.header.session;
  phase_ = Phase::kHeld;
  return {};
}

void KeepAliveCall::Advance() {
  if (phase_ != Phase::kHeld) return;
  io::RequestBatch batch =
      BatchOf({.token_hash = caller_.token_hash, .body = io::KeepAlive{session_}});
  if (PostWithBackpressure(&batch)) phase_ = Phase::kAsked;
}

model::Error KeepAliveCall::OnReply(io::Completion& completion) {
  const model::Reply& reply = completion.reply;
  phase_ = Phase::kIdle;
  CountOperation(received_, reply.error);
  v1::KeepAliveResponse response;
  WriteHeader(reply.revision, completion.stream_revision, response.mutable_header());
  if (const auto* result = std::get_if<model::SessionResult>(&reply.result);
      reply.ok() && result != nullptr) {
    response.set_state(v1::SESSION_STATE_OK);
    response.set_time_left_ms(result->time_left_ms);
  } else if (reply.error.reason == Reason::kSessionExpired) {
    response.set_state(v1::SESSION_STATE_EXPIRED);
    EndWith({});
  } else if (IsUnknown(reply.error.reason)) {
    response.set_state(v1::SESSION_STATE_NO_LEADER);
  } else {
    CHECK(!reply.ok());
    EndWithStatus(ToStatus(reply));  // The error is in the audit log already.
    return {};
  }
  SetResponse(Encode(&response));
  return {};
}

}  // namespace pando::api
