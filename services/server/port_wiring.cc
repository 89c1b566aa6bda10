// The part of Server that opens its ports, with their certificates, users and audit log.
#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "admin/process.h"
#include "base/log.h"
#include "data_dir/admin_credential.h"
#include "data_dir/successor.h"
#include "model/memory.h"
#include "monitoring/metric_sources.h"
#include "posix/clock.h"
#include "posix/random.h"
#include "process/version.h"
#include "server/server.h"

namespace pando::server {
namespace {

// The approximate memory of an idle connection. kTlsBytes is added on a port with TLS.
constexpr size_t kGrpcConnectionBytes = 32 * model::kKiB;
constexpr size_t kZooKeeperConnectionBytes = 12 * model::kKiB;
constexpr size_t kTlsBytes = 32 * model::kKiB;

using admin::Counter;
using admin::Timing;

// An error, such as a full disk, does not stop the server, because clients need no administrator.
void AddAdminCredential(posix::PosixDisk* disk, frontend::AccessPolicy* access) {
  const absl::StatusOr<model::Identity> identity =
      ReadOrCreateAdminCredential(disk, access->digest_algorithm);
  if (identity.ok()) return access->administrators.push_back({model::kAdmin, *identity});
  base::Log(base::Severity::kError, "the credential of --admin-credential cannot be used",
            {{"error", static_cast<std::string>(identity.status().message())}});
}

}  // namespace

absl::Status Server::StartTls() {
  const auto watch = [](const char* port, const tls::Files& files, bool mutual,
                        auto* to) -> absl::Status {
    absl::StatusOr<std::unique_ptr<tls::Watcher>> watcher = tls::Watcher::Start(
        {.name = port, .files = files, .now = posix::WallNow, .mutual = mutual});
    if (!watcher.ok()) return watcher.status();
    *to = *std::move(watcher);
    return absl::OkStatus();
  };
  if (peer_tls_ == nullptr && !config_.peer_tls.certificate.empty()) {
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
  if (!sasl.ok()) return sasl.status();
  sasl_ = *std::move(sasl);
  return absl::OkStatus();
}

void Server::Reload() {
  if (audit_log_ != nullptr) audit_log_->Reopen();
  ReloadWithdrawals();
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
         .uninstalled_withdrawals = CountUninstalledWithdrawals(),
         .damage = damage_.summary(),
         .disk_warning_bytes = facts_.disk_warning_bytes.load(),
         .lost_write_refusals = metrics_.Get(Counter::kLostWriteRefusals),
         .limit_hits = limit_hits_.Summarize(),
         .started_with_peers = facts_.started_with_peers});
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
  options.connections.ChargeTo(memory_, kGrpcConnectionBytes + (client_tls_ ? kTlsBytes : 0));
  options.refusals = &client_refusals_;
  options.memory = memory_;
  options.on_limit = std::bind_front(&LimitHits::Record, &limit_hits_);
  options.now = posix::Now;
  options.random_bytes = posix::RandomBytes;
  options.cluster = [this] { return model::ClusterId(facts_.cluster.load()); };
  options.original = [this] { return model::ClusterId(facts_.original.load()); };
  options.term = [this] { return model::Term(facts_.term.load()); };
  options.namespaces = &namespaces_;
  options.store_upload = std::bind_front(StoreUpload, opened_.disk.get());
  options.describe = std::bind_front(&Server::Describe, this);
  options.withdraw = std::bind_front(&Server::Withdraw, this);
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
  const bool has_tls = options.secure || options.plain_takes_tls;
  options.connections.ChargeTo(memory_, kZooKeeperConnectionBytes + (has_tls ? kTlsBytes : 0));
  // A reply is charged only after it has been built, so a server with little memory must limit the
  // size of replies. The limit always leaves room for the largest possible node.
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

absl::Status Server::StartPeers() {
  peer::Options options = config_.peer;
  if (const auto address = PeerListenAddress(config_, facts_.started_with_peers)) {
    options.listen_address = address->ToString();
  }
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
  CollectClientCertificates(ClientCertificates(), out);
  CollectMemory(*memory_, out);
  limit_hits_.Collect(out);
  CollectPeers(peers_->Statuses(), peers_->refusals(), out);
  CollectZooKeeper(zookeeper_->Measure(), out);
  out->Gauge("pando_disk_warning_bytes",
             "Free disk space below which the disk counts as nearly full")
      .Add(facts_.disk_warning_bytes.load());
  auto& placement =
      out->Gauge("pando_server_placement", "1 for the server's --machine and for its --zone");
  if (!config_.machine.empty()) placement.Add(1, {{"level", "machine"}, {"name", config_.machine}});
  if (!config_.zone.empty()) placement.Add(1, {{"level", "zone"}, {"name", config_.zone}});
}

}  // namespace pando::server
