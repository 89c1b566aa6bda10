#include "api/health.h"

#include <google/protobuf/wrappers.pb.h>

#include <memory>
#include <optional>
#include <utility>

#include "api/errors.h"
#include "api/raw.h"

namespace pando::api {
namespace {

// The service's messages have one field each, with the number 1, as these have.
using HealthRequest = google::protobuf::StringValue;
using HealthResponse = google::protobuf::Int32Value;
enum HealthStatus : uint8_t { kServing = 1, kNotServing = 2, kServiceUnknown = 3 };

// Serves both methods. Check ends after the first response.
class HealthCall : public Reactor, public OpenStream {
 public:
  static std::shared_ptr<Reactor> Start(ServerState* server, Buffer* bytes, bool watch) {
    HealthRequest request;
    const model::Error error = ParseMessage(bytes, &request);
    const bool known = request.value().empty() || server->Services().contains(request.value());
    const auto call = std::make_shared<HealthCall>(server, known);
    if (!error.ok()) {
      call->Finish(ToStatus(error));
    } else if (!known && !watch) {
      call->Finish({grpc::StatusCode::NOT_FOUND,
                    "this server has no service of that name: name one like pando.v1.TreeService, "
                    "or none for the whole server"});
    } else {
      call->Report();
      if (watch) {
        server->AddStream(call);
      } else {
        call->Finish(grpc::Status::OK);
      }
    }
    return call;
  }

  HealthCall(ServerState* server, bool known) : server_(server), known_(known) {}

  void OnWriteDone(bool ok) override {
    writing_ = false;
    if (ok) Report();
  }
  void OnCancel() override { Finish(grpc::Status::CANCELLED); }
  void OnDone() override { server_->RemoveStream(this); }
  void OnServingChanged() override { Report(); }
  void GoAway() override {
    if (!finished()) Finish(GoingAway());
  }

 private:
  void Report() {
    const HealthStatus status = !known_              ? kServiceUnknown
                                : server_->serving() ? kServing
                                                     : kNotServing;
    if (finished() || writing_ || status == reported_) return;
    reported_ = status;
    HealthResponse response;
    response.set_value(status);
    writing_ = true;
    StartWrite(&response);
  }

  ServerState* const server_;
  const bool known_;
  std::optional<HealthStatus> reported_;
  bool writing_ = false;
};

}  // namespace

void AddHealthRoutes(ServerState* server) {
  for (const bool watch : {false, true}) {
    const auto start = [server, watch](CallContext*, Buffer* request) {
      return HealthCall::Start(server, request, watch);
    };
    server->routes()->emplace(
        watch ? "/grpc.health.v1.Health/Watch" : "/grpc.health.v1.Health/Check",
        Route{Route::Kind::kResponseStream, start});
  }
}

}  // namespace pando::api
