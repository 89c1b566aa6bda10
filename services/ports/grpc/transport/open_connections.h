// OpenConnections: the sockets given to gRPC that are still open, and what each counts for: a slot
// of the port, its client's identities, or the reserve for administrators.
//
// A client says who it is with a call, so the API asks here before it serves one:
//
//   has a slot ─────────────────────────────┬─► its identities have room ──► served
//   on trial ──► a slot has become free ────┘              └── no ──► refused
//        ├─────► an administrator, and the reserve has room ──► served
//        └─────► refused
//
// A refused connection is closed by the next Sweep, so that its client gets to read the reason.
// Thread-safe.
#ifndef PANDO_TRANSPORT_OPEN_CONNECTIONS_H_
#define PANDO_TRANSPORT_OPEN_CONNECTIONS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/status.h"
#include "base/time.h"
#include "net/connection_limit.h"
#include "net/refusals.h"
#include "net/trials.h"
#include "transport/released_socket.h"

namespace pando::transport {

class OpenConnections {
 public:
  // A connection that has used more identities, such as a proxy's, counts for the newest.
  static constexpr size_t kIdentitiesMax = 64;

  struct Identity {
    std::string id;    // as for ConnectionLimit::TryAcquireIdentity
    std::string name;  // without a secret
  };

  // `refusals` must outlive this object.
  OpenConnections(net::ConnectionLimit limit, net::Refusals* refusals);

  // `peer` is the client's address, as by net::RemoteAddress. REQUIRES: `fd` is open, and has not
  // been handed over yet.
  void Add(int fd, std::string_view peer, net::ConnectionLimit::Slot slot) PANDO_EXCLUDES(mutex_);
  // The same for a connection that has got no slot. Returns how long the port must wait before it
  // accepts again. REQUIRES: TakesTrials().
  base::Duration AddOnTrial(int fd, std::string_view peer, base::Instant now)
      PANDO_EXCLUDES(mutex_);
  // False if the limit has no trials, or while too many displaced ones were open at the last Count.
  bool TakesTrials() const;

  // While this is false, Admit accepts every call. Takes no lock.
  bool checks_calls() const { return checks_identities_ || without_slot_ > 0; }
  // Returns UNAVAILABLE, with the limit that is reached, if a call from `peer` must be refused.
  absl::Status Admit(std::string_view peer, bool administrator,
                     const std::vector<Identity>& identities) PANDO_EXCLUDES(mutex_);

  // Closes the connections that were refused, or have been on trial for too long.
  void Sweep(base::Instant now) PANDO_EXCLUDES(mutex_);
  // Forgets closed sockets, and gives back their slots. Takes a system call for each connection.
  void Count() PANDO_EXCLUDES(mutex_);
  // An upper bound: includes sockets closed since the last Count().
  size_t size() const PANDO_EXCLUDES(mutex_);

 private:
  struct Entry {
    ReleasedSocket socket;
    std::string peer;
    net::ConnectionLimit::Slot slot = {};
    bool in_reserve = false;
    bool served = false;
    std::string refusal = {};  // if not empty, of all its calls
    std::vector<std::pair<std::string, net::ConnectionLimit::Slot>> identities = {};

    bool CountsFor(const std::string& identity) const;
  };

  uint64_t Insert(Entry entry) PANDO_REQUIRES(mutex_);
  void Erase(uint64_t id) PANDO_REQUIRES(mutex_);
  // Only a closed connection that has what another needs is worth a system call at once.
  void EraseClosed(const std::function<bool(const Entry&)>& holds) PANDO_REQUIRES(mutex_);
  // These return the reason of a refusal, or "".
  std::string EndTrial(uint64_t id, bool administrator) PANDO_REQUIRES(mutex_);
  std::string CountIdentity(uint64_t id, const Identity& identity) PANDO_REQUIRES(mutex_);
  // Makes `why` the answer to all its calls, unless it has one.
  void Refuse(uint64_t id, const std::string& why) PANDO_REQUIRES(mutex_);
  void CloseTrial(uint64_t id) PANDO_REQUIRES(mutex_);

  const net::ConnectionLimit limit_;
  net::Refusals* const refusals_;
  const bool checks_identities_;
  std::atomic<size_t> without_slot_ = 0;  // written under the lock

  mutable base::Mutex mutex_;
  uint64_t last_id_ PANDO_GUARDED_BY(mutex_) = 0;
  std::map<uint64_t, Entry> entries_ PANDO_GUARDED_BY(mutex_);
  // A client can use one port again, or for several of this server's addresses at once.
  std::set<std::pair<std::string, uint64_t>> by_peer_ PANDO_GUARDED_BY(mutex_);
  std::set<uint64_t> refused_ PANDO_GUARDED_BY(mutex_);  // and not closed yet
  net::Trials trials_ PANDO_GUARDED_BY(mutex_);
};

// "[fe80::1%eth0]:4711" gives "fe80::1". gRPC and asio write the zone differently.
std::string HostOf(std::string_view peer);

}  // namespace pando::transport

#endif  // PANDO_TRANSPORT_OPEN_CONNECTIONS_H_
