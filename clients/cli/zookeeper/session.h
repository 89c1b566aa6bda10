// ZooKeeperSession: the client's side of ZooKeeper's protocol on one connection: the handshake,
// credentials, frames and the order of replies. It does no I/O, so that ZooKeeperClient can run it
// on a thread of its own and `pando bench` can run thousands on one. It is not thread-safe.
#ifndef PANDO_CLIENTS_CLI_ZOOKEEPER_SESSION_H_
#define PANDO_CLIENTS_CLI_ZOOKEEPER_SESSION_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "jute/records.h"

namespace pando::cli {

class ZooKeeperSession {
 public:
  struct Message {
    enum class Kind {
      kOpened,  // The server has accepted the session and all credentials.
      kReply,   // Replies come in the order of the requests.
      kEvent,
    };
    Kind kind;
    jute::ErrorCode error = jute::ErrorCode::kOk;
    std::string_view record = {};  // without its header; valid during the callback
  };
  // It may call Ask. An error ends Read.
  using OnMessage = absl::FunctionRef<absl::Status(const Message&)>;

  // Starts a new session on a new connection. A server that has not reached `last_zxid` refuses it.
  // Each credential is SCHEME:CREDENTIAL.
  void Open(std::chrono::milliseconds timeout, int64_t last_zxid = 0,
            const std::vector<std::string>& credentials = {});
  // Like Open, but continues the session that had this id() and password() on another connection.
  void Resume(int64_t id, const std::string& password, std::chrono::milliseconds timeout,
              int64_t last_zxid, const std::vector<std::string>& credentials);
  void Ask(const jute::Request& request);
  void Ping();
  // Moves the bytes that have to be sent to the end of `out`.
  void Write(std::string* out);
  // Takes bytes from the server. After an error, the connection must be closed.
  //   UNAVAILABLE       the server refuses the session
  //   UNAUTHENTICATED   the server refuses a credential
  //   DATA_LOSS         the server violates the protocol
  absl::Status Read(std::string_view bytes, OnMessage on_message);

  bool has_output() const { return !(granted() ? output_ : handshake_).empty(); }
  // Returns true once the server has granted the session, and with it timeout(), id() and
  // password().
  bool granted() const { return timeout_.count() > 0; }
  std::chrono::milliseconds timeout() const { return timeout_; }
  int64_t id() const { return id_; }
  const std::string& password() const { return password_; }
  int64_t last_zxid() const { return last_zxid_; }

 private:
  absl::Status ReadConnectResponse(std::string_view frame, OnMessage on_message);
  absl::Status ReadReply(std::string_view frame, OnMessage on_message);

  std::string handshake_;
  std::string output_;  // It is sent once the session is granted.
  std::string input_;   // an incomplete frame
  std::chrono::milliseconds timeout_{0};
  int64_t id_ = 0;
  std::string password_;
  size_t credentials_left_ = 0;  // not yet accepted by the server
  int32_t asked_xid_ = 0;
  int32_t answered_xid_ = 0;
  int64_t last_zxid_ = 0;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ZOOKEEPER_SESSION_H_
