#include "cli/connection/walk.h"

#include <algorithm>
#include <chrono>

#include "base/status.h"
#include "cli/connection/silence_limit.h"

namespace pando::cli {
namespace {

// A walk waits this long for its next message, or for the connection's timeout if that is longer.
constexpr std::chrono::milliseconds kWalkSilenceMin{30'000};

}  // namespace

absl::Status Walk(Connection* connection, v1::WalkRequest request,
                  const std::function<absl::Status(const v1::WalkEntry&)>& take,
                  int64_t* revision) {
  absl::Status outcome;
  const auto body = [&](const Server& server, grpc::ClientContext* context) -> grpc::Status {
    connection->PrepareRead(request.mutable_header());
    SilenceLimit silence(context, std::max(connection->options().timeout, kWalkSilenceMin));
    const auto rpc = silence.Within([&] { return server.tree->Walk(context, request); });
    bool began = false;
    v1::WalkResponse response;
    while (outcome.ok() && silence.Within([&] { return rpc->Read(&response); })) {
      connection->ResetTimeout();
      connection->OnResponseHeader(response.header());
      began = true;
      if (revision != nullptr) *revision = response.revision();
      for (const v1::WalkEntry& entry : response.entries()) {
        outcome = take(entry);
        if (!outcome.ok()) break;
      }
    }
    if (!outcome.ok()) context->TryCancel();
    const grpc::Status status = rpc->Finish();
    if (!outcome.ok() || status.ok()) return grpc::Status::OK;
    if (!began && silence.has_cancelled())
      return {grpc::StatusCode::UNAVAILABLE, server.endpoint + " did not answer the walk"};
    if (!began) return status;
    outcome =
        absl::UnavailableError("the connection broke in the middle of the walk: run it again");
    return grpc::Status::OK;
  };
  PANDO_RETURN_IF_ERROR(connection->Call(CallKind::kStream, body));
  return outcome;
}

}  // namespace pando::cli
