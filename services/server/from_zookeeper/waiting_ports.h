// WaitingPorts holds ZooKeeper's ports until the takeover, so that no ZooKeeper can start on them.
//
// It answers four-letter words, /commands and health checks as a healthy follower would, because a
// rolling update must go on for the takeover to happen. It closes the connections of clients, which
// then turn to the remaining ZooKeepers.
//
// Takeover::Run owns this object, and destroys it before the server opens the same ports. The ports
// answer on threads of their own, and the class is thread-safe.
//
// Invariant: no four-letter word is answered while `state_` is empty, as it is until the first
// SetReady.
#ifndef PANDO_FROM_ZOOKEEPER_WAITING_PORTS_H_
#define PANDO_FROM_ZOOKEEPER_WAITING_PORTS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "admin/metrics.h"
#include "base/mutex.h"
#include "base/status.h"
#include "config/config.h"
#include "monitoring/http_ports.h"
#include "net/refusals.h"
#include "net/responder.h"
#include "zookeeper/admin_commands.h"

namespace pando::server {

class WaitingPorts : private zookeeper::AdminCommands::Host {
 public:
  // `config` must outlive this object. REQUIRES: config->replaced.
  explicit WaitingPorts(const Config* config);

  // Opens the ZooKeeper ports and the HTTP ports. It also fails if a port is in use that the server
  // needs only after the takeover.
  absl::Status Open();
  // Makes probes succeed; they fail until the first call. `zxid` is reported as the server's last
  // zxid. The words `srvr` and `stat` show `state` in a line of its own.
  void SetReady(uint64_t zxid, std::string state) PANDO_EXCLUDES(mutex_);

 private:
  absl::Status Listen(const Address& address, const tls::Files& files);
  std::string AnswerWord(std::string_view request) PANDO_EXCLUDES(mutex_);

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
  base::Mutex mutex_;
  std::string state_ PANDO_GUARDED_BY(mutex_);
  // These come last, because their threads use the members above.
  std::vector<std::unique_ptr<net::Responder>> ports_;
  HttpPorts http_;
};

}  // namespace pando::server

#endif  // PANDO_FROM_ZOOKEEPER_WAITING_PORTS_H_
