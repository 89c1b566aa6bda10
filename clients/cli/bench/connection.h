// Connection: a connection to a server, plain or with TLS, and the Wire that implements the
// protocol. If it breaks or violates the protocol, the whole load fails, because a measurement with
// fewer clients would be wrong.
#ifndef PANDO_CLIENTS_BENCH_CONNECTION_H_
#define PANDO_CLIENTS_BENCH_CONNECTION_H_

#include <asio.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/loop.h"
#include "bench/wire.h"
#include "cli/tcp/buffered_socket.h"
#include "net/dialer.h"
#include "tls/client_connection.h"

namespace pando::load {

// A server as its clients see it.
struct Endpoint {
  std::string name;  // for messages
  asio::ip::tcp::endpoint address;
  const tls::ClientContext* tls = nullptr;  // null: plaintext
  std::string tls_host;                     // expected in the server's certificate
};

class Connection : private Wire::Listener, private cli::BufferedSocket::Reader {
 public:
  // The wire resumes the session, if there is one.
  using MakeWire = std::function<std::unique_ptr<Wire>(Wire::Listener*, const SessionKey&)>;

  // All pointers must outlive the connection.
  Connection(Loop* loop, const Endpoint* server, const MakeWire* make_wire);

  // Sets the listener for all later events. It must outlive the connection, or be replaced.
  void set_listener(Wire::Listener* listener) { listener_ = listener; }

  void Connect();
  // Closes the socket, and leaves the session open.
  void Disconnect() { socket_.Close(); }
  // Closes the connection, and resumes its session on a new one. If that cannot be established or
  // breaks before OnReady, `on_failure` is called, and the load does not fail. Must not be called
  // by the listener. REQUIRES: the connection has a session, and no pending operations.
  void Reconnect(std::function<void(const absl::Status&)> on_failure);
  void Ask(const Operation& operation, Tag tag) { wire_->Ask(operation, tag); }
  // Sends the operations passed to Ask. The connection also does this after each call to its
  // listener.
  void Flush();
  // Must be called every Wire::kBeat.
  void Beat();

 private:
  void OnReady() override {
    on_failure_ = nullptr;
    listener_->OnReady();
  }
  void OnAnswer(Tag tag, Outcome outcome, std::string_view why) override {
    listener_->OnAnswer(tag, outcome, why);
  }
  void OnEvents(Tag tag, size_t count) override { listener_->OnEvents(tag, count); }
  void OnMissed(Tag tag, size_t count) override { listener_->OnMissed(tag, count); }

  void OnInput(std::string_view bytes) override;
  void OnBroken(const absl::Status& why) override;
  void OnDialed(asio::ip::tcp::socket socket);
  void OnOpen();
  // Handles a failure of the transport. While reconnecting, the caller may try again; otherwise the
  // whole load fails.
  void Lose(const absl::Status& why);
  // Returns what may be wrong with the options if the server has never answered, else "".
  const char* Advice() const;

  Loop* const loop_;
  const Endpoint& server_;
  const MakeWire& make_wire_;
  std::unique_ptr<Wire> wire_;
  bool answered_ = false;  // the server has sent something that the wire understood
  std::function<void(const absl::Status&)> on_failure_;  // set while reconnecting
  Wire::Listener* listener_ = nullptr;
  net::Dialer dialer_;
  cli::BufferedSocket socket_;
};

// Is the listener of some connections for as long as it exists. They must outlive it.
class ConnectionListener : public Wire::Listener {
 public:
  explicit ConnectionListener(std::vector<Connection*> connections)
      : connections_(std::move(connections)) {
    for (Connection* connection : connections_) connection->set_listener(this);
  }
  ~ConnectionListener() override {
    for (Connection* connection : connections_) connection->set_listener(nullptr);
  }
  ConnectionListener(const ConnectionListener&) = delete;
  ConnectionListener& operator=(const ConnectionListener&) = delete;

  void OnReady() override {}

 protected:
  const std::vector<Connection*> connections_;
};

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_CONNECTION_H_
