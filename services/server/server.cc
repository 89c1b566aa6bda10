#include "server/server.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "base/log.h"
#include "posix/clock.h"
#include "process/version.h"
#include "zookeeper/opcode.h"

namespace pando::server {
namespace {

// What a stop may take altogether: under ten seconds, which is what whoever sends TERM waits.
constexpr base::Duration kAnswerTimeout = std::chrono::seconds(4);
constexpr base::Duration kCallGrace = std::chrono::seconds(2);

std::vector<std::string> RequestNames() {
  std::vector<std::string> names = api::MethodNames();
  for (std::string& name : zookeeper::OpcodeNames()) names.push_back(std::move(name));
  return names;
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
      secure_zookeeper_refusals_("zookeeper-tls", posix::Now, on_crowded_),
      withdrawals_(std::min(model::kWithdrawalsBytesMax, config.value_bytes_max),
                   std::bind_front(&Server::Enforce, this)) {}

Server::~Server() = default;

absl::StatusOr<std::unique_ptr<Server>> Server::Start(const Config& config, Restart* restart,
                                                      std::unique_ptr<machine::Machine> restored,
                                                      std::shared_ptr<tls::Watcher> peer_tls) {
  auto server = std::unique_ptr<Server>(new Server(config, restart));
  // A server that has just taken over from ZooKeeper cannot wait for all peers, because some of
  // them are replaced only once it is ready.
  server->checks_tls_change_ = !config.tls_optional.peer && restored == nullptr;
  server->peer_tls_ = std::move(peer_tls);
  PANDO_RETURN_IF_ERROR(server->StartTls());
  PANDO_RETURN_IF_ERROR(server->LoadWithdrawals());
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
  server->WatchWithdrawals();
  server->facts_.commands = server->zookeeper_.get();
  server->metrics_.SetSource(std::bind_front(&Server::CollectMetrics, server.get()));
  return server;
}

model::ServerStatus Server::Status() const { return metrics_.status().Read(posix::Now()).server; }

bool Server::Stop() {
  base::Log(base::Severity::kInfo, "stopping");
  stopping_.Notify();
  withdrawal_watcher_.reset();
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
