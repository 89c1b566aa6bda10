// ElectionPort gives this server's report and backup to the other servers of a takeover. It listens
// on the port that ZooKeeper used for its elections, with the same TLS as the peer port. After the
// takeover, it is open only while a server is missing: that may be a ZooKeeper that has yet to be
// replaced, or a server without data, which learns here that the takeover is done.
//
// Takeover owns it, and a thread named pando-takeover answers the calls. Once it is open, Publish
// and the functions below it are thread-safe.
//
// Invariant: a backup is given only to a caller that names a configured member, and, with TLS, has
// a certificate that the peer port would accept for that member.
#ifndef PANDO_FROM_ZOOKEEPER_ELECTION_PORT_H_
#define PANDO_FROM_ZOOKEEPER_ELECTION_PORT_H_

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string_view>

#include "absl/synchronization/notification.h"
#include "base/mutex.h"
#include "base/status.h"
#include "config/config.h"
#include "from_zookeeper/zookeeper_dirs.h"
#include "model/server_status.h"
#include "net/responder.h"
#include "posix/thread.h"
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
  // Starts a thread that keeps the port closed while all servers are connected members, and opens
  // it while they are not. The first closing also deletes the backup, which nobody needs any more.
  // `status` returns the server's status, and is called until `stop` is notified. Returns null for
  // a server without this port. REQUIRES: Open has succeeded.
  std::unique_ptr<posix::Thread> FollowMembers(std::function<model::ServerStatus()> status,
                                               const absl::Notification* stop);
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
  absl::Status Listen();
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
