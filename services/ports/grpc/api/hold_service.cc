#include "api/hold_service.h"

#include <memory>

#include "api/hold_call.h"
#include "api/unary.h"

namespace pando::api {

HoldService::HoldService(ServerState* server) : Service(server) {
  Add(MethodOf("HoldService/Hold"), &HoldService::Hold);
  Add(MethodOf("HoldService/Release"), &HoldService::Release);
}

std::shared_ptr<Reactor> HoldService::Hold(CallContext* context, const v1::HoldRequest* request) {
  auto call = std::make_shared<HoldCall>(
      Call(server_, MethodOf("HoldService/Hold"), *context, request), *request);
  call->Start(*context);
  return call;
}

std::shared_ptr<Reactor> HoldService::Release(CallContext* context,
                                              const v1::ReleaseRequest* request,
                                              v1::ReleaseResponse* response) {
  const Call call(server_, MethodOf("HoldService/Release"), *context, request);
  Caller caller;
  HoldToken token;
  model::Error error = AuthorizeHolder(call, request->header(), &caller);
  if (error.ok()) error = token.Decode(request->resume_token(), server_->options().cluster());
  if (!error.ok()) return UnaryCall::Fail(call, error);
  token.ApplyTo(&caller);
  return UnaryCall::Post(
      call, MakeCommand(*server_, caller, call.Deadline(), model::CloseSession{token.session}),
      MakeResponseWriter(server_, response, [](const model::Reply&, v1::ReleaseResponse*) {}));
}

}  // namespace pando::api
