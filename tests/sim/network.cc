#include "sim/network.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace pando::sim {
namespace {

using std::chrono::milliseconds;

constexpr base::Duration kBackoffMin = milliseconds(10);
constexpr base::Duration kBackoffMax = milliseconds(300);
constexpr base::Duration kRefusedBackoff = milliseconds(1'000);
// Limit of a snapshot's chunks in flight.
constexpr size_t kChunksUnderWayMax = 4;
constexpr char kAddressPrefix[] = "sim:";

uint64_t BulkBytes(const io::PeerMessage& message) {
  uint64_t bytes = 0;
  if (const auto* forward = std::get_if<io::Forward>(&message)) {
    for (const std::string& command : forward->commands) bytes += command.size();
  } else if (io::IsBulk(message)) {
    const auto& append = std::get<raft::AppendRequest>(std::get<raft::Message>(message));
    for (const raft::EntryRef& entry : append.entries) bytes += entry->payload.size();
  }
  return bytes;
}

}  // namespace

std::string AddressOfHost(model::ServerId host) {
  return absl::StrCat(kAddressPrefix, host.value());
}

struct Network::Server {
  // Returns the host at which this server calls `peer`.
  model::ServerId HostOf(model::ServerId peer) const {
    for (const auto& [host, address] : wanted) {
      if (address.id == peer) return host;
    }
    return peer;
  }

  uint64_t incarnation = 0;
  Endpoint endpoint;
  io::PeerHello hello;
  std::vector<io::PeerAddress> peers;
  // The peers it wants channels to, by their hosts.
  std::map<model::ServerId, io::PeerAddress> wanted;
};

struct Network::Channel {
  io::ChannelId id;
  model::ServerId from;
  model::ServerId to;
  model::ServerId peer;  // This is the id by which the sender knows the host `to`.
  uint64_t from_incarnation = 0;
  uint64_t to_incarnation = 0;
  bool open = true;
  bool break_planned = false;
  base::Instant last_arrival;
  base::Instant bulk_sent;  // when the last bulk message will have left the sender
  base::Instant last_bulk_arrival;
  std::deque<io::Event> held;  // held back by a block
};

// A snapshot being sent.
struct Network::Transfer {
  model::ServerId from;
  model::ServerId to;
  model::ServerId peer;  // This is as in Channel.
  uint64_t from_incarnation = 0;
  uint64_t to_incarnation = 0;
  bool ended = false;
  size_t under_way = 0;
  base::Instant last_arrival;
  std::unique_ptr<io::SnapshotReceiver> receiver;
};

// --- The interfaces of the servers --------------------------------------------------------------

class Network::SimPeers : public io::Peers {
 public:
  SimPeers(Network* network, model::ServerId id, uint64_t incarnation)
      : network_(network), id_(id), incarnation_(incarnation) {}

  void SetPeers(io::PeerHello hello, std::vector<io::PeerAddress> peers) override {
    if (Server* self = network_->Find(id_, incarnation_)) {
      network_->SetPeers(*self, std::move(hello), std::move(peers));
    }
  }
  void Send(model::ServerId to, std::vector<io::PeerMessage> messages) override {
    if (Server* self = network_->Find(id_, incarnation_))
      network_->Send(*self, self->HostOf(to), std::move(messages));
  }
  bool IsCongested(model::ServerId to) override {
    const Server* const self = network_->Find(id_, incarnation_);
    return self != nullptr && network_->IsCongested(id_, self->HostOf(to));
  }
  void Refuse(io::ChannelId channel, io::Refusal refusal, std::string detail) override {
    if (Server* self = network_->Find(id_, incarnation_)) {
      network_->Refuse(*self, channel, {{}, refusal, std::move(detail)});
    }
  }
  void RefuseEnsemble(io::ChannelId channel, std::string detail,
                      std::shared_ptr<const model::EnsembleSummary> ensemble) override {
    if (Server* self = network_->Find(id_, incarnation_)) {
      network_->Refuse(*self, channel,
                       {{}, io::Refusal::kWrongCluster, std::move(detail), std::move(ensemble)});
    }
  }
  std::shared_ptr<io::ScanSink> SendSnapshot(model::ServerId to) override {
    Server* const self = network_->Find(id_, incarnation_);
    CHECK(self != nullptr);
    return network_->SendSnapshot(*self, to);
  }

