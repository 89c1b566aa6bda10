// ElectionPort: gives this server's report and backup to the other servers of a takeover, on the
// port that ZooKeeper had for its elections. It has the TLS of the peer port. It stays open while
// the server runs, for those that are replaced later. Thread-safe once it is open.
#ifndef PANDO_SERVER_ELECTION_PORT_H_
#define PANDO_SERVER_ELECTION_PORT_H_

#include <memory>
#include <optional>
#include <set>
#include <string_view>

#include "base/mutex.h"
#include "base/status.h"
#include "net/responder.h"
#include "server/config.h"
#include "server/zookeeper_dirs.h"
#include "takeover/agreement.h"
#include "takeover/voters.h"
#include "tls/watcher.h"

namespace pando::server {

class ElectionPort {
 public:
  // Both must outlive this object.
  ElectionPort(const Config* config, const ZooKeeperDirs* dirs) : config_(*config), dirs_(*dirs) {}

  // Does nothing for a standalone server. Calls are answered only after the first Publish.
  absl::Status Open();
  void Publish(const takeover::Report& report) PANDO_EXCLUDES(mutex_);
  // Returns the members that have called since the last time.
  std::set<model::ServerId> TakeCallers() PANDO_EXCLUDES(mutex_);
  takeover::TlsSource tls() const;

 private:
  net::Responder::Response Answer(std::string_view bytes, X509* certificate) PANDO_EXCLUDES(mutex_);

  const Config& config_;
  const ZooKeeperDirs& dirs_;
  std::unique_ptr<tls::Watcher> tls_;  // null: plaintext
  base::Mutex mutex_;
  std::optional<takeover::Report> report_ PANDO_GUARDED_BY(mutex_);
  std::set<model::ServerId> callers_ PANDO_GUARDED_BY(mutex_);
  std::unique_ptr<net::Responder> responder_;  // last, because its thread uses the others
};

}  // namespace pando::server

#endif  // PANDO_SERVER_ELECTION_PORT_H_
