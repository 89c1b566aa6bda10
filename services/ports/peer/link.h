// Link: this server's outgoing channel to one peer. Connects, sends messages, and reconnects when
// the channel breaks.
//
//   waiting ──► connecting ── the peer has read the Hello: PeerReady ──► open
//      ▲             │                                                     │
//      └── backoff ──┴──────────── the call has ended ◄────────────────────┘
//
// If TLS is optional, every attempt begins with TLS. If the peer takes the connection but the call
// fails, it is repeated at once without TLS. That admits nobody whom this server's own port would
// keep out.
//
// Send is called by the core, everything else by the thread that runs the context. Thread-safe.
#ifndef PANDO_PEER_LINK_H_
#define PANDO_PEER_LINK_H_

#include <asio.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/rng.h"
#include "base/time.h"
#include "io/inbox.h"
#include "io/peers.h"
#include "peer/counters.h"
#include "peer/options.h"
#include "peer/outage.h"
#include "peer/outgoing_call.h"
#include "peer/peer_addresses.h"

namespace pando::peer {

class Link : public std::enable_shared_from_this<Link> {
 public:
  // State shared by all links of a server. Must outlive them.
  struct Shared {
    const Options& options;
    std::shared_ptr<asio::io_context> context;
    io::Inbox* inbox;
    const CountersByPeer* counters;
    std::function<io::PeerHello()> hello;  // the Hello to send with each connect
  };
  Link(const Shared& shared, io::PeerAddress address, uint64_t seed);

  const io::PeerAddress& address() const { return address_; }
  PeerAddresses known_addresses() const PANDO_EXCLUDES(mutex_);

  // Drops the messages unless the channel is open. Breaks the channel if more than
  // kPeerQueueBytesMax are unsent, so that both sides notice. Bulk messages that the send window
  // has no room for wait, and the others overtake them.
  void Send(const std::vector<io::PeerMessage>& messages) PANDO_EXCLUDES(mutex_);
  // Starts to connect. Must be called once.
  void Start();
  // Called when the peer has connected to this server and so is up: retries immediately instead of
  // after the backoff. On the context's thread.
  void OnUp();
  // Ends the channel and all attempts to connect.
  void Close();

  bool open() const PANDO_EXCLUDES(mutex_) { return open_call() != nullptr; }
  // These two return false unless the channel is open.
  bool is_plaintext() const PANDO_EXCLUDES(mutex_);
  bool peer_tls_is_optional() const PANDO_EXCLUDES(mutex_);
  // Bytes that the network or the peer has not taken yet.
  size_t queued_bytes() const PANDO_EXCLUDES(mutex_);
  // The shortest round trip, or nothing unless the channel is open and paced.
  std::optional<base::Duration> round_trip_min() const PANDO_EXCLUDES(mutex_);

 private:
  // Called on the context's thread.
  void Connect() PANDO_EXCLUDES(mutex_);
  void OnReady() PANDO_EXCLUDES(mutex_);
  void OnAnswer(std::string_view answer);
  void OnEnd(const absl::Status& status) PANDO_EXCLUDES(mutex_);
  base::Duration NextDelay();
  void ConnectAt(asio::steady_timer::time_point time);

  void SendFrame(OutgoingCall* call, std::string frame, size_t bulk_bytes);
  void Break(OutgoingCall* call, std::string_view why, size_t bytes) PANDO_EXCLUDES(mutex_);
  // Marks the channel as not open.
  void MarkBroken() PANDO_EXCLUDES(mutex_);
  // Returns null unless the channel is open.
  std::shared_ptr<OutgoingCall> open_call() const PANDO_EXCLUDES(mutex_);

  const Shared& shared_;
  const io::PeerAddress address_;
  const std::shared_ptr<Counters> counters_;

  // Used by the context's thread only.
  base::Rng rng_;
  asio::steady_timer retry_;
  asio::steady_timer::time_point called_at_;  // when the last call began
  base::Duration backoff_{0};
  base::Instant opened_at_;  // zero if the last call never opened
  bool closed_ = false;
  bool refused_ = false;
  // This says why the call with TLS has failed. It is set only during the call without TLS that
  // follows it.
  std::optional<std::string> tls_failure_;
  std::string logged_tls_failure_;  // empty if the last open channel had TLS
  Outage outage_;
  std::shared_ptr<OutgoingCall> call_;  // null while waiting to retry

  mutable base::Mutex mutex_;
  std::shared_ptr<OutgoingCall> open_call_ PANDO_GUARDED_BY(mutex_);
  PeerAddresses known_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::peer

#endif  // PANDO_PEER_LINK_H_
