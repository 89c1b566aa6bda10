// Network: in-memory channels between all servers, under virtual time (io/peers.h), with the faults
// of real networks and worse.
//
// A channel delivers in order while it lasts; messages in flight when it breaks are lost. A blocked
// direction holds messages back: if the block ends before a timeout, they all arrive late;
// otherwise the channel breaks. A server that is killed resets its channels. One that loses power
// goes silent, which its peers notice only after a timeout.
//
// In addition, Raft messages are individually lost, duplicated and reordered, which no real stream
// does: Raft must be safe and live even so. Other messages are lost only when a channel breaks,
// because their senders rely on PeerReady.
//
// Single-threaded. Deterministic: the same calls and seed give the same events.
#ifndef PANDO_SIM_NETWORK_H_
#define PANDO_SIM_NETWORK_H_

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "base/time.h"
#include "io/event.h"
#include "io/install.h"
#include "io/peers.h"
#include "model/ids.h"
#include "sim/schedule.h"

namespace pando::sim {

struct NetworkFaults {
  base::Duration delay_min = std::chrono::microseconds(50);
  base::Duration delay_max = std::chrono::microseconds(500);
  // Chances in 1,000, for each Raft message.
  uint64_t drop = 0;
  uint64_t duplicate = 0;
  uint64_t reorder = 0;  // delayed by up to `reorder_delay_max`, so that later messages overtake it
  base::Duration reorder_delay_max = std::chrono::milliseconds(100);
  // Chance in 1,000 that a channel breaks, for each send and each chunk of a snapshot.
  uint64_t break_channel = 0;
  // The speed at which a channel carries entries and commands; 0: no limit. Other messages overtake
  // them, as they do between real servers.
  uint64_t bulk_bytes_per_second = 0;
  // Time until a channel is found dead that is blocked or leads to a silent server.
  base::Duration silence_max = std::chrono::seconds(3);
};

struct NetworkTotals {
  uint64_t sent = 0;        // messages
  uint64_t bulk_bytes = 0;  // of entries and commands
  uint64_t dropped = 0;
  uint64_t duplicated = 0;
  uint64_t reordered = 0;
  uint64_t held_back = 0;  // by a block
  uint64_t channels_opened = 0;
  uint64_t channels_broken = 0;
  uint64_t refusals = 0;
  uint64_t snapshots_sent = 0;
  uint64_t snapshots_broken = 0;
};

// Returns the peer address of the host with this number.
std::string AddressOfHost(model::ServerId host);

class Network {
 public:
  // A running server, as the others reach it.
  struct Endpoint {
    model::ServerId id;  // This is the number of its host.
    std::string address;
    std::function<void(io::Event)> post;
    // Called when a peer sends a snapshot with this mark; returns null to refuse it.
    std::function<std::unique_ptr<io::SnapshotReceiver>(const io::StateMark&)> receive;
    bool has_certificate = true;  // Its calls show a peer's certificate.
  };
  // Called for each message sent; for traces and checks.
  using Probe =
      std::function<void(model::ServerId from, model::ServerId to, const io::PeerMessage&)>;

  // `schedule` must outlive this object.
  Network(Schedule* schedule, base::Rng rng, NetworkFaults faults);
  ~Network();

  // Adds a running server until Leave. REQUIRES: the server is not in the network.
  std::unique_ptr<io::Peers> Join(Endpoint endpoint);
  // Removes a server. Its channels are reset at once or, if `silent`, found dead only later.
  void Leave(model::ServerId id, bool silent);

  // From now on a call reaches the host that has the called address, whatever its number is. So a
  // server can move to another host, and a copy of it can be called back. Otherwise a server is
  // reached only on the host whose number is its id.
  void RouteByAddress() { routes_by_address_ = true; }
  void SetFaults(NetworkFaults faults) { faults_ = faults; }
  // Breaks the channels whose queued data needs longer than `backlog_max` to leave its sender.
  void BreakCongested(base::Duration backlog_max);
  // Blocks everything from `from` to `to`.
  void Block(model::ServerId from, model::ServerId to);
  void Unblock(model::ServerId from, model::ServerId to);
  void UnblockAll();
  bool Blocked(model::ServerId from, model::ServerId to) const {
    return blocked_.contains({from, to});
  }
  // Breaks the channel from `from` to `to`, if there is one.
  void Break(model::ServerId from, model::ServerId to);

  void SetProbe(Probe probe) { probe_ = std::move(probe); }
  const NetworkTotals& totals() const { return totals_; }

 private:
  class SimPeers;
  class SnapshotSink;
  struct Server;
  struct Channel;
  struct Transfer;
  using Pair = std::pair<model::ServerId, model::ServerId>;

  base::Duration Delay();
  base::Duration Uniform(base::Duration low, base::Duration high);
  Server* Find(model::ServerId id);
  // Returns null unless the server is still in the same incarnation, that is, has not restarted.
  Server* Find(model::ServerId id, uint64_t incarnation);
  // Returns none if no server with this address is running.
  model::ServerId IdAt(const std::string& address) const;
  // Returns the host that a call to `peer` goes to, or none.
  model::ServerId HostOf(const io::PeerAddress& peer) const;
  void PostEvent(model::ServerId id, uint64_t incarnation, base::Duration delay, io::Event event);

  void SetPeers(Server& server, io::PeerHello hello, std::vector<io::PeerAddress> peers);
  void PlanConnect(model::ServerId from, model::ServerId to, base::Duration delay);
  void Connect(Server& from, model::ServerId to);
  void Send(Server& from, model::ServerId to, std::vector<io::PeerMessage> messages);
  void PostBulk(const std::shared_ptr<Channel>& channel, io::PeerMessage message);
  bool IsCongested(model::ServerId from, model::ServerId to) const;
  void Post(const std::shared_ptr<Channel>& channel, std::vector<io::PeerMessage> messages,
            base::Duration delay, bool in_order);
  void Arrive(const std::shared_ptr<Channel>& channel, io::Event event);
  void Refuse(Server& server, io::ChannelId channel, io::PeerRefused answer);
  // Closes the channel, if it is open. Its receiver is notified after a delay, and its sender
  // reconnects.
  void BreakChannel(const std::shared_ptr<Channel>& channel);
  void PlanBreak(const std::shared_ptr<Channel>& channel);

  std::shared_ptr<io::ScanSink> SendSnapshot(Server& from, model::ServerId to);
  void EndTransfer(const std::shared_ptr<Transfer>& transfer, bool good);

  Schedule* const schedule_;
  base::Rng rng_;
  NetworkFaults faults_;
  bool routes_by_address_ = false;
  uint64_t last_incarnation_ = 0;
  uint64_t last_channel_ = 0;
  std::map<model::ServerId, std::unique_ptr<Server>> servers_;
  std::map<Pair, std::shared_ptr<Channel>> channels_;
  std::set<Pair> connecting_;
  std::set<Pair> blocked_;
  Probe probe_;
  NetworkTotals totals_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_NETWORK_H_
