// ElectionPort gives this server's report and backup to the other servers of a takeover. It listens
// on the port that ZooKeeper used for its elections, with the same TLS as the peer port. It stays
// open while the server runs, for the ZooKeepers that are replaced later.
//
// Takeover owns it, and a thread named pando-takeover answers the calls. Once it is open, it is
// thread-safe.
//
// Invariant: a backup is given only to a caller that names a configured member, and, with TLS, has
// a certificate that the peer port would accept for that member.
#ifndef PANDO_FROM_ZOOKEEPER_ELECTION_PORT_H_
#define PANDO_FROM_ZOOKEEPER_ELECTION_PORT_H_

#include <memory>
#include <optional>
#include <set>
#include <string_view>

#include "base/mutex.h"
#include "base/status.h"
#include "config/config.h"
#include "from_zookeeper/zookeeper_dirs.h"
#include "net/responder.h"
#include "takeover/agreement.h"
#include "takeover/voters.h"
#include "tls/watcher.h"

namespace pando::server {

class ElectionPort {
 public:
  // `config` and `dirs` must outlive this object.
  ElectionPort(const Config* config, const ZooKeeperDirs* dirs) : config_(*config), dirs_(*dirs) {}

  // Starts to listen. It does nothing for a standalone server, which has no election port. Callers
  // get an empty report until the first Publish.
  absl::Status Open();
  // A rehearsal calls this instead of Open. It loads the certificates, and opens no port.
  absl::Status LoadTls();
  // Sets the report that callers get from now on.
  void Publish(const takeover::Report& report) PANDO_EXCLUDES(mutex_);
  // Returns the members that have called this port since the previous TakeCallers.
  std::set<model::ServerId> TakeCallers() PANDO_EXCLUDES(mutex_);
  takeover::CallerTls tls() const;
  const std::shared_ptr<tls::Watcher>& watcher() const { return tls_; }
  // Returns UNAUTHENTICATED if this server's certificate is not valid for the host by which `other`
  // knows it. If its own line has a wildcard, a server cannot find that out alone.
  absl::Status CheckAcceptedBy(const takeover::Report& other) const;

 private:
  absl::Status CheckCertificate(X509* certificate, const model::Member& member) const;
  net::Responder::Response Answer(std::string_view bytes, X509* certificate) PANDO_EXCLUDES(mutex_);

  const Config& config_;
  const ZooKeeperDirs& dirs_;
  // This is null if the port has no TLS.
  std::shared_ptr<tls::Watcher> tls_;
  base::Mutex mutex_;
  std::optional<takeover::Report> report_ PANDO_GUARDED_BY(mutex_);
  std::set<model::ServerId> callers_ PANDO_GUARDED_BY(mutex_);
  // This is declared last, so that its thread ends before the fields that it uses are destroyed.
  std::unique_ptr<net::Responder> responder_;
};

}  // namespace pando::server

#endif  // PANDO_FROM_ZOOKEEPER_ELECTION_PORT_H_
