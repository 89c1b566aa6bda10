// CallContext: one call in gRPC's core library, from its arrival until gRPC has sent its status.
// Finds the call's route, and runs the operations that its Call asks for.
//
// Two operations are put off, because each costs about as much as the rest of a quick call:
// - A unary call does not listen for its cancellation and deadline.
// - A stream whose client waits for each response before it sends again reads only after it has
//   written. gRPC would otherwise send a window update in a packet of its own.
// Both start after kPutOffMax at the latest.
//
// Owns itself, and runs on the loop's thread.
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

namespace pando::api {

class Call;
class CallContext;
class ServerState;

// How the calls of one method are served.
struct Route {
  enum class Kind : uint8_t { kUnary, kResponseStream, kBothStreams };
  Kind kind = Kind::kUnary;
  // `request` is null for kBothStreams.
  std::function<void(CallContext*, Buffer request)> start;
  const Method* method = nullptr;  // The standard services of gRPC have none.
};
using Routes = absl::flat_hash_map<std::string, Route>;  // by "/package.Service/Method"

class CallContext {
 public:
  static constexpr base::Duration kPutOffMax = std::chrono::milliseconds(20);
  // After this many requests with a response between each two, a client is expected to go on so.
  static constexpr size_t kAlternationsMin = 16;

  // Asks `listener` for its next call, and for another when that has arrived, until it is shut
  // down. The arguments must outlive the loop's thread. May be called by any thread.
  static void Await(grpc_server* listener, ServerState* server);

  ServerState* server() const { return server_; }
  const Method* method() const { return route_->method; }
  bool is_unary() const { return route_ != nullptr && route_->kind == Route::Kind::kUnary; }
  std::span<const grpc_metadata> metadata() const { return {metadata_.metadata, metadata_.count}; }
  std::string peer() const;  // "ipv4:10.0.0.1:4711"
  std::shared_ptr<const grpc::AuthContext> auth_context() const;
  // Null if there is none. The context strips it from the status.
  const Root* root() const { return root_.get(); }
  // Until the client's deadline, if it has one.
  std::optional<base::Duration> TimeLeft() const;
  void Cancel() const;

  // The context reports to `handler` from now on, but never from within the functions below.
  void Bind(std::shared_ptr<Call> handler) { handler_ = std::move(handler); }
  // One read and one write can be in progress.
  void Read();
  void Write(Buffer response);
  // Nothing may be started afterwards. `response` may be null. REQUIRES: no write is in progress.
  void Finish(grpc::Status status, Buffer response = nullptr);
  // Without this, a unary call notices its cancellation only after kPutOffMax.
  void ListenForEnd();

 private:
  // A kind of batch, of which one can be in progress.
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
  void OnRead(bool ok);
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

  Step arrival_{this, &CallContext::OnArrival};
  Step read_{this, &CallContext::OnRead};
  Step write_{this, &CallContext::OnWritten};
  Step close_{this, &CallContext::OnClosed};
  Step status_{this, &CallContext::OnStatusSent};
  Alarm put_off_{loop_};
  Alarm deadline_{loop_};

  // Memory that gRPC uses while a step runs.
  grpc_byte_buffer* received_ = nullptr;
  Buffer output_;
  grpc_slice status_message_{};
  grpc_metadata status_details_{};
  int cancelled_ = 0;

  size_t alternations_ = 0;
  bool answered_ = true;  // whether something was written since the last request
  bool headers_sent_ = false;
  bool close_requested_ = false;
  bool status_started_ = false;
};

}  // namespace pando::api

#endif  // PANDO_API_CALL_CONTEXT_H_
