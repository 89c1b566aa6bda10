// Leases: when each session expires. Only the leader has leases, and only in memory.
//
// They have a clock of their own. It follows the time that is passed in, but advances by at most
// `step_max` per call, so that a leader that was suspended expires no sessions when it resumes. A
// lease that TakeDue has returned cannot be renewed: its expiry is in progress in the log.
//
// Owned by the replica; core thread only.
#ifndef PANDO_SESSION_LEASES_H_
#define PANDO_SESSION_LEASES_H_

#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "base/time.h"
#include "model/ids.h"

namespace pando::session {

class Leases {
 public:
  struct Timeout {
    model::SessionId session;
    base::Duration timeout{0};
  };

  explicit Leases(base::Duration step_max) : step_max_(step_max) {}

  // For a new leader: every session gets its full timeout plus `grace`.
  void Start(const std::vector<Timeout>& sessions, base::Duration grace, base::Instant now);

  void Grant(model::SessionId session, base::Duration timeout, base::Instant now);
  // Has no effect if the session is unknown or its expiry is in progress.
  void Renew(model::SessionId session, base::Instant now);
  // Sets a new timeout, which starts now, or when the grace of Start ends if that is later. Has no
  // effect in the same cases as Renew.
  void Change(model::SessionId session, base::Duration timeout, base::Instant now);
  void Drop(model::SessionId session);

  // Returns zero if the session is unknown or its expiry is in progress. The result is at most the
  // session's timeout, because the next leader does not know of this one's grace.
  base::Duration TimeLeft(model::SessionId session, base::Instant now) const;
  // Returns for how long this leader has not heard of the session's client. Returns nothing if it
  // never has, because the session is older than its leadership.
  std::optional<base::Duration> SilenceOf(model::SessionId session, base::Instant now) const;
  bool AnyDue(base::Instant now);
  std::vector<model::SessionId> TakeDue(base::Instant now, size_t max);
  // When AnyDue must be called again at the latest; kNever before Start or without sessions.
  base::Instant NextDeadline() const;

 private:
  struct Lease {
    base::Duration timeout{0};
    base::Duration due{0};  // on the leases' own clock
    bool expiring = false;
    base::Instant heard = base::kNever;
  };

  void Advance(base::Instant now);

  const base::Duration step_max_;
  bool running_ = false;
  base::Duration clock_{0};
  base::Duration grace_end_{0};  // on the leases' own clock
  base::Instant advanced_at_;
  absl::flat_hash_map<model::SessionId, Lease> leases_;
  // Only leases that are not expiring.
  absl::btree_set<std::pair<base::Duration, model::SessionId>> by_due_;
};

}  // namespace pando::session

#endif  // PANDO_SESSION_LEASES_H_
