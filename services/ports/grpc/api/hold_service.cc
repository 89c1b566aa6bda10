#include "api/hold_call.h"
#include "api/service.h"

namespace pando::api {
namespace {

model::Error ReleaseHold(UnaryCall* call, const v1::ReleaseRequest& in, v1::ReleaseResponse*) {
  PANDO_RETURN_IF_INVALID(CheckHolder(call->caller()));
  HoldToken token;
  PANDO_RETURN_IF_INVALID(token.Decode(in.resume_token(), call->server()->options().cluster()));
  token.ApplyTo(&call->caller());
  return call->Forward(call->CommandOf(model::CloseSession{token.session}));
}

}  // namespace

void AddHoldService(ServerState* server) {
  AddResponseStream(server, MethodOf("HoldService/Hold"), &HoldCall::Serve);
  AddUnary(server, MethodOf("HoldService/Release"), ReleaseHold);
}

}  // namespace pando::api
