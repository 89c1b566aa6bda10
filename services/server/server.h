// Server: one pandod, wired together. It knows everything and decides nothing.
//
//   api, zookeeper ──► Inbox ──► CoreThread(Replica) ──► DiskThread(Wal), StoreThread(LevelDB)
//    ▲                                    │                        │              │
//    └──────────── replies, streams ◄─────┘           Inbox ◄──────┴──────────────┘
#ifndef PANDO_SERVER_SERVER_H_
#define PANDO_SERVER_SERVER_H_

#include <atomic>
#include <memory>
#include <vector>

#include "absl/synchronization/notification.h"
#include "admin/http_server.h"
#include "admin/metrics.h"
#include "api/server.h"
#include "audit/audit_log.h"
#include "audit/write_audit.h"
#include "base/status.h"
#include "config/config.h"
#include "config/withdrawal_files.h"
#include "data_dir/damage.h"
#include "data_dir/recheck.h"
#include "data_dir/restart.h"
#include "data_dir/scrubber.h"
#include "data_dir/start.h"
#include "data_dir/withdrawal_record.h"
#include "io/inbox.h"
#include "io/shared_namespaces.h"
#include "monitoring/diagnostics.h"
#include "monitoring/http_ports.h"
#include "monitoring/serving.h"
#include "net/refusals.h"
#include "peer/grpc_peers.h"
#include "posix/disk_thread.h"
#include "process/file_descriptors.h"
#include "process/memory_limit.h"
#include "sasl/authenticator.h"
#include "server/core_thread.h"
#include "server/egress_router.h"
#include "server/worker_thread.h"
#include "store/store_thread.h"
#include "tls/watcher.h"
#include "transport/server_tls.h"
#include "zookeeper/server.h"

namespace pando::server {

class Server {
 public:
  // Serves from its return on; /readyz and gRPC health say when it can answer. `restart` must
  // outlive it. `restored` is as in OpenOptions. If `peer_tls` is null, it loads its own.
  static absl::StatusOr<std::unique_ptr<Server>> Start(const Config& config, Restart* restart,
                                                       std::unique_ptr<machine::Machine> restored,
                                                       std::shared_ptr<tls::Watcher> peer_tls);
  // Stop() was called.
  ~Server();

  // Answers what is under way, ends streams, stores everything. False: it took too long, and some
  // calls were cut off.
  bool Stop();

  // Returns the status of the last turn of the core. Thread-safe.
  model::ServerStatus Status() const;

  // Reopens the audit log and reloads the certificates, the withdrawals and the SASL users. Not
  // during or after Stop().
  void Reload();

 private:
  // What other threads may know of the core. Atomic.
  struct Facts {
    std::atomic<uint64_t> cluster{0};
    std::atomic<uint64_t> original{0};  // This is from replica::Observer::on_original_serves.
    std::atomic<uint64_t> term{0};
    std::atomic<uint64_t> applied{0};
    std::atomic<bool> started_with_peers{false};
    std::atomic<uint64_t> disk_bytes{0};  // of the data dir, as of the last write of the store
    std::atomic<uint64_t> tree_bytes{UINT64_MAX};       // in memory; unknown before the first turn
    std::atomic<uint64_t> disk_warning_bytes{0};        // see DiskWarningBytes
    std::atomic<zookeeper::Server*> commands{nullptr};  // whom to ask; null: it does not run
  };

