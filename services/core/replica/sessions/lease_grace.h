// LeaseGrace: how long a leader may go on renewing sessions after a majority has last confirmed it,
// and how long a new leader waits before the sessions' timeouts begin to count.
//
//   old leader   confirmed ├── grace ──┤ last renewal ├── timeout ──┤ the holder stops believing
//   new leader                 elected ├── grace ──┤ ├── timeout ──┤ the session may expire
//
// A successor is elected after that confirmation, so no session expires while its client relies on
// it, provided that both leaders use the same grace. Each server's own value follows from its
// --election-timeout, which may differ. So the value that counts is in the log (SetLeaseGrace).
//
// Invariant: every leader that may still renew a session does so within the logged grace. A leader
// uses a higher value only once that is applied. It proposes a lower one only when the logged grace
// has passed since its election, because its predecessors have stopped renewing by then.
//
// Pure. Owned by Leadership; core thread only.
#ifndef PANDO_REPLICA_SESSIONS_LEASE_GRACE_H_
#define PANDO_REPLICA_SESSIONS_LEASE_GRACE_H_

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "base/time.h"
#include "model/command.h"
#include "model/mutant.h"
#include "replica/applied_state.h"

namespace pando::replica {

class LeaseGrace {
 public:
  // `own` is the value that this server's flags ask for. In each method, `state` must include all
  // entries of earlier terms.
  LeaseGrace(base::Duration own, base::Instant elected)
      : own_(std::chrono::ceil<std::chrono::milliseconds>(own)), elected_(elected) {}

  // Returns how long this leader may renew sessions after a majority has last confirmed it.
  base::Duration ForRenewals(const AppliedState::Summary& state) const {
    return std::min(own_, Logged(state));
  }
  // Returns how long this leader waits before the sessions' timeouts begin to count.
  base::Duration BeforeExpiry(const AppliedState::Summary& state) const {
    return std::max(own_, Logged(state));
  }
  // Returns the command that makes the logged grace this server's own, if it is due. It is returned
  // only once.
  std::optional<model::SetLeaseGrace> TakeChange(const AppliedState::Summary& state,
                                                 base::Instant now) {
    const std::chrono::milliseconds logged = Logged(state);
    if (proposed_ || own_ == logged || (own_ < logged && now < elected_ + logged)) return {};
    proposed_ = true;
    return model::SetLeaseGrace{static_cast<uint32_t>(own_.count())};
  }

 private:
  // Returns the grace that is in the log.
  std::chrono::milliseconds Logged(const AppliedState::Summary& state) const {
    if (Is(model::Mutant::kLeaseGraceNotLogged)) return own_;
    return std::chrono::milliseconds(state.lease_grace_ms);
  }

  const std::chrono::milliseconds own_;
  const base::Instant elected_;
  bool proposed_ = false;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_SESSIONS_LEASE_GRACE_H_
