// Connection: a TCP connection to a server, with the Wire that implements the protocol. If it
// breaks or violates the protocol, the whole load fails, because a measurement with fewer clients
// would be wrong.
#ifndef PANDO_CLIENTS_BENCH_CONNECTION_H_
#define PANDO_CLIENTS_BENCH_CONNECTION_H_

#include <asio.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "bench/loop.h"
#include "bench/wire.h"
#include "cli/tcp/buffered_socket.h"
#include "net/dialer.h"

namespace pando::load {

class Connection : private Wire::Listener, private cli::BufferedSocket::Reader {
 public:
  using MakeWire = std::function<std::unique_ptr<Wire>(Wire::Listener*)>;

  // `loop` must outlive the connection. `server` is its name for messages.
  Connection(Loop* loop, asio::ip::tcp::endpoint endpoint, std::string server,
             const MakeWire& make_wire);

  // Sets the listener for all later events. It must outlive the connection, or be replaced.
  void set_listener(Wire::Listener* listener) { listener_ = listener; }

  void Connect();
  void Ask(const Operation& operation, Tag tag) { wire_->Ask(operation, tag); }
  // Sends the operations passed to Ask. The connection also does this after each call to its
  // listener.
  void Flush();
  // Must be called every few seconds.
  void Beat();

 private:
  void OnReady() override { listener_->OnReady(); }
  void OnAnswer(Tag tag, Outcome outcome, std::string_view why) override {
    listener_->OnAnswer(tag, outcome, why);
  }
  void OnEvents(Tag tag, size_t count) override { listener_->OnEvents(tag, count); }
  void OnMissed(Tag tag, size_t count) override { listener_->OnMissed(tag, count); }

  void OnInput(std::string_view bytes) override;
  void OnBroken(const absl::Status& why) override;
  void Fail(std::string_view what);

  Loop* const loop_;
  const asio::ip::tcp::endpoint endpoint_;
  const std::string server_;
  const std::unique_ptr<Wire> wire_;
  Wire::Listener* listener_ = nullptr;
  net::Dialer dialer_;
  cli::BufferedSocket socket_;
};

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_CONNECTION_H_
