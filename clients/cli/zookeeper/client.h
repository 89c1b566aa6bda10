// ZooKeeperClient: a session with ZooKeeper, on one of its servers.
//
// If the connection breaks, the client connects to the next server with a new session. Requests on
// the old session are not answered, and the caller has to set its watches again. The client has no
// ephemeral nodes. It sends the newest zxid it has seen, so a server that lags behind refuses the
// connection, and reads never go back in time.
//
// The client has its own thread for the connection. It stops reading while the caller has more than
// kWaitingBytesMax to take. The public methods must be called by one thread.
#ifndef PANDO_CLIENTS_CLI_ZOOKEEPER_CLIENT_H_
#define PANDO_CLIENTS_CLI_ZOOKEEPER_CLIENT_H_

#include <array>
#include <asio.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/process/doorbell.h"
#include "cli/tcp/buffered_socket.h"
#include "cli/zookeeper/session.h"
#include "jute/decode_reply.h"
#include "jute/records.h"
#include "net/dialer.h"

namespace pando::cli {

class ZooKeeperClient : private BufferedSocket::Reader {
 public:
  struct Options {
    std::vector<std::string> servers;  // HOST:PORT each; at least one
    // SCHEME:CREDENTIAL each, sent to every server.
    std::vector<std::string> credentials;
    // How long to look for a server that answers.
    std::chrono::milliseconds timeout{0};
  };

  struct Reply {
    jute::ErrorCode error = jute::ErrorCode::kOk;
    std::string record;  // the reply without its header
  };
  using OnReply = std::function<absl::Status(const Reply&)>;

  struct Handlers {
    // A session was opened; `again` if it is not the first.
    std::function<void(bool again)> on_open = [](bool) {};
    // The session is lost, and its unanswered requests are dropped.
    std::function<absl::Status(const std::string& reason)> on_loss;
    std::function<void(const std::string& path)> on_change = [](const std::string&) {};
  };

  // `bell` rings when Dispatch has something to do. It must outlive the client.
  ZooKeeperClient(Options options, Doorbell* bell);
  // Closes the session.
  ~ZooKeeperClient() override;
  ZooKeeperClient(const ZooKeeperClient&) = delete;
  ZooKeeperClient& operator=(const ZooKeeperClient&) = delete;

  // Calls the handlers and the callbacks of Ask for what has happened since the last call, in
  // order. Returns true if there was anything. Fails if one of them does, or if the client has
  // given up.
  absl::StatusOr<bool> Dispatch(const Handlers& handlers);

  // Sends a request. Replies arrive in the order of the requests. REQUIRES: is_open().
  void Ask(const jute::Request& request, OnReply on_reply);

  // These two tell the state as of the last Dispatch.
  bool is_open() const { return dispatched_session_ != 0; }
  size_t unanswered() const { return unanswered_.size(); }

  const Options& options() const { return options_; }

 private:
  using Clock = std::chrono::steady_clock;
  using Millis = std::chrono::milliseconds;
  struct Opened {
    uint64_t session = 0;  // counts from 1
  };
  struct Lost {
    std::string reason;
  };
  // A Status is the last event, and says why the client has given up.
  using Event = std::variant<Opened, Lost, Reply, jute::Event, absl::Status>;

  std::vector<Event> Take();
  // Ignores the request if the session that the caller knows of is lost.
  void Send(const jute::Request& request);

  void Dial();
  void SendConnectRequest();
  void OnInput(std::string_view bytes) override;
  void OnBroken(const absl::Status& why) override;
  // REQUIRES: mutex_ is held.
  absl::Status TakeMessage(const ZooKeeperSession::Message& message);
  void Write();
  // Sends a ping, and checks that the server still responds.
  void Beat();
  // Closes the connection, and connects to the next server.
  void Reconnect(const std::string& reason);
  void Fail(absl::Status why);
  void Emit(Event event);
  // Wraps a handler so that it does nothing after the current connection has ended.
  template <class Function>
  auto ForThisConnection(Function function);
  const std::string& server() const { return options_.servers[dials_ % options_.servers.size()]; }

  const Options options_;
  Doorbell& bell_;

  // --- Used by the caller's thread only ---
  uint64_t dispatched_session_ = 0;
  std::deque<OnReply> unanswered_;

  // --- Used by thread_ only ---
  asio::io_context context_;
  net::Dialer dialer_{&context_};
  std::array<char, 64 << 10> chunk_{};
  BufferedSocket socket_{&context_, chunk_, this};
  // Limits the time to connect, then triggers pings, then ends the pause before the next server.
  asio::steady_timer timer_{context_};
  size_t dials_ = 0;
  uint64_t connection_ = 0;  // number of the current connection
  bool greeted_ = false;
  bool failed_ = false;
  Millis session_timeout_{0};
  Clock::time_point search_began_;
  Clock::time_point heard_;

  // --- Guarded by mutex_ ---
  std::mutex mutex_;
  std::vector<Event> events_;
  size_t waiting_bytes_ = 0;
  ZooKeeperSession protocol_;
  uint64_t sessions_ = 0;  // number of sessions opened so far
  uint64_t session_ = 0;   // the open session; 0: none

  std::thread thread_;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ZOOKEEPER_CLIENT_H_
