// OutgoingCall: one gRPC call to a peer, over a connection of its own. Each call therefore resolves
// the peer's name again, and does not wait behind other calls.
//
//   the io_context   name ──► connection ──► TLS ──► reads, and writes what Send could not
//   any thread       Send, which writes as much as the socket takes
//
// Send writes directly because handing the message to another thread would take longer. Bulk data
// goes through a Pacer, unless the peer is too old for that. Thread-safe.
#ifndef PANDO_PEER_OUTGOING_CALL_H_
#define PANDO_PEER_OUTGOING_CALL_H_

#include <asio.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/status.h"
#include "base/time.h"
#include "model/ids.h"
#include "net/client_socket.h"
#include "net/dialer.h"
#include "peer/options.h"
#include "peer/pacer.h"
#include "peer/peer_addresses.h"
#include "rpc/client.h"
#include "tls/material.h"

namespace pando::peer {

class OutgoingCall : public std::enable_shared_from_this<OutgoingCall>,
                     private rpc::Client::Receiver {
 public:
  struct Options {
    std::string address;  // HOST:PORT
    // Orders the addresses of the name. The last known one is also used if the name cannot be
    // resolved, or not within lookup_timeout: servers must find each other while the name servers
    // are down.
    PeerAddresses known;
    base::Duration lookup_timeout = std::chrono::seconds(1);
    std::string_view method;                   // must outlive the call
    std::shared_ptr<const tls::Material> tls;  // null for plaintext
    // Limit for connecting to one address before the next one is tried, and then for the TLS
    // handshake and the first response.
    base::Duration connect_timeout = std::chrono::seconds(2);
    // After that, interval of pings, and limit for the response to a ping.
    base::Duration ping_interval = kPingInterval;
    // As in peer::Options. It replaces that limit if the peer sends protocol::kFragmentsMetadata.
    base::Duration ping_timeout = kPingInterval;
    // If set, the call is paced from its start, without fragments. It is the round_trip_min() of
    // another call to the same peer.
    std::optional<base::Duration> paced_round_trip;
  };
  // Called by the thread that runs the context, without a lock held. All but on_end may be null.
  struct Events {
    std::function<void()> on_ready;  // the peer has sent protocol::kReadyMetadata
    std::function<void(std::string_view message)> on_message;
    std::function<void(const absl::Status&)> on_end;  // called once and last; required
  };

  // No events are delivered once the context has stopped.
  OutgoingCall(std::shared_ptr<asio::io_context> context, Options options);

  // Connects, and sends `first` in the first packet. Must be called once.
  void Start(Events events, std::string_view first) PANDO_EXCLUDES(mutex_);
  // Sends `message` ahead of all that Queue holds back. `bulk_bytes` of it count against
  // BulkRoom(). Returns false if the call is over or finished; nothing is sent then.
  bool Send(std::string_view message, size_t bulk_bytes = 0) PANDO_EXCLUDES(mutex_);
  // Returns how many bytes of bulk data may be given to Send now. Unlimited unless the call is
  // paced.
  size_t BulkRoom() PANDO_EXCLUDES(mutex_);
  // Sends bulk data as fast as the link takes it: a frame if the peer accepts fragments, and
  // otherwise a message. Returns false like Send.
  bool Queue(std::string data) PANDO_EXCLUDES(mutex_);
  // Closes the sending side after all that is queued. The peer may still respond.
  void Finish() PANDO_EXCLUDES(mutex_);
  // Ends the call with CANCELLED.
  void Cancel() PANDO_EXCLUDES(mutex_);
  // The address that has accepted the connection, if any. Called on the context's thread.
  std::optional<asio::ip::tcp::endpoint> connected_to() const { return connected_to_; }
  // The value of protocol::kClusterMetadata.
  model::ClusterId peer_cluster() const PANDO_EXCLUDES(mutex_);
  // Returns true if the peer has said that its port takes both TLS and plaintext.
  bool peer_tls_is_optional() const PANDO_EXCLUDES(mutex_);
  bool uses_tls() const { return options_.tls != nullptr; }
  // Bytes that the socket has not taken yet.
  size_t unsent_bytes() const PANDO_EXCLUDES(mutex_);
  // The shortest round trip so far, or nothing unless the call is paced.
  std::optional<base::Duration> round_trip_min() const PANDO_EXCLUDES(mutex_);

 private:
  // Called by client_.Read.
  void OnMetadata(uint64_t cookie, std::string_view name, std::string_view value) override
      PANDO_REQUIRES(mutex_);
  void OnMessage(uint64_t cookie, std::string_view message) override PANDO_REQUIRES(mutex_);
  void OnPingAck(uint64_t id) override PANDO_REQUIRES(mutex_);
  void OnEnd(uint64_t cookie, const absl::Status& status) override PANDO_REQUIRES(mutex_);

  // Called on the context's thread.
  bool ended() const { return events_.on_end == nullptr; }
  void Dial();
  void OnConnected(asio::ip::tcp::socket socket);
  void SetPingTimer(base::Duration wait);
  void OnPingTimer() PANDO_EXCLUDES(mutex_);
  base::Duration SilenceMax() const PANDO_EXCLUDES(mutex_);
  void Ping() PANDO_EXCLUDES(mutex_);
  void OnOpen() PANDO_EXCLUDES(mutex_);
  void WaitToRead();
  void OnReadable() PANDO_EXCLUDES(mutex_);
  void WaitToWrite();
  void End(const absl::Status& status) PANDO_EXCLUDES(mutex_);

  // Called on any thread.
  bool over() const PANDO_EXCLUDES(mutex_);
  void EndLater(absl::Status status);
  void StartPacing(Pacer::Pieces pieces, base::Duration round_trip_min) PANDO_REQUIRES(mutex_);
  void FillOut() PANDO_REQUIRES(mutex_);
  void WriteOut() PANDO_REQUIRES(mutex_);

  const asio::io_context::executor_type executor_;
  const Options options_;

  // Used by the context's thread only.
  Events events_;  // set between Start and the end of the call
  net::Dialer dialer_;
  std::optional<asio::ip::tcp::endpoint> connected_to_;
  asio::steady_timer timer_;
  bool received_since_ping_ = false;  // whether the peer has sent anything since the last ping
  bool takes_fragments_ = false;
  base::Duration ping_interval_ = options_.ping_interval;
  base::Duration silence_{0};  // ping_interval_ for each ping in a row that nothing has followed

  mutable base::Mutex mutex_;
  // Any thread reads and writes it under mutex_ while open_; all else is the context's thread's.
  net::ClientSocket socket_;
  bool open_ PANDO_GUARDED_BY(mutex_) = false;
  bool finished_ PANDO_GUARDED_BY(mutex_) = false;  // no more messages follow
  bool over_ PANDO_GUARDED_BY(mutex_) = false;      // nothing more is sent
  bool waits_to_write_ PANDO_GUARDED_BY(mutex_) = false;
  rpc::Client client_ PANDO_GUARDED_BY(mutex_);
  rpc::Client::Call* const call_ PANDO_GUARDED_BY(mutex_);  // valid until the call is over
  model::ClusterId peer_cluster_ PANDO_GUARDED_BY(mutex_);
  bool peer_tls_is_optional_ PANDO_GUARDED_BY(mutex_) = false;
  std::optional<Pacer> pacer_ PANDO_GUARDED_BY(mutex_);
  std::string out_ PANDO_GUARDED_BY(mutex_);  // output of client_ that the socket has not taken
  // What client_.Read has delivered, for OnReadable.
  struct Received {
    bool ready = false;
    bool takes_fragments = false;
    std::vector<std::string> messages;
    std::optional<absl::Status> end;
  };
  Received received_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::peer

#endif  // PANDO_PEER_OUTGOING_CALL_H_
