// KeepAliveCall: one KeepAlive stream. Reads a message, renews the session's lease, writes the
// response, and then reads the next message.
#ifndef PANDO_API_KEEP_ALIVE_H_
#define PANDO_API_KEEP_ALIVE_H_

#include <memory>
#include <optional>
#include <vector>

#include "api/call.h"
#include "api/server_state.h"
#include "pando/v1/session.pb.h"

namespace pando::api {

class KeepAliveCall : public Reactor,
                      public io::ReplySink,
                      public Writer,
                      public OpenStream,
                      public std::enable_shared_from_this<KeepAliveCall> {
 public:
  static std::shared_ptr<Reactor> Start(ServerState* server, CallContext* context);

  explicit KeepAliveCall(const Call& call) : server_(call.server()), call_(call) {}

  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnCancel() override;
  void OnDone() override;

  void Deliver(std::vector<io::Completion> completions) override;
  void Pump() override;  // the inbox has room
  void GoAway() override;
  void OnNotServing() override;

 private:
  // The state of the current message. kHeld: waits for room in the inbox. kAsked: waits for the
  // core.
  enum class Phase : uint8_t { kReading, kHeld, kAsked, kWriting, kIdle };

  model::Error ReadMessage();
  void PostKeepAlive();
  void EndWith(grpc::Status status);
  // Ends the call if that is due and no write is in progress, else continues.
  void Proceed();

  ServerState* const server_;
  const Call call_;

  Buffer input_;                    // owned by gRPC while kReading
  v1::KeepAliveResponse response_;  // owned by gRPC while kWriting
  Caller caller_;                   // of the current message
  Phase phase_ = Phase::kIdle;
  bool inbox_full_ = false;
  model::SessionId session_;  // named by the first message
  base::Instant began_;
  std::optional<grpc::Status> final_status_;
};

}  // namespace pando::api

#endif  // PANDO_API_KEEP_ALIVE_H_
