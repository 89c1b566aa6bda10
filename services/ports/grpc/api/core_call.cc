#include "api/core_call.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "api/errors.h"

namespace pando::api {

void CoreCall::Deliver(std::vector<io::Completion> completions) {
  for (io::Completion& completion : completions) OnReply(completion);
}

io::RequestBatch CoreCall::BatchOf(io::Request&& request) {
  io::RequestBatch batch{.sink = shared_from_this(), .bytes = request_bytes_};
  batch.requests.push_back(std::move(request));
  return batch;
}

model::Error CoreCall::TryPost(io::Request&& request, bool from_new_connection) {
  io::RequestBatch batch = BatchOf(std::move(request));
  batch.from_new_connection = from_new_connection;
  if (server_->loop()->TryPost(std::move(batch))) return {};
  return {.reason = model::Reason::kOverloaded,
          .detail = "the server, or the namespace's share of it, has too many requests waiting"};
}

void SingleResponseCall::OnCancel() {
  call_.RecordCancelled();
  Finish(grpc::Status::CANCELLED);
}

void SingleResponseCall::Post(io::Request&& request, bool from_new_connection) {
  if (const model::Error error = TryPost(std::move(request), from_new_connection); !error.ok())
    End(error);
}

void SingleResponseCall::Succeed(size_t response_bytes, bool is_write) {
  if (!server_->AddResponse(response_bytes, tenant_)) return End(TooManyUnreadResponses(is_write));
  response_bytes_ = response_bytes;
  End({});
}

void SingleResponseCall::End(const model::Error& error) {
  if (finished()) return;
  call_.RecordResult(error);
  Finish(error.ok() ? grpc::Status::OK : ToStatus(error));
}

}  // namespace pando::api
