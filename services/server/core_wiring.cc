// The part of Server that starts the replica, and passes on what the replica reports.
#include <string>
#include <utility>

#include "base/exit.h"
#include "base/log.h"
#include "base/rng.h"
#include "codec/membership.h"
#include "config/advertised_zookeeper.h"
#include "data_dir/machine_version.h"
#include "data_dir/set_aside_data.h"
#include "model/lineage.h"
#include "model/upgrade_hold.h"
#include "monitoring/tls_change.h"
#include "posix/clock.h"
#include "posix/random.h"
#include "process/service_manager.h"
#include "process/version.h"
#include "server/server.h"
#include "store/lineage_file.h"
#include "store/set_aside.h"

namespace pando::server {
namespace {

using admin::Counter;
using admin::Timing;

// Ends the process for an error of the data directory. Only a failed disk is Fatal.
[[noreturn]] void ExitFor(const absl::Status& error) {
  const std::string why(error.message());
  if (absl::IsFailedPrecondition(error)) base::Exit(base::ExitStatus::kWrongData, why);
  if (absl::IsResourceExhausted(error) || absl::IsPermissionDenied(error)) {
    base::Exit(base::ExitStatus::kSystemRefused, why);
  }
  base::Fatal(why);
}

// The members in the log can be newer than those of the stored state.
model::Membership NewestMembers(const raft::Recovered& recovered) {
  for (auto entry = recovered.entries.rbegin(); entry != recovered.entries.rend(); ++entry) {
    model::Membership members;
    if (entry->kind == model::EntryKind::kMembership &&
        codec::DecodeMembership(entry->payload, &members)) {
      return members;
    }
  }
  return recovered.membership;
}

}  // namespace

replica::Options Server::ReplicaOptions() const {
  replica::Options options = config_.replica;
  options.storage = opened_.data_dir->identity().storage;
  options.start = opened_.start;
  options.version = kVersion;
  options.has_peer_port = PeerListenAddress(config_, /*has_peers=*/true).has_value();
  options.administrators = administrators_;
  model::Member member;
  member.id = config_.id;
  member.storage = options.storage;
  member.peer_address = config_.ports.peer.advertise.ToString();
  member.client_address = config_.ports.client.advertise.ToString();
  if (config_.ports.listens_to_http) member.http_address = config_.ports.http.advertise.ToString();
  member.zookeeper_address =
      AdvertisedZooKeeperAddress(config_, NewestMembers(opened_.recovered.raft));
  if (!config_.advertises_zookeeper.has_value() && member.zookeeper_address.empty()) {
    options.zookeeper_address_if_others_publish = DefaultZooKeeperAddress(config_.ports);
  }
  member.version_min = model::kVersionMinOfHolder;
  member.version_max = kMachineVersionMax;
  for (const InitialMember& initial : config_.initial_cluster) {
    model::Member other;
    other.id = initial.id;
    other.peer_address = initial.peer.ToString();
    options.initial_membership.members.push_back(initial.id == config_.id ? member : other);
  }
  for (const Address& address : config_.join) options.join_addresses.push_back(address.ToString());
  options.self = std::move(member);
  return options;
}

void Server::StartCore() {
  const base::Duration read_only_after =
      config_.serves_read_only ? config_.replica.watch_no_leader : base::Duration::max();
  serving_ = std::make_unique<Serving>(ServingOutputs(), read_only_after, posix::Now());
  worker_ = std::make_unique<WorkerThread>(&inbox_);
  replica::Adapters adapters;
  adapters.worker = worker_.get();
  adapters.tree_bytes_max = [this] { return tree_limit_.bytes(); };
  adapters.log = disk_thread_.get();
  adapters.store = store_thread_.get();
  egress_ =
      std::make_unique<EgressRouter>(zookeeper_->sink(), zookeeper_->egress(), api_->egress());
  adapters.egress = egress_.get();
  adapters.peers = peers_.get();
  adapters.namespaces = &namespaces_;
  adapters.memory = memory_;
  adapters.disk_bytes = [this] { return facts_.disk_bytes.load(); };
  adapters.post = [this](io::Event event) { inbox_.Post(std::move(event)); };
  auto replica = std::make_unique<replica::Replica>(ReplicaOptions(), std::move(opened_.recovered),
                                                    std::move(adapters), Observe(),
                                                    base::Rng(posix::RandomNumber()), posix::Now());
  core_ = std::make_unique<CoreThread>(&inbox_, std::move(replica),
                                       CoreThread::Clocks{posix::Now, posix::WallNow},
                                       [this](base::Instant now) { metrics_.RecordTurn(now); });
}

void Server::ForbidPuttingBack() {
  if (!may_put_back_.exchange(false)) return;
  if (recheck_ != nullptr) recheck_->Cancel();
  const absl::Status forbidden = store::ForbidPuttingBack(opened_.disk.get());
  if (!forbidden.ok()) ExitFor(forbidden);
}

replica::Observer Server::Observe() {
  replica::Observer observer;
  observer.on_flush = [this](const replica::Gauges& gauges) { Publish(gauges); };
  observer.on_peers = [this](const std::vector<replica::PeerGauges>& peers) {
    std::vector<admin::PeerProgress> progress;
    progress.reserve(peers.size());
    for (const replica::PeerGauges& peer : peers) {
      progress.push_back({peer.id, peer.lag_entries, peer.health});
    }
    metrics_.peers().SetProgress(std::move(progress));
  };
  observer.on_round_trip = [this](model::ServerId peer, base::Duration taken) {
    metrics_.peers().ObserveRoundTrip(peer, taken);
  };
  observer.on_commit = [this](base::Duration taken) { metrics_.Observe(Timing::kCommit, taken); };
  if (write_audit_ != nullptr) {
    observer.on_changes = [this](const std::shared_ptr<const model::ChangeBatch>& batch) {
      write_audit_->Add(batch);
    };
  }
  observer.on_sessions_ended = [this](const std::vector<model::SessionId>& sessions) {
    zookeeper_->OnSessionsEnded(sessions);
  };
  observer.on_attached = [this](model::SessionId session, model::Attachment attachment) {
    api_->OnAttached(session, attachment);
  };
  observer.on_withdrawals = [this](const std::string& encoded) {
    withdrawals_.OnNode(opened_.disk.get(), encoded);
  };
  observer.clock = posix::Now;
  observer.on_apply = [this](base::Duration taken, size_t entries) {
    metrics_.Observe(Timing::kApply, taken);
    metrics_.Add(Counter::kAppliedEntries, entries);
  };
  // Synced on the core thread: it happens once in a data dir's life, before anything is answered.
  observer.on_cluster = [this](model::ClusterId cluster) {
    ForbidPuttingBack();
    if (const absl::Status joined = opened_.data_dir->JoinCluster(cluster); !joined.ok()) {
      ExitFor(joined);
    }
    facts_.cluster = cluster.value();
  };
  observer.on_original_serves = [this](model::ClusterId other) { facts_.original = other.value(); };
  observer.on_event = [this](const std::string& event) {
    metrics_.Add(Counter::kLoggedEvents);
    base::Log(base::Severity::kInfo, "replica", {{"what", event}});
  };
  observer.on_warning = [this](const std::string& warning) {
    metrics_.Add(Counter::kLoggedEvents);
    base::Log(base::Severity::kWarning, "replica", {{"what", warning}});
  };
  observer.on_peer_positions = [this](const std::vector<io::PeerPosition>& positions) {
    store_thread_->SavePeerPositions(positions);
  };
  observer.on_wrong_state = [this](const std::string& why) {
    if (const absl::Status marked = opened_.data_dir->Condemn(why); !marked.ok()) {
      base::Log(base::Severity::kError,
                "cannot mark the data directory as diverged; do not start it again",
                {{"error", static_cast<std::string>(marked.message())}});
    }
  };
  observer.on_lineage = [this](const model::Lineage& lineage) {
    return store::StoreLineage(opened_.disk.get(), lineage);
  };
  observer.on_restart = [this](const model::RestartCause& cause) { restart_.Request(cause); };
  observer.on_exit = [](base::ExitStatus status, const std::string& why) {
    base::Exit(status, why);
  };
  return observer;
}

// On the core thread, after every turn.
void Server::Publish(const replica::Gauges& gauges) {
  facts_.term = gauges.term.value();
  facts_.applied = gauges.applied.value();
  facts_.tree_bytes.store(gauges.tree_bytes, std::memory_order_relaxed);
  memory_->SetTreeBytes(gauges.tree_bytes);
  const uint64_t tree_bytes_max = tree_limit_.bytes();
  tree_limit_.Update(posix::Now(), gauges.tree_bytes);
  if (tree_limit_.bytes() != tree_bytes_max)
    memory_->SetLimits(io::MemoryLimits::For(tree_limit_.bytes(), tree_limit_.bytes()));
  if (awaits_repair_ && gauges.not_serving.empty() && gauges.phase == model::Phase::kMember) {
    awaits_repair_ = false;
    cleaner_ = std::make_unique<posix::Thread>("pando-clean", [this] {
      DeleteReplacedData(opened_.disk.get(), model::ClusterId(facts_.cluster.load()), &damage_);
    });
  }
  if (withdrawals_.is_ahead_of_node() && gauges.not_serving.empty()) ShareWithdrawals();

  const posix::DiskGauges disk = disk_thread_->gauges();
  metrics_.SetTotal(Counter::kWalBytes, disk.written_bytes);
  metrics_.SetTotal(Counter::kWalSegmentsDeleted, disk.retired_segments);
  const std::string start_reason = checks_tls_change_ ? CheckTlsChange(gauges) : "";
  serving_->Update({.reason = start_reason.empty() ? gauges.not_serving : start_reason,
                    .has_leader = bool{gauges.leader},
                    .has_tree = gauges.readable},
                   posix::Now());
  // /readyz is the last, so that whoever has waited for it finds the ports in the same state.
  model::ServerStatus status = gauges;
  status.not_serving = serving_->reason();
  status.tree_bytes_max = tree_limit_.bytes();
  metrics_.status().Publish(std::move(status));
}

std::string Server::CheckTlsChange(const replica::Gauges& gauges) {
  using Refusal = net::Refusals::Reason;
  const bool requires_tls = peer_tls_ != nullptr;
  std::string reason = WhyNotReadyAfterStart(
      {.requires_tls = requires_tls,
       .has_refused_other_kind =
           peer_refusals_.count(requires_tls ? Refusal::kPlaintext : Refusal::kTls) > 0,
       .not_serving = gauges.not_serving,
       .leader = gauges.leader,
       .peers = peers_->Statuses()});
  checks_tls_change_ = !reason.empty();
  return reason;
}

Serving::Outputs Server::ServingOutputs() {
  Serving::Outputs outputs;
  outputs.publish = [this](const std::string& reason, zookeeper::Service service) {
    zookeeper_->SetService(service);
    api_->SetServing(reason.empty());
    NotifyStatus(reason.empty() ? "serving" : "not serving: " + reason);
  };
  outputs.log = [this](const std::string& reason) {
    if (!reason.empty()) {
      return base::Log(base::Severity::kWarning, "unavailable for clients", {{"reason", reason}});
    }
    const Ports& ports = config_.ports;
    const auto address = [](bool listens, const Port& port) {
      return listens ? port.listen.ToString() : "none";
    };
    const std::optional<Address> peer = PeerListenAddress(config_, facts_.started_with_peers);
    base::Log(base::Severity::kInfo, "serving",
              {{"client", ports.client.listen.ToString()},
               {"http", address(ports.listens_to_http, ports.http)},
               {"peer", peer ? peer->ToString() : "none"},
               {"zookeeper", address(ports.listens_to_zookeeper, ports.zookeeper)},
               {"cluster", model::ClusterIdText(model::ClusterId(facts_.cluster.load()))},
               {"revision", facts_.applied.load()}});
  };
  return outputs;
}

}  // namespace pando::server