 private:
  Network* const network_;
  const model::ServerId id_;
  const uint64_t incarnation_;
};

// The sender's end of a snapshot. Everything it is given reaches the receiver after a delay.
class Network::SnapshotSink : public io::ScanSink {
 public:
  SnapshotSink(Network* network, std::shared_ptr<Transfer> transfer)
      : network_(network), transfer_(std::move(transfer)) {}

  void Begin(const io::StateMark& mark) override {
    Plan([mark](Network& network, Transfer& transfer) {
      Server* const to = network.Find(transfer.to, transfer.to_incarnation);
      transfer.receiver = to->endpoint.receive ? to->endpoint.receive(mark) : nullptr;
      return transfer.receiver != nullptr;
    });
  }
  io::TakeResult Take(model::Revision, const std::vector<model::RecordWrite>& records) override {
    if (transfer_->ended) return io::TakeResult::kCancelled;
    if (transfer_->under_way >= kChunksUnderWayMax) return io::TakeResult::kFull;
    Plan([records](Network& network, Transfer& transfer) {
      if (network.rng_.Chance(network.faults_.break_channel)) return false;
      return transfer.receiver != nullptr && transfer.receiver->Take(records).ok();
    });
    return io::TakeResult::kAccepted;
  }
  void Finish(model::Revision, absl::Status status) override {
    if (!status.ok()) return network_->EndTransfer(transfer_, false);
    Plan([](Network&, Transfer& transfer) {
      return transfer.receiver != nullptr && transfer.receiver->Finish().ok();
    });
    Plan([this_network = network_, transfer = transfer_](Network&, Transfer&) {
      this_network->EndTransfer(transfer, true);
      return true;
    });
  }

 private:
  // Runs `step` at the receiver, after all earlier steps. If it returns false, the transfer fails.
  void Plan(std::function<bool(Network&, Transfer&)> step) {
    if (transfer_->ended) return;
    ++transfer_->under_way;
    transfer_->last_arrival =
        std::max(transfer_->last_arrival, network_->schedule_->now() + network_->Delay());
    network_->schedule_->At(transfer_->last_arrival, [network = network_, transfer = transfer_,
                                                      step = std::move(step)] {
      --transfer->under_way;
      if (transfer->ended) return;
      const bool reaches = network->Find(transfer->to, transfer->to_incarnation) != nullptr &&
                           network->Find(transfer->from, transfer->from_incarnation) != nullptr &&
                           !network->Blocked(transfer->from, transfer->to);
      if (!reaches || !step(*network, *transfer)) network->EndTransfer(transfer, false);
    });
  }

