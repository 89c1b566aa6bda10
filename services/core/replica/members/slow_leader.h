// SlowLeader: notices that a leader's disk is much slower than those of a majority. The followers
// then commit entries without it, but it cannot apply them, and so knows no new session and answers
// no write. If all disks are slow, another leader would not help.
// Slow disks that are out of step also make committed entries wait, so the leader hands over
// only if IsMuchSlower holds, too.
//
// Pure. Owned by Leadership; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_SLOW_LEADER_H_
#define PANDO_REPLICA_MEMBERS_SLOW_LEADER_H_

#include <algorithm>
#include <chrono>
#include <optional>

#include "base/time.h"
#include "model/ids.h"
#include "raft/sync_time.h"

namespace pando::replica {

class SlowLeader {
 public:
  // A sync is slow if committed entries wait this long for it.
  static constexpr base::Duration kSlowWait = std::chrono::milliseconds(100);
  // The disk is slow once the waits for slow syncs in a row add up to this.
  static constexpr base::Duration kWaitsMax = std::chrono::seconds(2);

  // Returns true if the disk is slow. `persisted` is the last entry that is on the leader's own
  // disk.
  bool Update(base::Instant now, model::Revision persisted, model::Revision committed) {
    base::Duration wait = waits_since_ ? now - *waits_since_ : base::Duration::zero();
    if (wait < kSlowWait) wait = base::Duration::zero();
    if (persisted != persisted_) {
      waited_ = wait == base::Duration::zero() ? wait : waited_ + wait;
      wait = base::Duration::zero();
      persisted_ = persisted;
      waits_since_.reset();
    }
    if (!waits_since_ && committed > persisted) waits_since_ = now;
    return waited_ + wait >= kWaitsMax;
  }

  // Returns true if the leader's syncs take at least twice as long as its successor's.
  static bool IsMuchSlower(const raft::SyncTime& own, const raft::SyncTime& successor,
                           base::Instant now) {
    return std::max(own.Usual(), own.Pending(now)) >= 2 * successor.Longest(now);
  }

 private:
  model::Revision persisted_;
  // Since when committed entries have been waiting for the sync that is in progress.
  std::optional<base::Instant> waits_since_;
  // The sum of the waits for the slow syncs directly before that one. A fast sync resets it.
  base::Duration waited_{0};
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_SLOW_LEADER_H_
