// GrpcPeers: io::Peers over gRPC, including the server at the peer port.
//
//   core ── Send ──► Link ──► socket          socket ──► Listener ──► Inbox
//   pando-peer: connects, reconnects, reads, disconnects silent callers
//
// gRPC is implemented by services/network/rpc. The thread that runs the core writes messages to the
// socket itself, and pando-peer may run the core for the messages that it reads (io/inbox.h), so
// that a message needs no other thread. See docs/decisions/0017-servers-speak-grpc-over-nghttp2.md.
#ifndef PANDO_PEER_GRPC_PEERS_H_
#define PANDO_PEER_GRPC_PEERS_H_

#include <asio.hpp>
#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "base/rng.h"
#include "base/status.h"
#include "io/inbox.h"
#include "io/peers.h"
#include "peer/counters.h"
#include "peer/link.h"
#include "peer/listener.h"
#include "peer/options.h"
#include "peer/outgoing_call.h"

namespace pando::peer {

// The state of the channel to one peer.
struct PeerStatus {
  model::ServerId id;
  bool connected = false;
  size_t queued_bytes = 0;
  std::shared_ptr<const Counters> counters;
  bool has_called = false;       // it has opened a channel to this server since the start
  bool tls_is_optional = false;  // it is connected, and its port takes both TLS and plaintext
};

class GrpcPeers : public io::Peers {
 public:
  // `inbox` must outlive the result. Fails if it cannot listen; the error names the address.
  static absl::StatusOr<std::unique_ptr<GrpcPeers>> Start(Options options, io::Inbox* inbox);
  // REQUIRES: nobody uses a sink of SendSnapshot() any more.
  ~GrpcPeers() override;

  // Ends all channels and snapshots. REQUIRES: the core makes no more calls.
  void Shutdown() PANDO_EXCLUDES(mutex_);

  void SetPeers(io::PeerHello hello, std::vector<io::PeerAddress> peers) override
      PANDO_EXCLUDES(mutex_);
  void Send(model::ServerId to, std::vector<io::PeerMessage> messages) override
      PANDO_EXCLUDES(mutex_);
  bool IsCongested(model::ServerId to) override;
  void Refuse(io::ChannelId channel, io::Refusal refusal, std::string detail) override;
  void RefuseEnsemble(io::ChannelId channel, std::string detail,
                      std::shared_ptr<const model::EnsembleSummary> ensemble) override;
  std::shared_ptr<io::ScanSink> SendSnapshot(model::ServerId to) override PANDO_EXCLUDES(mutex_);

  // The port it listens on.
  int port() const { return listener_.port(); }
  size_t connections() const { return listener_.connections(); }
  size_t plaintext_connections() const { return listener_.plaintext_connections(); }
  std::shared_ptr<const Counters> counters(model::ServerId peer) const {
    return counters_.Of(peer);
  }
  const Refusals& refusals() const { return listener_.refusals(); }
  // Returns the state of every peer that SetPeers has given with an id. May be called from any
  // thread.
  std::vector<PeerStatus> Statuses() PANDO_EXCLUDES(mutex_);

 private:
  GrpcPeers(Options options, io::Inbox* inbox);
  void OnHello(model::ServerId from) PANDO_EXCLUDES(mutex_);
  io::PeerHello hello() PANDO_EXCLUDES(mutex_);
  std::shared_ptr<Link> LinkTo(model::ServerId to) PANDO_EXCLUDES(mutex_);
  std::shared_ptr<OutgoingCall> MakeSnapshotCall(model::ServerId to) PANDO_EXCLUDES(mutex_);

  const Options options_;
  io::Inbox* const inbox_;
  // Shared with name lookups, which may outlive this object.
  const std::shared_ptr<asio::io_context> context_ = std::make_shared<asio::io_context>(1);
  CountersByPeer counters_;
  const Link::Shared shared_;
  Listener listener_;

  base::Mutex mutex_;
  base::Rng rng_ PANDO_GUARDED_BY(mutex_);
  io::PeerHello hello_ PANDO_GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<Link>> links_ PANDO_GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<OutgoingCall>> snapshot_calls_ PANDO_GUARDED_BY(mutex_);
  // These servers have said Hello since the start, which they may do before the first SetPeers.
  std::set<model::ServerId> callers_ PANDO_GUARDED_BY(mutex_);
  bool stopping_ PANDO_GUARDED_BY(mutex_) = false;
  std::thread thread_;  // last, because it uses the members above
};

}  // namespace pando::peer

#endif  // PANDO_PEER_GRPC_PEERS_H_
