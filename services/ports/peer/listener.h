// Listener: accepts connections at the peer port.
//
// Anyone who can reach the port can send anything, so everything is bounded: the number of
// connections, the number of unidentified callers and the time they have to say Hello, the channels
// of one server, and the bytes that a channel may be ahead of the core. Thread-safe; everything
// except Refuse runs on the context's thread.
#ifndef PANDO_PEER_LISTENER_H_
#define PANDO_PEER_LISTENER_H_

#include <asio.hpp>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "io/inbox.h"
#include "io/peers.h"
#include "net/listener.h"
#include "net/tls_socket.h"
#include "peer/connection.h"
#include "peer/counters.h"
#include "peer/options.h"
#include "peer/refusals.h"

namespace pando::peer {

class Listener {
 public:
  // All arguments must outlive the listener. `on_server` is called on the context's thread with
  // each server that says Hello.
  Listener(asio::io_context* context, const Options& options, io::Inbox* inbox,
           CountersByPeer* counters, std::function<void(model::ServerId)> on_server);

  // Returns UNAVAILABLE, with the address and the reason, if it cannot listen.
  absl::Status Listen();
  // Starts to accept. Must be called once.
  void Start();
  // Closes the port and all connections. REQUIRES: no thread runs the context.
  void Stop();

  // Sets the members against which certificates are checked.
  void SetPeers(std::vector<io::PeerAddress> peers) { shared_.names.Set(std::move(peers)); }
  // Sets the cluster id that later callers are told.
  void SetCluster(model::ClusterId cluster) { shared_.cluster = cluster.value(); }
  // Ends a channel, if it is still open. Runs on the context's thread; after that only PeerClosed
  // is posted for the channel.
  void Refuse(io::ChannelId id, io::Refusal refusal, std::string detail,
              std::shared_ptr<const model::EnsembleSummary> ensemble = nullptr);

  const Refusals& refusals() const { return shared_.refusals; }
  int port() const { return port_; }
  size_t connections() const { return open_; }
  size_t plaintext_connections() const {
    return shared_.options.tls ? shared_.declined_tls : open_;
  }

 private:
  void Accept(asio::ip::tcp::socket socket);
  // Closes the oldest connection without an active call. Returns false if there is none.
  bool CloseOldestIdle();
  // Closes the connection with most bytes of incomplete messages. REQUIRES: there is one.
  void EndLargest();
  void RefuseConnection(Connection* connection, net::Refusals::Reason reason, std::string_view why);
  void SweepLater();
  void Sweep();

  Connection::Shared shared_;
  std::unique_ptr<net::Listener> listener_;
  int port_ = 0;
  net::TlsSockets tls_sockets_;
  asio::steady_timer sweep_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, std::unique_ptr<Connection>> connections_;  // oldest first
  std::atomic<size_t> open_{0};
};

}  // namespace pando::peer

#endif  // PANDO_PEER_LISTENER_H_