  Server(const Config& config, Restart* restart);
  absl::Status StartTls();
  absl::Status StartSasl();
  absl::Status LoadWithdrawals();
  void ReloadWithdrawals();
  void WatchWithdrawals();
  // Returns how many withdrawals this server would forget if it lost its data.
  size_t CountUninstalledWithdrawals() const;
  absl::StatusOr<model::Command> Withdraw(const model::Withdrawals& withdrawals);
  void Enforce(const model::Withdrawals& withdrawals);
  // Writes the withdrawals to the tree, unless that was tried a moment ago.
  void ShareWithdrawals();
  // Returns those of all ports but the peers', ordered by their expiry.
  std::vector<tls::PresentedCertificates::Use> ClientCertificates() const;
  api::ServerDescription Describe() const;
  absl::Status Open(std::unique_ptr<machine::Machine> restored);
  store::StoreOptions StoreOptions();
  store::SizeLimits FollowVolume(const std::string& state_dir);
  replica::Options ReplicaOptions() const;
  replica::Observer Observe();
  void Publish(const replica::Gauges& gauges);
  // Returns why the server must not become ready yet, or "". REQUIRES: checks_tls_change_.
  std::string CheckTlsChange(const replica::Gauges& gauges);
  Serving::Outputs ServingOutputs();
  void CollectMetrics(admin::Exposition* out) const;
  absl::Status StartApi();
  absl::Status OpenAuditLog();
  absl::Status ListenZooKeeper();
  absl::Status StartHttp();
  void AnswerCommand(zookeeper::CommandScope scope, const std::string& name,
                     CommandReply reply) const;
  void StartStorage();
  absl::Status StartPeers();
  void StartCore();
  void StartScrubber();
  void StartRecheck();
  void ForbidPuttingBack();
  // Returns only if --self-repair is off.
  void RestartToRepair(DamagedPart part, const std::string& what);

  const Config config_;
  Restart& restart_;
  const DescriptorBudget descriptors_;
  admin::Metrics metrics_;
  DamageRecord damage_{&metrics_};
  Diagnostics diagnostics_{&config_};
  Facts facts_;
  TreeLimit tree_limit_{config_.tree_bytes_max, config_.tree_bytes_derived};
  // The room for watches follows the memory, also where --max-tree-bytes keeps the tree smaller.
  const std::shared_ptr<io::MemoryAccount> memory_ = std::make_shared<io::MemoryAccount>(
      io::MemoryLimits::For(DefaultTreeBytes(FindMemoryLimit().bytes), config_.tree_bytes_max));
  LimitHits limit_hits_;
  const std::function<void()> on_crowded_ = [this] {
    limit_hits_.Count(model::LimitKind::kConnections);
  };
  net::Refusals client_refusals_;
  net::Refusals peer_refusals_;
  net::Refusals http_refusals_;
  net::Refusals zookeeper_refusals_;
  net::Refusals secure_zookeeper_refusals_;
  // None: without encryption. What uses them ends before they do.
  std::unique_ptr<transport::ServerTls> client_tls_;
  std::shared_ptr<tls::Watcher> peer_tls_;
  std::unique_ptr<tls::Watcher> http_tls_;
  std::unique_ptr<sasl::Authenticator> sasl_;  // null: not configured; outlives the ports
  WithdrawalFiles withdrawal_files_{config_};
  WithdrawalRecord withdrawals_;
  io::Inbox inbox_;
  io::SharedNamespaces namespaces_;
  Opened opened_;  // once the store thread runs, only it uses `sizes`
  uint64_t logged_changes_bytes_ = config_.store.states.changes.bytes_max;  // store thread only
  std::unique_ptr<posix::DiskThread> disk_thread_;
  std::unique_ptr<store::StoreThread> store_thread_;
  std::unique_ptr<peer::GrpcPeers> peers_;
  std::shared_ptr<AuditLog> audit_log_;      // null: none is wanted
  std::unique_ptr<WriteAudit> write_audit_;  // likewise
  // StartApi sets these, with the identity of --admin-credential, before the core starts.
  model::Acl administrators_;
  std::unique_ptr<api::Server> api_;
  std::unique_ptr<zookeeper::Server> zookeeper_;
  std::unique_ptr<EgressRouter> egress_;
  HttpPorts http_;
  std::unique_ptr<Serving> serving_;
  std::unique_ptr<WorkerThread> worker_;
  // This is true while monitoring/tls_change.h applies. Once the core runs, only it uses this.
  bool checks_tls_change_ = false;
  bool awaits_repair_ = false;              // files are set aside; core thread only
  std::unique_ptr<posix::Thread> cleaner_;  // deletes them
  std::atomic<bool> may_put_back_ = false;  // as store::MayPutBack
  std::unique_ptr<Recheck> recheck_;        // null: nothing could be put back at the start
  std::unique_ptr<CoreThread> core_;
  std::unique_ptr<Scrubber> scrubber_;  // null: it is turned off
  absl::Notification stopping_;
  std::unique_ptr<posix::Thread> withdrawal_watcher_;  // runs until `stopping_`
};

}  // namespace pando::server

#endif  // PANDO_SERVER_SERVER_H_
