// Serves grpc.health.v1.Health, for the server as a whole and for each of its services by name. All
// have the same status, ServerState::serving().
#include <google/protobuf/wrappers.pb.h>

#include <memory>
#include <optional>
#include <utility>

#include "api/service.h"

namespace pando::api {
namespace {

// The messages of the health service have one field each, with the number 1. These two wrapper
// types have the same encoding, so they stand in for generated code.
using HealthRequest = google::protobuf::StringValue;
using HealthResponse = google::protobuf::Int32Value;
enum HealthStatus : uint8_t { kServing = 1, kNotServing = 2, kServiceUnknown = 3 };

// HealthCall serves both methods of the service. Check ends after the first response, and Watch
// sends another whenever the status changes.
class HealthCall : public Call {
 public:
  explicit HealthCall(CallContext* context)
      : Call(context, context->is_unary() ? Lifetime::kUntilAnswered : Lifetime::kUntilShutdown) {}

  model::Error Serve(Buffer bytes) {
    HealthRequest request;
    PANDO_RETURN_IF_INVALID(Parse(std::move(bytes), &request));
    known_ = request.value().empty() || server_->Services().contains(request.value());
    if (*known_ || !context_->is_unary()) return {};
    EndWithStatus({grpc::StatusCode::NOT_FOUND,
                   "this server has no service of that name: name one like pando.v1.TreeService, "
                   "or none for the whole server"});
    return {};
  }

 private:
  // Reports the status once more before the stream ends, so that the client of Watch learns that
  // the server does not serve.
  void OnShutdown() override {
    if (!known_) return;
    Report();
    Call::OnShutdown();
  }

  void Advance() override {
    if (!writing()) Report();
  }

  void Report() {
    const HealthStatus status = !*known_             ? kServiceUnknown
                                : server_->serving() ? kServing
                                                     : kNotServing;
    if (std::exchange(reported_, status) == status) return;
    HealthResponse response;
    response.set_value(status);
    SetResponse(Encode(&response));
    if (context_->is_unary()) EndWith({});
  }

  // This says whether the server has the requested service. It is absent until the request is
  // parsed.
  std::optional<bool> known_;
  std::optional<HealthStatus> reported_;
};

}  // namespace

void AddHealthService(ServerState* server) {
  const auto start = [](CallContext* context, Buffer request) {
    const auto call = std::make_shared<HealthCall>(context);
    call->Start([&] { return call->Serve(std::move(request)); });
  };
  server->routes()->emplace("/grpc.health.v1.Health/Check", Route{Route::Kind::kUnary, start});
  server->routes()->emplace("/grpc.health.v1.Health/Watch",
                            Route{Route::Kind::kResponseStream, start});
}

}  // namespace pando::api
