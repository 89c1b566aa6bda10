#include "api/call_context.h"

#include <grpc/support/alloc.h>
#include <grpcpp/server_context.h>

#include <array>
#include <utility>

#include "api/call.h"
#include "api/raw.h"
#include "base/check.h"
#include "base/status.h"

namespace pando::api {
namespace {

grpc_slice SliceOf(std::string_view text) {
  return grpc_slice_from_copied_buffer(text.data(), text.size());
}

}  // namespace

// A Batch collects the gRPC operations that are started together and complete together.
class CallContext::Batch {
 public:
  grpc_op* Add(grpc_op_type type) {
    grpc_op* const operation = &operations_.at(count_++);
    *operation = {};
    operation->op = type;
    return operation;
  }
  void AddMessage(Buffer* message) {
    Add(GRPC_OP_SEND_MESSAGE)->data.send_message.send_message = message->get();
  }
  void AddClose(int* cancelled) {
    Add(GRPC_OP_RECV_CLOSE_ON_SERVER)->data.recv_close_on_server.cancelled = cancelled;
  }
  std::span<const grpc_op> operations() const { return {operations_.data(), count_}; }

 private:
  std::array<grpc_op, 4> operations_;
  size_t count_ = 0;
};

void CallContext::Await(grpc_server* listener, ServerState* server) {
  auto* const context = new CallContext(listener, server);
  grpc_completion_queue* const queue = server->loop()->queue();
  const grpc_call_error error =
      grpc_server_request_call(listener, &context->call_, &context->details_, &context->metadata_,
                               queue, queue, static_cast<Tag*>(&context->arrival_));
  CHECK(error == GRPC_CALL_OK);
}

CallContext::CallContext(grpc_server* listener, ServerState* server)
    : listener_(listener), server_(server), loop_(server->loop()) {
  loop_->AddCall();
}

CallContext::~CallContext() {
  grpc_slice_unref(status_message_);
  grpc_slice_unref(status_details_.value);
  grpc_slice_unref(details_.method);
  grpc_slice_unref(details_.host);
  grpc_metadata_array_destroy(&metadata_);
  if (call_ != nullptr) grpc_call_unref(call_);
  if (!extra_call_of_.empty()) server_->call_memory()->RemoveExtraCall(extra_call_of_);
  loop_->RemoveCall();
}

std::string CallContext::peer() const {
  const std::unique_ptr<char, void (*)(void*)> peer(grpc_call_get_peer(call_), gpr_free);
  return peer.get();
}

std::shared_ptr<const grpc::AuthContext> CallContext::auth_context() const {
  return grpc::CreateAuthContext(call_);
}

std::optional<base::Duration> CallContext::TimeLeft() const {
  // A client can ask for a deadline that is more years away than a Duration holds. Such a deadline
  // counts as none.
  constexpr int64_t kSecondsMax = int64_t{100} * 365 * 24 * 3600;
  if (details_.deadline.tv_sec > kSecondsMax) return std::nullopt;
  const gpr_timespec left = gpr_time_sub(details_.deadline, gpr_now(details_.deadline.clock_type));
  if (left.tv_sec < 0) return base::Duration(0);
  return std::chrono::seconds(left.tv_sec) + std::chrono::nanoseconds(left.tv_nsec);
}

void CallContext::Cancel(grpc_status_code code, const char* why) const {
  grpc_call_cancel_with_status(call_, code, why, nullptr);
}

// --- Completions ------------------------------------------------------------------------------

void CallContext::Step::OnComplete(bool ok) {
  running = false;
  (context->*handler)(ok);
  context->EndIfDone();
}

void CallContext::OnArrival(bool ok) {
  if (!ok) return;  // the server has been shut down
  Await(listener_, server_);
  const auto found = server_->routes()->find(base::View(TextOf(details_.method)));
  if (found == server_->routes()->end()) {
    return Finish({grpc::StatusCode::UNIMPLEMENTED, "this server has no such method"});
  }
  route_ = &found->second;
  if (!Admit()) {
    const model::Error error = TooManyCalls();
    server_->options().on_limit(error, {});
    return Finish(ToStatus(error));
  }
  if (method() != nullptr && HasRoot(method()->access)) root_ = Root::Of(metadata());
  if (is_unary()) {
    deferred_.Set(kDeferralMax, [this] { ListenForEnd(); });
  } else {
    ListenForEnd();
  }
  if (route_->kind == Route::Kind::kBothStreams) return route_->start(this, nullptr);
  ReadNow();
}

bool CallContext::Admit() {
  if (!server_->options().memory->HasReserve(io::MemoryUse::kStreams, {})) {
    std::string client = peer();
    if (!server_->call_memory()->TryAddExtraCall(client)) return false;
    extra_call_of_ = std::move(client);
  }
  Charge({}, 0);
  return true;
}

void CallContext::Charge(io::Tenant tenant, size_t kept_bytes) {
  memory_.emplace(server_->options().memory, io::MemoryUse::kStreams, tenant,
                  io::MemoryLimits::kStreamBytes + kept_bytes);
}

void CallContext::OnRead(bool ok) {
  Buffer request(std::exchange(received_, nullptr));
  if (!ok) request.reset();
  if (request != nullptr && !CompleteRequest(&request)) {
    if (!status_started_) ReadNow();
    return;
  }
  if (handler_ != nullptr) {
    if (!std::exchange(answered_, false)) alternations_ = 0;
    ++alternations_;
    return handler_->OnReadDone(std::move(request));
  }
  if (request == nullptr || (!close_.running && cancelled_ != 0)) {
    return Finish({grpc::StatusCode::INVALID_ARGUMENT, "the call ended without a request"});
  }
  route_->start(this, std::move(request));
}

bool CallContext::CompleteRequest(Buffer* request) {
  if (split_ != nullptr) {
    split_->Add(*request);
  } else {
    split_ = SplitMessage::Begin(*request);
    if (split_ == nullptr) return true;
  }
  if (!split_->complete()) return false;
  *request = std::exchange(split_, nullptr)->Ends();
  return true;
}

void CallContext::OnWritten(bool ok) {
  output_.reset();
  handler_->OnWriteDone(ok);
}

void CallContext::OnClosed(bool) {
  if (handler_ != nullptr) handler_->OnClosed();
}

void CallContext::EndIfDone() {
  if (call_ != nullptr) {
    if (!status_started_ || status_.running || read_.running || close_.running) return;
    if (handler_ != nullptr) handler_->OnDone();
  }
  delete this;
}

// --- Operations -------------------------------------------------------------------------------

bool CallContext::Start(const Batch& batch, Step* step) {
  CHECK(!step->running);
  step->running = true;
  return loop_->StartBatch(call_, batch.operations(), step);
}

void CallContext::Read() {
  if (answered_ || alternations_ < kAlternationsMin) return ReadNow();
  deferred_.Set(kDeferralMax, [this] {
    alternations_ = 0;
    ReadNow();
  });
}

void CallContext::ReadNow() {
  Batch batch;
  batch.Add(GRPC_OP_RECV_MESSAGE)->data.recv_message.recv_message = &received_;
  const bool had_arrived = Start(batch, &read_);
  if (had_arrived) alternations_ = 0;
}

void CallContext::Write(Buffer response) {
  output_ = std::move(response);
  answered_ = true;
  Batch batch;
  if (!std::exchange(headers_sent_, true)) batch.Add(GRPC_OP_SEND_INITIAL_METADATA);
  batch.AddMessage(&output_);
  Start(batch, &write_);
  if (!deferred_.is_set()) return;
  deferred_.Cancel();
  ReadNow();
}

void CallContext::Finish(grpc::Status status, Buffer response) {
  CHECK(!write_.running);
  status_started_ = true;
  // A stream's deferred read is cancelled. A unary call keeps its deferred ListenForEnd, so that
  // its deadline also applies while the client does not read the response.
  if (!is_unary()) deferred_.Cancel();
  if (root_ != nullptr && !status.ok()) status = root_->Strip(status);
  Batch batch;
  if (!headers_sent_) batch.Add(GRPC_OP_SEND_INITIAL_METADATA);
  output_ = std::move(response);
  if (output_ != nullptr) batch.AddMessage(&output_);
  auto& sent = batch.Add(GRPC_OP_SEND_STATUS_FROM_SERVER)->data.send_status_from_server;
  sent.status = static_cast<grpc_status_code>(status.error_code());
  if (!status.ok()) {
    status_message_ = SliceOf(status.error_message());
    sent.status_details = &status_message_;
    status_details_.key = grpc_slice_from_static_string("grpc-status-details-bin");
    status_details_.value = SliceOf(status.error_details());
    sent.trailing_metadata = &status_details_;
    sent.trailing_metadata_count = GRPC_SLICE_IS_EMPTY(status_details_.value) ? 0 : 1;
  }
  if (!std::exchange(close_requested_, true)) batch.AddClose(&cancelled_);
  Start(batch, &status_);
}

// The context enforces the deadline with an Alarm. gRPC's own timer for deadlines is turned off,
// because gRPC would set it for quick calls, too.
void CallContext::ListenForEnd() {
  if (const std::optional<base::Duration> left = TimeLeft()) {
    deadline_.Set(*left, [this] {
      grpc_call_cancel_with_status(call_, GRPC_STATUS_DEADLINE_EXCEEDED, "Deadline Exceeded",
                                   nullptr);
    });
  }
  if (std::exchange(close_requested_, true)) return;
  Batch batch;
  batch.AddClose(&cancelled_);
  Start(batch, &close_);
}

}  // namespace pando::api
