// WaitingPorts holds ZooKeeper's ports until the takeover, so that no ZooKeeper can start on them.
//
// It answers four-letter words, /commands and health checks according to a takeover::Readiness. It
// closes the connections of clients, which then turn to the remaining ZooKeepers. On the gRPC port
// it first says why, for `pando status` and `pando doctor`.
//
// Takeover owns this object, and destroys it before the server opens the same ports. The ports
// answer on threads of their own, and the class is thread-safe.
//
// Invariant: `ruok` and /commands fail while `readiness_` is kUnsafe, as it is until the first
// Publish.
#ifndef PANDO_FROM_ZOOKEEPER_WAITING_PORTS_H_
#define PANDO_FROM_ZOOKEEPER_WAITING_PORTS_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "admin/metrics.h"
#include "base/status.h"
#include "config/config.h"
#include "monitoring/http_ports.h"
#include "net/refusals.h"
#include "net/responder.h"
#include "takeover/readiness.h"
#include "zookeeper/admin_commands.h"

namespace pando::server {

class WaitingPorts : private zookeeper::AdminCommands::Host {
 public:
  // `config` must outlive this object. REQUIRES: config->replaced.
  explicit WaitingPorts(const Config* config);

  // Opens the ZooKeeper, gRPC and HTTP ports. It also fails if a port is in use that the server
  // needs only after the takeover.
  absl::Status Open();
  // Sets which probes pass. `state` describes the wait, and the words `srvr` and `stat` show it in
  // a line of its own. `zxid` is reported as the server's last zxid. /healthz fails if this is not
  // called every few seconds.
  void Publish(takeover::Readiness readiness, const std::string& state, uint64_t zxid);

 private:
  // An Answer gets the first bytes of a connection, and returns all that is sent back.
  using Answer = std::function<std::string(std::string_view request)>;

  // A port has TLS if it has `files` with a certificate.
  struct PortTls {
    tls::Files files;
    bool is_optional = false;
  };

  absl::Status Listen(const Address& address, const PortTls& port_tls, Answer answer);
  std::string AnswerWord(std::string_view request);
  std::string State() const;

  // There is no core yet, so every request to it is refused.
  zookeeper::Overview GetOverview() override;
  void ResetServerStats() override {}
  void ResetConnectionStats() override {}
  uint64_t OpenLane() override { return 0; }
  void CloseLane(uint64_t) override {}
  bool TryPost(uint64_t, std::vector<io::Request>) override { return false; }

  const Config& config_;
  const zookeeper::WatchTable no_watches_;
  admin::Metrics metrics_;
  net::Refusals refusals_;
  std::atomic<takeover::Readiness> readiness_ = takeover::Readiness::kUnsafe;
  // These come last, because their threads use the members above.
  std::vector<std::unique_ptr<net::Responder>> ports_;
  HttpPorts http_;
};

}  // namespace pando::server

#endif  // PANDO_FROM_ZOOKEEPER_WAITING_PORTS_H_
