// This file declares the services of the gRPC port, and the functions with which they add their
// methods to the port's routes.
#ifndef PANDO_API_SERVICE_H_
#define PANDO_API_SERVICE_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "api/call.h"
#include "api/method.h"
#include "api/unary.h"

namespace pando::api {

// Each of these adds the service that is defined in the file of the same name in protos/pando/v1.
void AddClusterService(ServerState* server);
void AddElectionService(ServerState* server);
void AddHistoryService(ServerState* server);
void AddHoldService(ServerState* server);
void AddInspectionService(ServerState* server);
void AddLockService(ServerState* server);
void AddNamespaceService(ServerState* server);
void AddSessionService(ServerState* server);
void AddTreeService(ServerState* server);
// These are standard services of gRPC.
void AddHealthService(ServerState* server);
void AddReflectionService(ServerState* server);

inline void AddRoute(ServerState* server, Route route) {
  std::string path = std::string("/pando.v1.").append(route.method->name);
  server->routes()->emplace(std::move(path), std::move(route));
}

// Adds a method with one request. `serve(call, request)` is called once the request is parsed and
// its caller is authorized. The request lasts until the call ends or drops it.
template <class CallType, class In, class Serve>
void AddMethod(ServerState* server, const Method& method, Route::Kind kind, Serve serve) {
  const auto start = [serve](CallContext* context, Buffer bytes) {
    const auto call = std::make_shared<CallType>(context);
    call->Start([&]() -> model::Error {
      auto request = std::make_unique<In>();
      const In& in = *request;
      PANDO_RETURN_IF_INVALID(call->Parse(std::move(bytes), request.get()));
      call->KeepRequest(std::move(request));
      PANDO_RETURN_IF_INVALID(call->Authorize(in.header()));
      return std::invoke(serve, call.get(), in);
    });
  };
  AddRoute(server, {kind, start, &method});
}

template <class CallType, class In, class Out>
void AddUnary(ServerState* server, const Method& method,
              model::Error (*serve)(CallType*, const In&, Out*)) {
  AddMethod<CallType, In>(server, method, Route::Kind::kUnary,
                          [serve](CallType* call, const In& in) {
                            return serve(call, in, call->template NewResponse<Out>());
                          });
}

template <class CallType, class In>
void AddResponseStream(ServerState* server, const Method& method,
                       model::Error (CallType::*serve)(const In&)) {
  AddMethod<CallType, In>(server, method, Route::Kind::kResponseStream, serve);
}

// Adds a method with streams in both directions. CallType parses and authorizes each request
// itself.
template <class CallType>
void AddBothStreams(ServerState* server, const Method& method) {
  const auto start = [](CallContext* context, Buffer) {
    std::make_shared<CallType>(context)->Start([] { return model::Error(); });
  };
  AddRoute(server, {Route::Kind::kBothStreams, start, &method});
}

}  // namespace pando::api

#endif  // PANDO_API_SERVICE_H_
