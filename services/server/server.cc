#include "server/server.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "admin/process.h"
#include "base/check.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/rng.h"
#include "codec/membership.h"
#include "codec/record.h"
#include "config/advertised_zookeeper.h"
#include "data_dir/admin_credential.h"
#include "data_dir/machine_version.h"
#include "data_dir/quorum_recovery.h"
#include "data_dir/scrubbed_files.h"
#include "data_dir/set_aside_data.h"
#include "from_zookeeper/member_lines.h"
#include "model/lineage.h"
#include "model/memory.h"
#include "model/upgrade_hold.h"
#include "monitoring/metric_sources.h"
#include "monitoring/tls_change.h"
#include "posix/clock.h"
#include "posix/random.h"
#include "process/service_manager.h"
#include "process/signals.h"
#include "process/version.h"
#include "replica/machine_builder.h"
#include "store/set_aside.h"
#include "zookeeper/opcode.h"

namespace pando::server {
namespace {

using admin::Counter;
using admin::Timing;

// What a stop may take altogether: under ten seconds, which is what whoever sends TERM waits.
constexpr base::Duration kAnswerTimeout = std::chrono::seconds(4);
constexpr base::Duration kCallGrace = std::chrono::seconds(2);

std::vector<std::string> RequestNames() {
  std::vector<std::string> names = api::MethodNames();
  for (std::string& name : zookeeper::OpcodeNames()) names.push_back(std::move(name));
  return names;
}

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

// An error, such as a full disk, does not stop the server, because clients need no administrator.
void AddAdminCredential(posix::PosixDisk* disk, frontend::AccessPolicy* access) {
  const absl::StatusOr<model::Identity> identity =
      ReadOrCreateAdminCredential(disk, access->digest_algorithm);
  if (identity.ok()) return access->administrators.push_back({model::kAdmin, *identity});
  base::Log(base::Severity::kError, "the credential of --admin-credential cannot be used",
            {{"error", std::string(identity.status().message())}});
}

bool WaitForDisk(base::Duration duration) {
  NotifyStatus("waiting until the disk of the data directory can be read");
  return PauseUnlessStopped(duration);
}

}  // namespace

Server::Server(const Config& config, Restart* restart)
    : config_(config),
      restart_(*restart),
      descriptors_(ReserveDescriptors(config.connections_max, config.client_limits)),
      metrics_(kVersion, RequestNames()),
      client_refusals_("client", posix::Now, on_crowded_),
      peer_refusals_("peer", posix::Now),
      http_refusals_("http", posix::Now),
      zookeeper_refusals_("zookeeper", posix::Now, on_crowded_),
      secure_zookeeper_refusals_("zookeeper-tls", posix::Now, on_crowded_) {}

Server::~Server() = default;

absl::StatusOr<std::unique_ptr<Server>> Server::Start(const Config& config, Restart* restart,
                                                      std::unique_ptr<machine::Machine> restored) {
  auto server = std::unique_ptr<Server>(new Server(config, restart));
  // A server that has just taken over from ZooKeeper cannot wait for all peers, because some of
  // them are replaced only once it is ready.
  server->checks_tls_change_ = !config.tls_optional.peer && restored == nullptr;
  PANDO_RETURN_IF_ERROR(server->StartTls());
  PANDO_RETURN_IF_ERROR(server->StartSasl());
  PANDO_RETURN_IF_ERROR(server->StartHttp());
  PANDO_RETURN_IF_ERROR(server->Open(std::move(restored)));
  server->StartStorage();
  PANDO_RETURN_IF_ERROR(server->StartPeers());
  PANDO_RETURN_IF_ERROR(server->OpenAuditLog());
  PANDO_RETURN_IF_ERROR(server->ListenZooKeeper());
  // Last of those that can fail: once it has started, only Stop() ends it.
  PANDO_RETURN_IF_ERROR(server->StartApi());
  server->StartRecheck();
  server->StartCore();
  server->StartScrubber();
  server->zookeeper_->Start();
  server->facts_.commands = server->zookeeper_.get();
  server->metrics_.SetSource(std::bind_front(&Server::CollectMetrics, server.get()));
  return server;
}

absl::Status Server::StartTls() {
  const auto watch = [](const char* port, const tls::Files& files, bool mutual,
                        std::unique_ptr<tls::Watcher>* to) -> absl::Status {
    absl::StatusOr<std::unique_ptr<tls::Watcher>> watcher = tls::Watcher::Start(
        {.name = port, .files = files, .now = posix::WallNow, .mutual = mutual});
    if (!watcher.ok()) return watcher.status();
    *to = *std::move(watcher);
    return absl::OkStatus();
  };
  if (!config_.peer_tls.certificate.empty()) {
    PANDO_RETURN_IF_ERROR(watch("peer", config_.peer_tls, /*mutual=*/true, &peer_tls_));
  }
  if (config_.client_tls.certificate.empty()) return absl::OkStatus();
  absl::StatusOr<std::unique_ptr<transport::ServerTls>> client =
      transport::ServerTls::Start({config_.client_tls, posix::WallNow, &client_refusals_});
  if (!client.ok()) return client.status();
  client_tls_ = *std::move(client);
  if (!config_.http_uses_tls) return absl::OkStatus();
  return watch("http", config_.http_tls(), /*mutual=*/false, &http_tls_);
}

absl::Status Server::StartSasl() {
  if (!config_.sasl.enabled()) return absl::OkStatus();
  absl::StatusOr<std::unique_ptr<sasl::Authenticator>> sasl =
      sasl::Authenticator::Start(config_.sasl);
  if (sasl.ok()) sasl_ = *std::move(sasl);
  return sasl.status();
}

void Server::Reload() {
  if (audit_log_ != nullptr) audit_log_->Reopen();
  if (client_tls_ != nullptr) client_tls_->Reload();
  if (peer_tls_ != nullptr) peer_tls_->Reload();
  if (http_tls_ != nullptr) http_tls_->Reload();
  if (sasl_ != nullptr) sasl_->Reload();
}

absl::Status Server::StartHttp() {
  admin::HttpServer::Options options;
  options.metrics = &metrics_;
  options.refusals = &http_refusals_;
  options.connections_max = descriptors_.http_connections_max;
  options.now = posix::Now;
  if (http_tls_ != nullptr) options.tls = [this] { return http_tls_->current(); };
  options.diagnostics = [this] {
    return diagnostics_.ToJson(
        {.cluster = facts_.cluster.load(),
         .status = metrics_.status().Read(posix::Now()),
         .client_tls = client_tls_ ? client_tls_->current() : nullptr,
         .peer_tls = peer_tls_ ? peer_tls_->current() : nullptr,
         .client_renewal_refused = client_tls_ && client_tls_->has_refused_files(),
         .peer_renewal_refused = peer_tls_ && peer_tls_->has_refused_files(),
         .damage = damage_.summary(),
         .disk_warning_bytes = facts_.disk_warning_bytes.load(),
         .lost_write_refusals = metrics_.Get(Counter::kLostWriteRefusals),
         .limit_hits = limit_hits_.Summarize()});
  };
  absl::StatusOr<HttpPorts> http =
      StartHttpPorts(config_, std::move(options), std::bind_front(&Server::AnswerCommand, this));
  if (!http.ok()) return http.status();
  http_ = *std::move(http);
  return absl::OkStatus();
}

void Server::AnswerCommand(zookeeper::CommandScope scope, const std::string& name,
                           CommandReply reply) const {
  zookeeper::Server* const zookeeper = facts_.commands.load();
  if (zookeeper == nullptr) {
    return reply({503, "text/plain", "the server is starting or stopping\n"});
  }
  zookeeper->Command(name, scope, std::move(reply));
}

absl::Status Server::Open(std::unique_ptr<machine::Machine> restored) {
  const base::Instant started = posix::Now();
  const auto on_sync = [this](base::Duration taken) {
    metrics_.Observe(Timing::kWalSync, taken);
    diagnostics_.RecordSync(taken);
  };
  absl::StatusOr<Opened> opened = OpenDataDir(config_, {.on_sync = on_sync,
                                                        .record = &damage_,
                                                        .known = restart_.cause(),
                                                        .restored = std::move(restored),
                                                        .pause = WaitForDisk});
  if (!opened.ok()) return opened.status();
  opened_ = *std::move(opened);
  const absl::StatusOr<model::ClusterId> claim = opened_.data_dir->ReadClaim();
  if (!claim.ok()) return base::Annotate(claim.status(), config_.data_dir);
  opened_.recovered.claimed_by = *claim;
  awaits_repair_ = damage_.summary().set_aside;
  may_put_back_ = opened_.may_put_back;
  if (opened_.damage_has_passed) restart_.ForgetRestarts();
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(posix::Now() - started);
  base::Log(base::Severity::kInfo, "data dir opened",
            {{"data_dir", config_.data_dir},
             {"storage", opened_.data_dir->identity().storage},
             {"start", opened_.start},
             {"stored_revision", opened_.recovered.machine->applied()},
             {"log_revision", opened_.last_entry},
             {"nodes", opened_.recovered.machine->counts().nodes},
             {"elapsed_ms", took.count()}});
  if (!config_.ports.listens_to_peers &&
      opened_.recovered.machine->membership().members.size() > 1) {
    return absl::FailedPreconditionError(
        "this server has no peer port, but its ensemble has other members: give it --listen-peer "
        "with the address at which they reach it");
  }
  if (config_.replaced) {
    CompareMemberLines(*config_.replaced, opened_.recovered.machine->membership());
  }
  return absl::OkStatus();
}

absl::Status Server::OpenAuditLog() {
  if (config_.audit_log.empty()) return absl::OkStatus();
  absl::StatusOr<std::unique_ptr<AuditLog>> audit_log = AuditLog::Open(config_.audit_log);
  if (!audit_log.ok()) return audit_log.status();
  audit_log_ = *std::move(audit_log);
  if (config_.audit_writes) {
    write_audit_ = std::make_unique<WriteAudit>(
        audit_log_, model::BufferBytesMax(WriteAudit::kQueueBytesMax, config_.tree_bytes_max));
  }
  return absl::OkStatus();
}

absl::Status Server::StartApi() {
  api::Options options = config_.api;
  if (config_.has_admin_credential) AddAdminCredential(opened_.disk.get(), &options.access);
  administrators_ = options.access.administrators;
  options.tls = client_tls_.get();
  options.connections = descriptors_.grpc;
  options.refusals = &client_refusals_;
  options.memory = memory_;
  options.on_limit = std::bind_front(&LimitHits::Record, &limit_hits_);
  options.now = posix::Now;
  options.random_bytes = posix::RandomBytes;
  options.cluster = [this] { return model::ClusterId(facts_.cluster.load()); };
  options.term = [this] { return model::Term(facts_.term.load()); };
  options.namespaces = &namespaces_;
  options.inspect_zookeeper_watches = [this](model::WatchFilter filter, auto done) {
    zookeeper_->InspectWatches(std::move(filter), std::move(done));
  };
  options.inspect_zookeeper_activity = [this](auto done) {
    zookeeper_->InspectActivity(std::move(done));
  };
  if (sasl_ != nullptr) {
    options.check_password = [this](std::string_view user, std::string_view password) {
      return sasl_->CheckPassword(user, password);
    };
  }
  if (audit_log_ != nullptr) {
    options.on_audit = [this](const api::AuditEntry& entry) {
      audit_log_->Write(posix::WallNow(), entry);
    };
  }
  options.on_request = [this](std::string_view method, base::Duration taken, const char* reason) {
    metrics_.Request(method, reason, taken);
  };
  options.on_watch_delivery = [this](base::Duration taken, size_t events) {
    metrics_.Observe(Timing::kWatchDelivery, taken);
    metrics_.Add(Counter::kWatchEvents, events);
  };
  absl::StatusOr<std::unique_ptr<api::Server>> api =
      api::Server::Start(std::move(options), &inbox_);
  if (!api.ok()) return api.status();
  api_ = *std::move(api);
  return absl::OkStatus();
}

absl::Status Server::ListenZooKeeper() {
  zookeeper::Options options = config_.zookeeper;
  options.plain.refusals = &zookeeper_refusals_;
  if (options.secure) options.secure->refusals = &secure_zookeeper_refusals_;
  if (client_tls_ != nullptr) options.material = [this] { return client_tls_->current(); };
  options.connections = descriptors_.zookeeper;
  // A reply is charged only once it exists, so a small server limits its size. Any node fits.
  const size_t node_bytes_max = model::kValueBytesHardMax + 2 * model::kPathBytesMax;
  options.reply_bytes_max =
      std::min(options.reply_bytes_max,
               std::max(model::BufferBytesMax(SIZE_MAX, config_.tree_bytes_max), node_bytes_max));
  options.memory = memory_;
  options.on_limit = std::bind_front(&LimitHits::Record, &limit_hits_);
  options.namespaces = &namespaces_;
  options.now = posix::Now;
  options.wall_now = posix::WallNow;
  options.random_bytes = posix::RandomBytes;
  if (sasl_ != nullptr) options.begin_sasl = [this] { return sasl_->Begin(); };
  options.on_lost_writes = [this] { metrics_.Add(Counter::kLostWriteRefusals); };
  options.facts = [this] {
    admin::Status status = metrics_.status().Read(posix::Now());
    const bool stalled = !status.alive();
    return zookeeper::Facts{.version = kVersion,
                            .server = config_.id,
                            .data_dir = config_.data_dir,
                            .disk_bytes = facts_.disk_bytes.load(),
                            .status = std::move(status.server),
                            .stalled = stalled,
                            .totals = TotalsOf(metrics_, status.history, posix::Now())};
  };
  options.open_files = [] {
    const admin::OpenFiles files = admin::CountOpenFiles();
    return zookeeper::OpenFiles{files.open, files.max};
  };
  options.on_request = [this](const char* name, base::Duration taken, const char* reason) {
    metrics_.Request(name, reason, taken);
  };
  if (audit_log_ != nullptr) {
    options.on_denied = [this](const zookeeper::Denial& denial) {
      audit_log_->Write(posix::WallNow(), {.denied = true,
                                           .method = denial.method,
                                           .caller = denial.caller,
                                           .path = denial.path,
                                           .reason = denial.reason,
                                           .request = {}});
    };
  }
  absl::StatusOr<std::unique_ptr<zookeeper::Server>> zookeeper =
      zookeeper::Server::Listen(std::move(options), &inbox_);
  if (!zookeeper.ok()) return zookeeper.status();
  zookeeper_ = *std::move(zookeeper);
  return absl::OkStatus();
}

// --- The core and its adapters ----------------------------------------------------------------

store::StoreOptions Server::StoreOptions() {
  store::StoreOptions options = config_.store;
  options.states = StateOptionsOf(config_, &damage_);
  options.builder = [] { return std::make_shared<replica::MachineBuilder>(); };
  options.snapshots.at_once =
      opened_.recovered.snapshot_revision + 1 < opened_.recovered.raft.first_on_disk;
  options.snapshots.wal_bytes_written = [this] { return disk_thread_->gauges().written_bytes; };
  if (config_.fitted.snapshot_wal) {
    options.snapshots.wal_bytes_at_start = disk_thread_->gauges().wal_bytes;
  }
  options.snapshots.free_reserve_bytes = [this] {
    return opened_.disk->FreeReserveBytes().value_or(0);
  };
  options.snapshots.state_bytes = [this] { return facts_.tree_bytes.load(); };
  FitWriteBuffer(*opened_.disk, &options.window_bytes);
  FitWriteBuffer(*opened_.disk, &options.states.tree.write_buffer_bytes);
  options.size_limits = std::bind_front(&Server::FollowVolume, this);
  options.snapshots.wanted = [this] { return disk_thread_->gauges().above_damage; };
  options.snapshots.on_damaged_tree = [this](const std::string& what) {
    RestartToRepair(DamagedPart::kTree, what);
  };
  options.snapshots.cluster = [this] { return model::ClusterId(facts_.cluster.load()); };
  options.snapshots.digest = codec::RecordDigest;
  options.snapshots.on_snapshot = [this](base::Duration taken, uint64_t) {
    metrics_.Observe(Timing::kSnapshot, taken);
    metrics_.Add(Counter::kSnapshots);
  };
  options.on_stored = [this](const store::StoreProgress& progress) {
    facts_.disk_bytes = opened_.disk->UsedBytes().value_or(0);
    metrics_.Observe(Timing::kStoreWrite, progress.taken);
    metrics_.Add(Counter::kStoreBytes, progress.window_bytes);
    metrics_.SetTotal(Counter::kChangesSegmentsDeleted, progress.trimmed_segments);
  };
  return options;
}

// This runs on the store thread.
store::SizeLimits Server::FollowVolume(const std::string& state_dir) {
  if (const auto space = opened_.disk->MeasureSpace(); space.ok()) {
    facts_.disk_warning_bytes = DiskWarningBytes(config_, *space);
  }
  const FileSizes before = opened_.sizes;
  const FileSizes& sizes = opened_.sizes =
      MeasureFileSizes(config_, *opened_.disk, state_dir, facts_.disk_bytes).value_or(before);
  if (sizes.wal_segment_bytes != before.wal_segment_bytes) {
    disk_thread_->SetSegmentBytes(sizes.wal_segment_bytes);
  }
  // Only the size of the change log concerns clients, so it decides when the sizes are logged.
  if (sizes.changes_bytes <= logged_changes_bytes_ / 2 ||
      sizes.changes_bytes >= logged_changes_bytes_ * 2) {
    logged_changes_bytes_ = sizes.changes_bytes;
    base::Log(base::Severity::kInfo, "fitted the log and the change log to the volume",
              {{"wal_segment_bytes", sizes.wal_segment_bytes},
               {"snapshot_wal_bytes", sizes.snapshot_wal_bytes},
               {"changes_bytes", sizes.changes_bytes}});
  }
  return {.changes_bytes = sizes.changes_bytes, .snapshot_wal_bytes = sizes.snapshot_wal_bytes};
}

replica::Options Server::ReplicaOptions() const {
  replica::Options options = config_.replica;
  options.storage = opened_.data_dir->identity().storage;
  options.start = opened_.start;
  options.version = kVersion;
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
    options.zookeeper_address_if_others_publish = config_.ports.zookeeper.advertise.ToString();
  }
  member.version_min = config_.holds_upgrades ? model::kVersionMinOfHolder : kMachineVersionMin;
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

void Server::StartStorage() {
  const auto post = [this](io::Event event) { inbox_.Post(std::move(event)); };
  facts_.disk_bytes = opened_.disk->UsedBytes().value_or(0);
  posix::DiskThreadOptions log;
  log.free_reserve_bytes = [this] { return opened_.disk->FreeReserveBytes(); };
  log.on_damage = [this](const std::string& what) { damage_.Add({DamagedPart::kLog, what}); };
  log.on_missing = [this](const std::string& why) { RestartToRepair(DamagedPart::kLog, why); };
  disk_thread_ = std::make_unique<posix::DiskThread>(std::move(opened_.wal), opened_.disk.get(),
                                                     &inbox_, std::move(log));
  store_thread_ = std::make_unique<store::StoreThread>(
      opened_.disk.get(), opened_.data_dir.get(), std::move(opened_.state),
      opened_.recovered.snapshot_revision, StoreOptions(), post);
}

void Server::StartScrubber() {
  if (config_.scrub_interval == base::Duration(0)) return;
  const FileOwners owners{.disk = opened_.disk.get(),
                          .data_dir = opened_.data_dir.get(),
                          .log = disk_thread_.get(),
                          .store = store_thread_.get(),
                          .record = &damage_,
                          .restart = config_.replica.self_repair ? &restart_ : nullptr};
  // Until the server gets data, its new files have nothing worth a repair. A disk that still fails
  // to read would otherwise restart it again and again.
  const auto list = [this, owners] {
    return may_put_back_ ? std::vector<ScrubbedFile>() : ListScrubbedFiles(owners);
  };
  scrubber_ =
      std::make_unique<Scrubber>(opened_.disk.get(), config_.scrub_interval, list, &metrics_);
}

void Server::RestartToRepair(DamagedPart part, const std::string& what) {
  if (config_.replica.self_repair) restart_.Request({part, what});
}

void Server::StartRecheck() {
  if (!may_put_back_ || !config_.replica.self_repair) return;
  recheck_ = std::make_unique<Recheck>(config_.data_dir, [this] { restart_.RequestToPutBack(); });
}

void Server::ForbidPuttingBack() {
  if (!may_put_back_.exchange(false)) return;
  if (recheck_ != nullptr) recheck_->Cancel();
  const absl::Status forbidden = store::ForbidPuttingBack(opened_.disk.get());
  if (!forbidden.ok()) ExitFor(forbidden);
}

absl::Status Server::StartPeers() {
  peer::Options options = config_.peer;
  options.connection_refusals = &peer_refusals_;
  options.connections_max = descriptors_.peer_connections_max;
  if (peer_tls_ != nullptr) options.tls = [this] { return peer_tls_->current(); };
  options.now = posix::Now;
  options.seed = posix::RandomNumber();
  options.receive_snapshot = [this](const io::StateMark& mark) {
    return store_thread_->Receive(mark);
  };
  options.on_snapshot = [this](const peer::Options::SnapshotEnd& end) {
    metrics_.Add(end.sent ? Counter::kSnapshotSentBytes : Counter::kSnapshotReceivedBytes,
                 end.bytes);
    if (end.good && end.sent) metrics_.peers().CountSnapshotSent();
    if (end.good) {
      metrics_.Observe(end.sent ? Timing::kSnapshotSend : Timing::kSnapshotReceive, end.taken);
    } else {
      metrics_.Add(end.sent ? Counter::kSnapshotSendFailures : Counter::kSnapshotReceiveFailures);
    }
  };
  absl::StatusOr<std::unique_ptr<peer::GrpcPeers>> peers =
      peer::GrpcPeers::Start(std::move(options), &inbox_);
  if (!peers.ok()) return peers.status();
  peers_ = *std::move(peers);

  return absl::OkStatus();
}

void Server::CollectMetrics(admin::Exposition* out) const {
  const auto current = [](const auto& tls) { return tls != nullptr ? tls->current() : nullptr; };
  std::vector<PortStats> ports = {
      {&client_refusals_, api_->connections(), current(client_tls_), api_->plaintext_connections()},
      {&peer_refusals_, peers_->connections(), current(peer_tls_)},
      {&http_refusals_, std::nullopt, current(http_tls_)},
      {&zookeeper_refusals_, zookeeper_->connections(),
       config_.tls_optional.zookeeper ? current(client_tls_) : nullptr,
       zookeeper_->plaintext_connections()}};
  if (config_.ports.zookeeper_tls) {
    ports.push_back(
        {&secure_zookeeper_refusals_, zookeeper_->secure_connections(), current(client_tls_)});
  }
  CollectPorts(ports, out);
  CollectMemory(*memory_, out);
  limit_hits_.Collect(out);
  CollectPeers(peers_->Statuses(), peers_->refusals(), out);
  CollectZooKeeper(zookeeper_->Measure(), out);
  out->Gauge("pando_disk_warning_bytes",
             "Free disk space below which the disk counts as nearly full")
      .Add(facts_.disk_warning_bytes.load());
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

replica::Observer Server::Observe() {
  replica::Observer observer;
  observer.on_flush = [this](const replica::Gauges& gauges) { Publish(gauges); };
  observer.on_peers = [this](const std::vector<replica::PeerGauges>& peers) {
    std::vector<admin::PeerProgress> progress;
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
                {{"error", std::string(marked.message())}});
    }
  };
  observer.on_claimed = [this](model::ClusterId cluster) {
    if (const absl::Status marked = opened_.data_dir->RecordClaim(cluster); !marked.ok()) {
      base::Log(base::Severity::kError,
                "cannot record that another ensemble claims this server; do not start it as it is",
                {{"error", std::string(marked.message())}});
    }
  };
  observer.on_log_lost = [this](const std::string& why) {
    RestartToRepair(DamagedPart::kLog, why);
    base::Exit(base::ExitStatus::kWrongData, why);
  };
  observer.on_quorum_lost = [this](const model::Membership& members) {
    RestartToRecoverQuorum(members, opened_.disk.get(), &restart_);
  };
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
  const uint64_t tree_bytes_max = tree_limit_.bytes();
  tree_limit_.Update(posix::Now(), gauges.tree_bytes);
  if (tree_limit_.bytes() != tree_bytes_max)
    memory_->SetLimits(io::MemoryLimits::For(tree_limit_.bytes(), tree_limit_.bytes()));
  if (awaits_repair_ && gauges.not_serving.empty() && !gauges.rejoining) {
    awaits_repair_ = false;
    cleaner_ = std::make_unique<posix::Thread>("pando-clean", [this] {
      DeleteReplacedData(opened_.disk.get(), model::ClusterId(facts_.cluster.load()), &damage_);
    });
  }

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
    base::Log(base::Severity::kInfo, "serving",
              {{"client", ports.client.listen.ToString()},
               {"http", address(ports.listens_to_http, ports.http)},
               {"peer", address(ports.listens_to_peers, ports.peer)},
               {"zookeeper", address(ports.listens_to_zookeeper, ports.zookeeper)},
               {"cluster", model::ClusterIdText(model::ClusterId(facts_.cluster.load()))},
               {"revision", facts_.applied.load()}});
  };
  return outputs;
}

// --- The end ----------------------------------------------------------------------------------

bool Server::Stop() {
  base::Log(base::Severity::kInfo, "stopping");
  api_->BeginShutdown();
  serving_->BeginStop();
  const bool answered = core_->Stop(kAnswerTimeout);
  worker_.reset();
  // At once: broken channels tell the others that this server is gone, if it could not hand over.
  // Before the store: snapshots go through both.
  peers_->Shutdown();
  facts_.commands = nullptr;
  zookeeper_->Stop();
  api_->Shutdown(kCallGrace);
  metrics_.SetSource(nullptr);
  scrubber_.reset();
  recheck_.reset();
  store_thread_.reset();
  write_audit_.reset();
  peers_.reset();
  disk_thread_.reset();
  cleaner_.reset();
  http_.clear();
  base::Log(base::Severity::kInfo, "stopped", {{"all_answered", answered}});
  return answered;
}

}  // namespace pando::server
