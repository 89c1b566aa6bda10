// Serving decides whether clients should use this server. Readiness, gRPC health, the four-letter
// words and the refusal of requests all follow this one decision.
//
//   kStarting ──► kCatchingUp ──► kServing ──► kNoLeader, kBehind, kDiskFull, kStalled, kUnheard, …
//                      ▲                                       │
//                      └───────────────────────────────────────┘
//
// A short election changes nothing, so that clients keep their connections through a failover. Lag
// is measured in time and not in revisions, of which a busy ensemble makes thousands in a moment.
//
// Invariant: once readable() is true, it stays true.
//
// Pure. Owned by the replica's Context; core thread only.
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
  // The order matters: stale() is true from kBehind to kLate.
  enum class State : uint8_t {
    kStarting,
    kCatchingUp,
    kServing,
    kNoLeader,
    kBehind,
    kDiskFull,
    kStalled,
    kHalted,
    // The next three states are the leader's verdicts on this server: it is unreachable, its disk
    // is slow, or it acknowledges entries too late.
    kUnheard,
    kSlowDisk,
    kLate,
    // The server has caught up, and waits for the leader to make it a member or a voter.
    kRejoining,
    kStopping,
  };
  struct Facts {
    bool has_leader = false;
    // The ensemble's first command is applied on this server.
    bool has_cluster = false;
    bool below_floor = false;  // This is the value of Context::IsBelowFloor().
    // This server's disk is full, while the ensemble still accepts writes.
    bool disk_full = false;
    // One command or query has been on the worker for too long.
    bool stalled = false;
    // This is the value of Context::IsHalted().
    bool halted = false;
    bool stopping = false;
    // The server is not in the phase kMember.
    bool rejoining = false;
    // The value of MemberHealth::left_behind().
    model::Health left_behind = model::Health::kHealthy;
    model::Revision applied;
    // The commit index, as far as this server knows it.
    model::Revision committed;
    // An entry of the current term is known to be committed. Until then, `committed` may lack what
    // earlier leaders have committed.
    bool committed_in_term = false;
    // The last write in the log at the start. This server may have acknowledged it to a client.
    model::Revision last_recovered_write;
    bool doubts_tail = false;  // the log may have had later writes than that
  };

  // A server stops serving only after its disk has been full for this long. If the disks of all
  // members fill up together, they do not notice it at the same moment.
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
  // Returns true if this server has found by itself that it does not apply entries in time.
  bool lags() const { return state_ == State::kBehind || state_ == State::kStalled; }
  // Returns true if the ensemble goes on without this server, so that its state gets ever older.
  bool stale() const { return state_ >= State::kBehind && state_ <= State::kLate; }
  // Returns true if this server has caught up once since its start, or has found no leader and has
  // applied all the writes in its log. Until then its state may be older than what it showed to
  // clients before the start.
  bool readable() const { return readable_; }
  // Returns true once this server has applied all that was committed before its start.
  bool has_caught_up() const { return has_caught_up_; }
  // Returns true if this server must not show its nodes to clients.
  bool outdated() const { return stale() || !readable_; }
  // Returns true if requests that need the leader are refused, because waiting would not help.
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
  // The commit index at the first moment at which this server knew of everything that was committed
  // before its start. It does not serve before it has applied this revision.
  std::optional<model::Revision> start_target_;
  bool has_caught_up_ = false;
  bool readable_ = false;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_SERVING_H_
