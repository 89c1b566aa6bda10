// Client: the client's side of gRPC over one HTTP/2 connection, as bytes in and bytes out.
//
// The gRPC library needs more than 10 us of processor time for a message, and threads of its own.
// This class uses nghttp2 for HTTP/2 and framing.h for gRPC. It has no socket and no clock, and
// therefore no TLS, deadlines or retries. Messages are not compressed. Not thread-safe.
#ifndef PANDO_RPC_CLIENT_H_
#define PANDO_RPC_CLIENT_H_

#include <cstdint>
#include <deque>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "rpc/body.h"
#include "rpc/framing.h"
#include "rpc/http2.h"

namespace pando::rpc {

class Client {
 public:
  // Called by Read only; may call Start, Send and Finish. `cookie` is the one given to Start or
  // StartStream.
  class Receiver {
   public:
    virtual ~Receiver() = default;
    // Called for each entry of the server's initial metadata.
    virtual void OnMetadata(uint64_t /*cookie*/, std::string_view /*name*/,
                            std::string_view /*value*/) {}
    virtual void OnMessage(uint64_t cookie, std::string_view message) = 0;
    // The server has answered a Ping, or claims so.
    virtual void OnPingAck(uint64_t /*id*/) {}
    // The call has ended. `status` has a message unless it is OK.
    virtual void OnEnd(uint64_t cookie, const absl::Status& status) = 0;
  };

  class Call;

  struct Options {
    std::string_view scheme = "http";  // "https" under TLS
    size_t message_bytes_max = std::numeric_limits<uint32_t>::max();
  };

  // `receiver` must outlive the client.
  explicit Client(Receiver* receiver) : Client(receiver, Options()) {}
  Client(Receiver* receiver, Options options);
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Starts a call with a single request message. `method` is "/package.Service/Method", and must
  // outlive the client.
  void Start(std::string_view method, std::string_view message, uint64_t cookie,
             const Metadata& metadata = {});
  // Starts a call whose messages are sent by Send. The result is valid until OnEnd.
  Call* StartStream(std::string_view method, uint64_t cookie, const Metadata& metadata = {});
  void Send(Call* call, std::string_view message);
  // Sends a piece of the call's stream of messages, which the caller has framed by AppendMessage.
  void SendBytes(Call* call, std::string_view bytes);
  // Closes the sending side of the call.
  void Finish(Call* call);
  // Sends an HTTP/2 PING, ahead of all messages that Write has not written yet.
  void Ping(uint64_t id = 0);
  // Bytes of the call's messages that Write has not written yet, because of flow control or because
  // it was not called.
  static size_t UnsentBytes(const Call* call);

  // Appends output for the server until `*out` has at least `bytes_max` bytes or there is no more.
  // Must not be called by the receiver.
  void Write(std::string* out, size_t bytes_max = std::numeric_limits<size_t>::max()) {
    WriteTo(session_.get(), bytes_max, out);
  }
  // Processes bytes from the server. Returns UNAVAILABLE if they are not HTTP/2, or if the server
  // ended the connection.
  [[nodiscard]] absl::Status Read(std::string_view bytes);
  // Whether the session has ended and reads nothing more. After an error this is true once Write
  // has written the GOAWAY frame.
  bool over() const { return nghttp2_session_want_read(session_.get()) == 0; }

 private:
  struct Callbacks;

  Call* NewCall(uint64_t cookie);
  void Submit(std::string_view method, Call* call, const Metadata& metadata);
  void Resume(Call* call);
  void OnData(Call* call, std::string_view bytes);
  void OnClosed(Call* call, uint32_t http2_error);

  Receiver* const receiver_;
  const Options options_;
  Session session_;
  HeaderLimit headers_;
  std::deque<Call> calls_;  // as many as were ever in use at once
  std::vector<Call*> free_;
};

// One call. Opaque to users of the client.
class Client::Call {
 private:
  friend class Client;
  uint64_t cookie = 0;
  int32_t stream = 0;
  bool last = false;    // the sending side ends after `out`
  bool paused = false;  // nghttp2 asked for data when `out` was empty
  Body out;
  Deframer in;
  absl::Status broken;  // why the rest of the response cannot be read
  int status = kNoStatus;
  std::string status_text;

  static constexpr int kNoStatus = -1;
};

}  // namespace pando::rpc

#endif  // PANDO_RPC_CLIENT_H_