  Network* const network_;
  const std::shared_ptr<Transfer> transfer_;
};

// --- Servers ------------------------------------------------------------------------------------

Network::Network(Schedule* schedule, base::Rng rng, NetworkFaults faults)
    : schedule_(schedule), rng_(rng), faults_(faults) {}

Network::~Network() = default;

base::Duration Network::Uniform(base::Duration low, base::Duration high) {
  return base::Duration(static_cast<int64_t>(
      rng_.Between(static_cast<uint64_t>(low.count()), static_cast<uint64_t>(high.count()))));
}
base::Duration Network::Delay() { return Uniform(faults_.delay_min, faults_.delay_max); }

Network::Server* Network::Find(model::ServerId id) {
  const auto found = servers_.find(id);
  return found == servers_.end() ? nullptr : found->second.get();
}
Network::Server* Network::Find(model::ServerId id, uint64_t incarnation) {
  Server* const server = Find(id);
  return server != nullptr && server->incarnation == incarnation ? server : nullptr;
}

model::ServerId Network::IdAt(const std::string& address) const {
  for (const auto& [id, server] : servers_) {
    if (server->endpoint.address == address) return id;
  }
  return {};
}

model::ServerId Network::HostOf(const io::PeerAddress& peer) const {
  if (!routes_by_address_) return peer.id ? peer.id : IdAt(peer.address);
  uint64_t host = 0;
  CHECK(absl::SimpleAtoi(peer.address.substr(sizeof(kAddressPrefix) - 1), &host));
  return model::ServerId(host);
}

void Network::PostEvent(model::ServerId id, uint64_t incarnation, base::Duration delay,
                        io::Event event) {
  schedule_->After(delay, [this, id, incarnation, event = std::move(event)]() mutable {
    if (Server* server = Find(id, incarnation)) server->endpoint.post(std::move(event));
  });
}

std::unique_ptr<io::Peers> Network::Join(Endpoint endpoint) {
  const model::ServerId id = endpoint.id;
  CHECK(Find(id) == nullptr);
  auto server = std::make_unique<Server>();
  server->incarnation = ++last_incarnation_;
  server->endpoint = std::move(endpoint);
  auto peers = std::make_unique<SimPeers>(this, id, server->incarnation);
  servers_.emplace(id, std::move(server));
  // Peers that still hold channels of its previous incarnation get a reset.
  std::vector<std::shared_ptr<Channel>> stale;
  for (const auto& [pair, channel] : channels_) {
    if (pair.first == id || pair.second == id) stale.push_back(channel);
  }
  for (const auto& channel : stale) BreakChannel(channel);
  return peers;
}

void Network::Leave(model::ServerId id, bool silent) {
  CHECK(Find(id) != nullptr);
  std::vector<std::shared_ptr<Channel>> channels;
  for (const auto& [pair, channel] : channels_) {
    if (pair.first == id || pair.second == id) channels.push_back(channel);
  }
  for (const auto& channel : channels) {
    if (silent) {
      PlanBreak(channel);
    } else {
      BreakChannel(channel);
    }
  }
  servers_.erase(id);
}

// --- Channels -----------------------------------------------------------------------------------

void Network::SetPeers(Server& server, io::PeerHello hello, std::vector<io::PeerAddress> peers) {
  // The summary of the ensemble changes often, and a change of it alone connects to nobody.
  server.hello.ensemble = hello.ensemble;
  if (server.hello == hello && server.peers == peers) return;
  server.hello = std::move(hello);
  server.peers = peers;
  std::map<model::ServerId, io::PeerAddress> wanted;
  for (const io::PeerAddress& peer : peers) {
    const model::ServerId id = HostOf(peer);
    // A channel to an address alone differs from one to the known member at that address.
    if (id && id != server.endpoint.id) wanted[id] = peer;
  }
  std::vector<std::shared_ptr<Channel>> unwanted;
  for (const auto& [pair, channel] : channels_) {
    if (pair.first != server.endpoint.id) continue;
    const auto now = wanted.find(pair.second);
    if (now == wanted.end() || now->second != server.wanted[pair.second]) {
      unwanted.push_back(channel);
    }
  }
  server.wanted = std::move(wanted);
  for (const auto& channel : unwanted) BreakChannel(channel);
  for (const auto& [id, address] : server.wanted) {
    if (!channels_.contains({server.endpoint.id, id})) PlanConnect(server.endpoint.id, id, Delay());
  }
}

void Network::PlanConnect(model::ServerId from, model::ServerId to, base::Duration delay) {
  if (!connecting_.insert({from, to}).second) return;
  schedule_->After(delay, [this, from, to] {
    connecting_.erase({from, to});
    Server* const server = Find(from);
    if (server == nullptr || !server->wanted.contains(to) || channels_.contains({from, to})) return;
    Connect(*server, to);
  });
}

void Network::Connect(Server& from, model::ServerId to) {
  const model::ServerId id = from.endpoint.id;
  Server* const called = Find(to);
  const io::PeerAddress& peer = from.wanted[to];
  if (called == nullptr || called->endpoint.address != peer.address || Blocked(id, to)) {
    PlanConnect(id, to, Uniform(kBackoffMin, kBackoffMax));
    return;
  }
  auto channel = std::make_shared<Channel>();
  channel->id = io::ChannelId(++last_channel_);
  channel->from = id;
  channel->to = to;
  channel->peer = routes_by_address_ ? peer.id : to;
  channel->from_incarnation = from.incarnation;
  channel->to_incarnation = called->incarnation;
  channel->last_arrival = schedule_->now() + Delay();
  channels_[{id, to}] = channel;
  ++totals_.channels_opened;
  from.endpoint.post(io::PeerReady{peer.id, called->hello.cluster});
  io::PeerOpened opened{channel->id, from.hello};
  opened.hello.has_certificate = from.endpoint.has_certificate;
  schedule_->At(channel->last_arrival,
                [this, channel, event = io::Event(std::move(opened))]() mutable {
                  Arrive(channel, std::move(event));
                });
}

void Network::Send(Server& from, model::ServerId to, std::vector<io::PeerMessage> messages) {
  const auto found = channels_.find({from.endpoint.id, to});
  if (found == channels_.end() || found->second->from_incarnation != from.incarnation) return;
  const std::shared_ptr<Channel> channel = found->second;
  if (rng_.Chance(faults_.break_channel)) return BreakChannel(channel);
  std::vector<io::PeerMessage> together;
  for (io::PeerMessage& message : messages) {
    ++totals_.sent;
    totals_.bulk_bytes += BulkBytes(message);
    if (probe_) probe_(from.endpoint.id, to, message);
    if (std::holds_alternative<raft::Message>(message)) {
      if (rng_.Chance(faults_.drop)) {
        ++totals_.dropped;
        continue;
      }
      if (rng_.Chance(faults_.duplicate)) {
        ++totals_.duplicated;
        Post(channel, {message}, Uniform(base::Duration(0), faults_.reorder_delay_max), false);
      }
      if (rng_.Chance(faults_.reorder)) {
        ++totals_.reordered;
        Post(channel, {std::move(message)}, Uniform(base::Duration(0), faults_.reorder_delay_max),
             false);
        continue;
      }
    }
    const bool narrow =
        faults_.bulk_bytes_per_second != 0 || channel->last_bulk_arrival >= schedule_->now();
    if (narrow && io::IsBulk(message)) {
      PostBulk(channel, std::move(message));
    } else {
      together.push_back(std::move(message));
    }
  }
  if (!together.empty()) Post(channel, std::move(together), base::Duration(0), true);
}

void Network::PostBulk(const std::shared_ptr<Channel>& channel, io::PeerMessage message) {
  const uint64_t speed = faults_.bulk_bytes_per_second;
  const std::chrono::microseconds transfer(speed == 0 ? 0 : BulkBytes(message) * 1'000'000 / speed);
  channel->bulk_sent = std::max(channel->bulk_sent, schedule_->now()) + transfer;
  channel->last_bulk_arrival =
      std::max({channel->last_bulk_arrival, channel->last_arrival, channel->bulk_sent + Delay()});
  schedule_->At(channel->last_bulk_arrival,
                [this, channel,
                 event = io::Event(io::PeerMessages{channel->id, {std::move(message)}})]() mutable {
                  Arrive(channel, std::move(event));
                });
}

bool Network::IsCongested(model::ServerId from, model::ServerId to) const {
  const auto found = channels_.find({from, to});
  return found != channels_.end() && found->second->bulk_sent > schedule_->now();
}

void Network::BreakCongested(base::Duration backlog_max) {
  const auto channels = channels_;  // BreakChannel erases from the map
  for (const auto& [pair, channel] : channels) {
    if (channel->bulk_sent > schedule_->now() + backlog_max) BreakChannel(channel);
  }
}

void Network::Post(const std::shared_ptr<Channel>& channel, std::vector<io::PeerMessage> messages,
                   base::Duration delay, bool in_order) {
  base::Instant at = schedule_->now() + Delay() + delay;
  if (in_order) at = channel->last_arrival = std::max(at, channel->last_arrival);
  // No message may overtake the Hello.
  at = std::max(at, channel->last_arrival);
  schedule_->At(at,
                [this, channel,
                 event = io::Event(io::PeerMessages{channel->id, std::move(messages)})]() mutable {
                  Arrive(channel, std::move(event));
                });
}

void Network::Arrive(const std::shared_ptr<Channel>& channel, io::Event event) {
  if (!channel->open) return;
  if (Blocked(channel->from, channel->to) || !channel->held.empty()) {
    ++totals_.held_back;
    channel->held.push_back(std::move(event));
    PlanBreak(channel);
    return;
  }
  if (Server* to = Find(channel->to, channel->to_incarnation)) to->endpoint.post(std::move(event));
}

void Network::Refuse(Server& server, io::ChannelId id, io::PeerRefused answer) {
  for (const auto& [pair, channel] : channels_) {
    if (channel->id != id || channel->to_incarnation != server.incarnation) continue;
    ++totals_.refusals;
    const std::shared_ptr<Channel> refused = channel;
    refused->open = false;
    channels_.erase(pair);
    server.endpoint.post(io::PeerClosed{id});
    if (!Blocked(refused->to, refused->from)) {
      answer.peer = refused->peer;
      PostEvent(refused->from, refused->from_incarnation, Delay(), std::move(answer));
    }
    PlanConnect(refused->from, refused->to, kRefusedBackoff);
    return;
  }
}

void Network::BreakChannel(const std::shared_ptr<Channel>& channel) {
  if (!channel->open) return;
  ++totals_.channels_broken;
  channel->open = false;
  channel->held.clear();
  channels_.erase({channel->from, channel->to});
  PostEvent(channel->to, channel->to_incarnation, Delay(), io::PeerClosed{channel->id});
  PlanConnect(channel->from, channel->to, Uniform(kBackoffMin, kBackoffMax));
}

void Network::PlanBreak(const std::shared_ptr<Channel>& channel) {
  if (std::exchange(channel->break_planned, true)) return;
  schedule_->After(Uniform(faults_.silence_max / 4, faults_.silence_max), [this, channel] {
    channel->break_planned = false;
    const bool dead = Find(channel->to, channel->to_incarnation) == nullptr ||
                      Find(channel->from, channel->from_incarnation) == nullptr;
    if (dead || !channel->held.empty()) BreakChannel(channel);
  });
}

void Network::Break(model::ServerId from, model::ServerId to) {
  const auto found = channels_.find({from, to});
  if (found != channels_.end()) BreakChannel(std::shared_ptr(found->second));
}

// --- Blocks -------------------------------------------------------------------------------------

void Network::Block(model::ServerId from, model::ServerId to) { blocked_.insert({from, to}); }

void Network::Unblock(model::ServerId from, model::ServerId to) {
  if (blocked_.erase({from, to}) == 0) return;
  const auto found = channels_.find({from, to});
  if (found == channels_.end()) return;
  const std::shared_ptr<Channel> channel = found->second;
  const std::deque<io::Event> late = std::exchange(channel->held, {});
  for (const io::Event& event : late) Arrive(channel, event);
}

void Network::UnblockAll() {
  const std::set<Pair> blocked = blocked_;
  for (const auto& [from, to] : blocked) Unblock(from, to);
}

// --- Snapshots ----------------------------------------------------------------------------------

std::shared_ptr<io::ScanSink> Network::SendSnapshot(Server& from, model::ServerId to) {
  auto transfer = std::make_shared<Transfer>();
  transfer->from = from.endpoint.id;
  transfer->from_incarnation = from.incarnation;
  transfer->to = from.HostOf(to);
  transfer->peer = to;
  if (const Server* called = Find(transfer->to)) transfer->to_incarnation = called->incarnation;
  return std::make_shared<SnapshotSink>(this, std::move(transfer));
}

void Network::EndTransfer(const std::shared_ptr<Transfer>& transfer, bool good) {
  if (std::exchange(transfer->ended, true)) return;
  ++(good ? totals_.snapshots_sent : totals_.snapshots_broken);
  transfer->receiver = nullptr;
  PostEvent(transfer->from, transfer->from_incarnation, Delay(),
            io::SnapshotSent{transfer->peer, good});
}

}  // namespace pando::sim
