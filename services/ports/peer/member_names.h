// MemberNames: checks that a caller's certificate belongs to the server that it claims to be.
//
// A certificate of the right CA is not enough, because clients and all other servers may have one,
// too. It must have a name that the operator allows for servers, and be valid for the host of the
// address that the caller gives as its own and, if the caller's id is a member's, also for the host
// at which this server knows that member. That last check is waived for a certificate with the name
// server-ID.DOMAIN, if *.DOMAIN is allowed: it names the member wherever that moves. Thread-safe.
#ifndef PANDO_PEER_MEMBER_NAMES_H_
#define PANDO_PEER_MEMBER_NAMES_H_

#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/status.h"
#include "io/peers.h"
#include "tls/openssl.h"

namespace pando::peer {

class MemberNames {
 public:
  // `allowed` has host names, and patterns such as "*.example.com" for all names below a domain. If
  // it is empty, any name is allowed: then everyone with a certificate for some host can join.
  // Without `verify_hosts`, only `allowed` is checked.
  explicit MemberNames(std::vector<std::string> allowed, bool verify_hosts = true)
      : allowed_(std::move(allowed)), verify_hosts_(verify_hosts) {}

  // Sets the members that this server knows.
  void Set(std::vector<io::PeerAddress> members) PANDO_EXCLUDES(mutex_);

  // Returns PERMISSION_DENIED with the reason unless `certificate` belongs to the server that says
  // `hello`. Null means that the caller presented none.
  absl::Status Check(X509* certificate, const io::PeerHello& hello) const PANDO_EXCLUDES(mutex_);

 private:
  const std::vector<std::string> allowed_;
  const bool verify_hosts_;
  mutable base::Mutex mutex_;
  std::vector<io::PeerAddress> members_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::peer

#endif  // PANDO_PEER_MEMBER_NAMES_H_
