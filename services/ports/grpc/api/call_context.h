// CallContext represents one call in gRPC's core library, from its arrival until gRPC has sent its
// status. It finds the route of the call's method, and starts the gRPC operations (read, write,
// finish) that the call's handler, a Call, asks for.
//
// The context defers two operations, because each costs about as much as the rest of a quick call:
// - A unary call does not at first listen for its cancellation and its deadline.
// - If the client of a stream waits for each response before it sends again, the stream starts its
//   next read only after it has written the response. gRPC would otherwise send a window update in
//   a packet of its own.
//
// A deferred operation starts after kDeferralMax at the latest.
//
// The context owns itself: it deletes itself once its status is sent and no read or wait for the
// end of the call is in progress. Except for Await, it is used only on the EventLoop's thread.
//
// Invariant: each Step has at most one batch of operations in progress.
//
// Invariant: the handler's OnDone is the last event that the context reports to it.
#ifndef PANDO_API_CALL_CONTEXT_H_
#define PANDO_API_CALL_CONTEXT_H_

#include <grpc/grpc.h>
#include <grpcpp/security/auth_context.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "api/event_loop.h"
#include "api/method.h"
#include "api/raw.h"
#include "api/root.h"
#include "base/time.h"
#include "io/memory_account.h"

namespace pando::api {

class Call;
class CallContext;
class ServerState;

// A Route says how the calls of one method are served.
struct Route {
  enum class Kind : uint8_t { kUnary, kResponseStream, kBothStreams };
  Kind kind = Kind::kUnary;
  // Creates and starts the handler of a new call. `request` is the call's only request. It is null
  // for kBothStreams, whose handler reads the requests itself.
  std::function<void(CallContext*, Buffer request)> start;
  // This is null for gRPC's standard services (health and reflection).
  const Method* method = nullptr;
};
// The key of a route is the path of its method: "/package.Service/Method".
using Routes = absl::flat_hash_map<std::string, Route>;

class CallContext {
 public:
  static constexpr base::Duration kDeferralMax = std::chrono::milliseconds(20);
  // After this many requests in a row, each of which came after a response to the one before, the
  // client is expected to go on alternating. The context then defers its reads.
  static constexpr size_t kAlternationsMin = 16;

  // Creates a context that waits for the next call of `listener`. When that call arrives, the
  // context calls Await again, and so on until the listener is shut down. The arguments must
  // outlive the loop's thread. Any thread may call this.
  static void Await(grpc_server* listener, ServerState* server);

  ServerState* server() const { return server_; }
  const Method* method() const { return route_->method; }
  bool is_unary() const { return route_ != nullptr && route_->kind == Route::Kind::kUnary; }
  std::span<const grpc_metadata> metadata() const { return {metadata_.metadata, metadata_.count}; }
  std::string peer() const;  // "ipv4:10.0.0.1:4711"
  std::shared_ptr<const grpc::AuthContext> auth_context() const;
  grpc_call* call() const { return call_; }
  // Returns the root that the call's metadata names, or null if the call has no root. Finish takes
  // the root off the path in an error status.
  const Root* root() const { return root_.get(); }
  // Returns the time until the client's deadline, or nothing if the client has set no deadline.
  std::optional<base::Duration> TimeLeft() const;
  void Cancel(grpc_status_code code, const char* why) const;

  // Every call is charged to the MemoryAccount from its arrival. This function moves that charge to
  // `tenant`, and makes it include `kept_bytes`, the memory that the handler keeps for as long as
  // the call lasts.
  void Charge(io::Tenant tenant, size_t kept_bytes);
  io::Tenant charged_tenant() const { return memory_->tenant(); }

  // Makes `handler` the receiver of the call's events. The context never calls the handler from
  // within the functions below.
  void Bind(std::shared_ptr<Call> handler) { handler_ = std::move(handler); }
  // These start a read or a write. One read and one write can be in progress at the same time.
  void Read();
  void Write(Buffer response);
  // Sends `response`, unless it is null, and then `status`. No operation may be started afterwards.
  // REQUIRES: no write is in progress.
  void Finish(grpc::Status status, Buffer response = nullptr);
  // Starts to listen for the call's cancellation and deadline. A unary call that does not call this
  // notices either of them only after kDeferralMax.
  void ListenForEnd();

 private:
  // A Step is the completion tag for one kind of batch of gRPC operations, such as a read.
  struct Step : Tag {
    using Handler = void (CallContext::*)(bool ok);
    Step(CallContext* owner, Handler on_complete) : context(owner), handler(on_complete) {}
    void OnComplete(bool ok) override;
    CallContext* const context;
    const Handler handler;
    bool running = false;
  };
  class Batch;

  CallContext(grpc_server* listener, ServerState* server);
  ~CallContext();

  void OnArrival(bool ok);
  // Returns false if the server has no memory for the call.
  bool Admit();
  void OnRead(bool ok);
  // Takes a message that may be a piece of an oversized one. Returns false if more pieces follow.
  // After the last piece, `*request` stands for the whole message.
  bool CompleteRequest(Buffer* request);
  void OnWritten(bool ok);
  void OnClosed(bool ok);
  void OnStatusSent(bool) { output_.reset(); }
  void EndIfDone();

  bool Start(const Batch& batch, Step* step);
  void ReadNow();

  grpc_server* const listener_;
  ServerState* const server_;
  EventLoop* const loop_;

  grpc_call* call_ = nullptr;
  grpc_call_details details_{};
  grpc_metadata_array metadata_{};
  const Route* route_ = nullptr;
  std::unique_ptr<const Root> root_;
  std::shared_ptr<Call> handler_;
  std::optional<io::Charge> memory_;
  // The call's peer if CallMemory::TryAddExtraCall has admitted the call, and otherwise empty.
  std::string extra_call_of_;
  std::unique_ptr<SplitMessage> split_;  // This is set while an oversized message arrives.

  Step arrival_{this, &CallContext::OnArrival};
  Step read_{this, &CallContext::OnRead};
  Step write_{this, &CallContext::OnWritten};
  Step close_{this, &CallContext::OnClosed};
  Step status_{this, &CallContext::OnStatusSent};
  Alarm deferred_{loop_};
  Alarm deadline_{loop_};

  // gRPC reads or writes these fields while a step is in progress.
  grpc_byte_buffer* received_ = nullptr;
  Buffer output_;
  grpc_slice status_message_{};
  grpc_metadata status_details_{};
  int cancelled_ = 0;

  // This counts the latest requests that have alternated with responses; see kAlternationsMin.
  size_t alternations_ = 0;
  // This is true if a response was written since the last request.
  bool answered_ = true;
  bool headers_sent_ = false;
  bool close_requested_ = false;
  bool status_started_ = false;
};

}  // namespace pando::api

#endif  // PANDO_API_CALL_CONTEXT_H_
