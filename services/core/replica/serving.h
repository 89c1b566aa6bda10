// Serving: whether clients should use this server. Readiness, gRPC health, the four-letter words
// and the refusal of requests all follow this one decision.
//
//   kStarting ──► kCatchingUp ──► kServing ──► kNoLeader, kBehind, kDiskFull, kStalled, kUnheard, …
//                      ▲                                       │
//                      └───────────────────────────────────────┘
//
// A short election changes nothing, so that clients keep their connections through a failover. Lag
// is measured in time and not in revisions, of which a busy ensemble makes thousands in a moment.
//
// Pure; owned by the replica.
#ifndef PANDO_REPLICA_SERVING_H_
#define PANDO_REPLICA_SERVING_H_

#include <chrono>
#include <cstdint>
#include <optional>

#include "base/time.h"
#include "model/health.h"
#include "model/ids.h"
#include "replica/lag.h"

namespace pando::replica {

class Serving {
 public:
  enum class State : uint8_t {
    kStarting,
    kCatchingUp,
    kServing,
    kNoLeader,
    kBehind,
    kDiskFull,
    kStalled,
    kUnheard,  // by the leader's verdict, like the next two
    kSlowDisk,
    kLate,
    kRejoining,  // it has caught up, and waits for its place or its vote
    kStopping,
  };
  struct Facts {
    bool has_leader = false;
    bool has_cluster = false;  // the ensemble's first command is applied here
    bool disk_full = false;    // while the ensemble goes on
    bool stalled = false;      // one command or query has taken too long
    bool stopping = false;
    bool rejoining = false;                               // as in model::ServerStatus
    model::Health left_behind = model::Health::kHealthy;  // as in MemberHealth
    model::Revision applied;
    model::Revision committed;       // as far as this server knows
    bool committed_in_term = false;  // as in Raft
    // The last write in the log at the start. This server may have acknowledged it to a client.
    model::Revision last_recovered_write;
  };

  // Disks that fill up together are not noticed at the same moment.
  static constexpr base::Duration kDiskFullGrace = std::chrono::seconds(2);

  // How long a read or a watch waits until the state is readable. After that, another server will
  // answer sooner.
  static constexpr base::Duration kStartWaitMax = std::chrono::seconds(2);

  Serving(base::Duration no_leader_max, base::Duration lag_max)
      : no_leader_max_(no_leader_max), lag_max_(lag_max) {}

  void Update(base::Instant now, const Facts& facts);

  State state() const { return state_; }
  // Why clients should use another server; empty if they need not.
  const char* reason() const;
  // By its own account, this server does not apply entries in time.
  bool lags() const { return state_ == State::kBehind || state_ == State::kStalled; }
  // The ensemble goes on without this server, so that its state gets older and older.
  bool stale() const { return state_ >= State::kBehind && state_ <= State::kLate; }
  // Since its start this server has caught up once, or has found no leader and has applied all the
  // writes in its log. Until then its state may be older than what it has told clients before.
  bool readable() const { return readable_; }
  // Its nodes must not be shown to clients.
  bool outdated() const { return stale() || !readable_; }
  // A request that needs the leader would wait in vain.
  bool cut_off() const { return stale() || state_ == State::kNoLeader; }

 private:
  State Decide(base::Instant now, const Facts& facts);

  const base::Duration no_leader_max_;
  const base::Duration lag_max_;
  State state_ = State::kStarting;
  std::optional<base::Instant> no_leader_since_;
  std::optional<base::Instant> disk_full_since_;
  std::optional<base::Instant> left_behind_since_;
  Lag lag_;
  // The commit index when this server first knew all that was committed before its start.
  std::optional<model::Revision> start_target_;
  bool readable_ = false;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_SERVING_H_
