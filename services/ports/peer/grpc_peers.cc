#include "peer/grpc_peers.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "peer/snapshot_sender.h"
#include "protocol/wire.h"

namespace pando::peer {
namespace {

// A caller can say any id in its Hello, so only this many that are not peers are remembered.
constexpr size_t kUnknownCallersMax = 256;

}  // namespace

absl::StatusOr<std::unique_ptr<GrpcPeers>> GrpcPeers::Start(Options options, io::Inbox* inbox) {
  CHECK(options.now && options.id && options.connection_refusals != nullptr);
  std::unique_ptr<GrpcPeers> peers(new GrpcPeers(std::move(options), inbox));
  PANDO_RETURN_IF_ERROR(peers->listener_.Listen());
  peers->listener_.Start();
  peers->thread_ = std::thread([context = peers->context_.get()] {
    pthread_setname_np(pthread_self(), "pando-peer");
    context->run();
  });
  return peers;
}

GrpcPeers::GrpcPeers(Options options, io::Inbox* inbox)
    : options_(std::move(options)),
      inbox_(inbox),
      shared_{options_, context_, inbox_, &counters_, [this] { return hello(); }},
      listener_(context_.get(), options_, inbox, &counters_,
                [this](model::ServerId server) { OnHello(server); }),
      rng_(options_.seed) {}

GrpcPeers::~GrpcPeers() { Shutdown(); }

void GrpcPeers::Shutdown() {
  if (!thread_.joinable()) return;
  context_->stop();
  thread_.join();
  // Close everything that is still open.
  listener_.Stop();
  {
    const base::MutexLock lock(&mutex_);
    stopping_ = true;
    for (const std::shared_ptr<Link>& link : links_) link->Close();
    for (const std::weak_ptr<OutgoingCall>& weak : snapshot_calls_) {
      if (const auto call = weak.lock()) call->Cancel();
    }
  }
  context_->restart();
  context_->poll();
}

void GrpcPeers::SetPeers(io::PeerHello hello, std::vector<io::PeerAddress> peers) {
  const base::MutexLock lock(&mutex_);
  hello_ = std::move(hello);
  counters_.SetPeers(peers);
  listener_.SetPeers(peers);
  listener_.SetCluster(hello_.cluster);
  const auto gone = std::stable_partition(links_.begin(), links_.end(), [&](const auto& link) {
    return std::find(peers.begin(), peers.end(), link->address()) != peers.end();
  });
  std::for_each(gone, links_.end(), [](const auto& link) { link->Close(); });
  links_.erase(gone, links_.end());
  for (io::PeerAddress& peer : peers) {
    const bool known = std::any_of(links_.begin(), links_.end(),
                                   [&](const auto& link) { return link->address() == peer; });
    if (known) continue;
    links_.push_back(std::make_shared<Link>(shared_, std::move(peer), rng_.Next()));
    links_.back()->Start();
  }
}

void GrpcPeers::OnHello(model::ServerId from) {
  const std::shared_ptr<Link> link = LinkTo(from);
  if (link != nullptr) link->OnUp();
  const base::MutexLock lock(&mutex_);
  if (link != nullptr || callers_.size() < kUnknownCallersMax) callers_.insert(from);
}

io::PeerHello GrpcPeers::hello() {
  const base::MutexLock lock(&mutex_);
  return hello_;
}

std::shared_ptr<Link> GrpcPeers::LinkTo(model::ServerId to) {
  const base::MutexLock lock(&mutex_);
  const auto found = std::find_if(links_.begin(), links_.end(),
                                  [&](const auto& link) { return link->address().id == to; });
  return found == links_.end() ? nullptr : *found;
}

void GrpcPeers::Send(model::ServerId to, std::vector<io::PeerMessage> messages) {
  if (const std::shared_ptr<Link> link = LinkTo(to)) {
    link->Send(messages);
  } else {
    counters_.Of(to)->dropped_messages += messages.size();
  }
}

bool GrpcPeers::IsCongested(model::ServerId to) {
  const std::shared_ptr<Link> link = LinkTo(to);
  return link != nullptr && link->queued_bytes() > 0;
}

std::vector<PeerStatus> GrpcPeers::Statuses() {
  std::vector<std::shared_ptr<Link>> links;
  std::set<model::ServerId> callers;
  {
    const base::MutexLock lock(&mutex_);
    links = links_;
    callers = callers_;
  }
  std::vector<PeerStatus> statuses;
  for (const std::shared_ptr<Link>& link : links) {
    // Skip peers known only by address, whose id is not known yet.
    if (!link->address().id) continue;
    statuses.push_back({.id = link->address().id,
                        .connected = link->open(),
                        .queued_bytes = link->queued_bytes(),
                        .counters = counters_.Of(link->address().id),
                        .has_called = callers.contains(link->address().id),
                        .tls_is_optional = link->peer_tls_is_optional()});
  }
  return statuses;
}

void GrpcPeers::Refuse(io::ChannelId channel, io::Refusal refusal, std::string detail) {
  listener_.Refuse(channel, refusal, std::move(detail));
}

void GrpcPeers::RefuseEnsemble(io::ChannelId channel, std::string detail,
                               std::shared_ptr<const model::EnsembleSummary> ensemble) {
  listener_.Refuse(channel, io::Refusal::kWrongCluster, std::move(detail), std::move(ensemble));
}

std::shared_ptr<io::ScanSink> GrpcPeers::SendSnapshot(model::ServerId to) {
  return std::make_shared<SnapshotSink>(options_, inbox_, to,
                                        protocol::EncodeGreeting({.to = to, .hello = hello()}),
                                        [this, to] { return MakeSnapshotCall(to); });
}

// Called on the scan thread.
std::shared_ptr<OutgoingCall> GrpcPeers::MakeSnapshotCall(model::ServerId to) {
  const std::shared_ptr<Link> link = LinkTo(to);
  if (link == nullptr) return nullptr;
  const std::optional<base::Duration> round_trip = link->round_trip_min();
  const bool is_plaintext = link->is_plaintext();
  const base::MutexLock lock(&mutex_);
  if (stopping_) return nullptr;
  const auto call = std::make_shared<OutgoingCall>(
      context_, OutgoingCall::Options{.address = link->address().address,
                                      .known = link->known_addresses(),
                                      .method = SnapshotSink::method(),
                                      .tls = is_plaintext ? nullptr : options_.current_tls(),
                                      .ping_timeout = options_.ping_timeout,
                                      .paced_round_trip = round_trip});
  std::erase_if(snapshot_calls_, [](const auto& weak) { return weak.expired(); });
  snapshot_calls_.push_back(call);
  return call;
}

}  // namespace pando::peer
