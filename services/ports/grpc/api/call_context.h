// CallContext: one call in gRPC's core library, from its arrival until gRPC has sent its status.
// Finds the call's route, and runs the operations of its reactor.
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

#include <google/protobuf/message.h>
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

#include "absl/container/flat_hash_map.h"
#include "api/event_loop.h"
#include "api/raw.h"
#include "api/reactor.h"
#include "api/root.h"
#include "base/time.h"

namespace pando::api {

// How the calls of one method are served.
struct Route {
  enum class Kind : uint8_t { kUnary, kResponseStream, kBothStreams };
  Kind kind = Kind::kUnary;
  // `request` is null for kBothStreams.
  std::function<std::shared_ptr<Reactor>(CallContext*, Buffer* request)> start;
  bool has_root = false;  // otherwise a call's root is ignored
};
using Routes = absl::flat_hash_map<std::string, Route>;  // by "/package.Service/Method"

class CallContext {
 public:
  static constexpr base::Duration kPutOffMax = std::chrono::milliseconds(20);
  // After this many requests with a response between each two, a client is expected to go on so.
  static constexpr size_t kAlternationsMin = 16;

  // Asks `server` for its next call, and for another when that has arrived, until it is shut down.
  // The arguments must outlive the loop's thread. May be called by any thread.
  static void Await(grpc_server* server, EventLoop* loop, const Routes* routes);

  // These may be called by any thread, until the reactor's OnDone.
  std::span<const grpc_metadata> metadata() const { return {metadata_.metadata, metadata_.count}; }
  std::string peer() const;  // "ipv4:10.0.0.1:4711"
  std::shared_ptr<const grpc::AuthContext> auth_context() const;
  // Null if there is none. The context strips it from the status and from a unary response.
  const Root* root() const { return root_.get(); }
  // Until the client's deadline, if it has one.
  std::optional<base::Duration> TimeLeft() const;
  void Cancel() const;

  // Create messages that last as long as the call. Finish sends the response.
  template <class Message>
  Message* NewRequest() {
    return static_cast<Message*>((request_ = std::make_unique<Message>()).get());
  }
  template <class Message>
  Message* NewResponse() {
    return static_cast<Message*>((response_ = std::make_unique<Message>()).get());
  }

  // Takes the place of NewResponse for a response that is encoded, and has no root in its paths.
  void SetResponse(Buffer response) { encoded_response_ = std::move(response); }

  // Starts what the reactor has asked for.
  void StartRequested();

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

  CallContext(grpc_server* server, EventLoop* loop, const Routes* routes);
  ~CallContext();

  void OnArrival(bool ok);
  void OnRead(bool ok);
  void OnWritten(bool ok);
  void OnClosed(bool ok);
  void OnStatusSent(bool ok);
  void EndIfDone();

  void Bind(std::shared_ptr<Reactor> reactor);
  void Refuse(grpc::StatusCode code, const std::string& message);
  bool Start(const Batch& batch, Step* step);
  void Read(Buffer* message);
  void Write();
  void SendStatus();
  void ListenForEnd();
  void PutOff();

  grpc_server* const server_;
  EventLoop* const loop_;
  const Routes* const routes_;

  grpc_call* call_ = nullptr;
  grpc_call_details details_{};
  grpc_metadata_array metadata_{};
  const Route* route_ = nullptr;
  std::unique_ptr<const Root> root_;
  std::unique_ptr<google::protobuf::Message> request_;
  std::unique_ptr<google::protobuf::Message> response_;
  Buffer encoded_response_;
  std::shared_ptr<Reactor> reactor_;

  Step arrival_{this, &CallContext::OnArrival};
  Step read_{this, &CallContext::OnRead};
  Step write_{this, &CallContext::OnWritten};
  Step close_{this, &CallContext::OnClosed};
  Step status_{this, &CallContext::OnStatusSent};
  Alarm put_off_{loop_};
  Alarm deadline_{loop_};

  // Memory that gRPC uses while a step runs.
  Buffer only_request_;
  Buffer* input_ = nullptr;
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
