// SessionLimits: refuses a session to a client whose address or identity has too many.
//
// The machine counts the sessions of the whole ensemble. This class adds the sessions that this
// server has admitted and not applied yet. So only sessions that are opened on several servers at
// the same moment can exceed a limit. A session that moves to another connection is never refused.
//
// The limits do not apply to administrators, for whom kAdministratorSessions are also reserved.
//
// Invariant: `admitted_` is in the order of the commands' numbers, and `opening_` and
// `by_identity_` are its totals.
//
// Owned by Requests; core thread only.
#ifndef PANDO_REPLICA_SESSIONS_SESSION_LIMITS_H_
#define PANDO_REPLICA_SESSIONS_SESSION_LIMITS_H_

#include <cstdint>
#include <deque>
#include <vector>

#include "absl/container/btree_map.h"
#include "machine/machine.h"
#include "model/acl.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/reply.h"
#include "replica/options.h"
#include "replica/requests/pending.h"

namespace pando::replica {

// This many of the model::kSessionsMax sessions can be opened only by administrators.
inline constexpr int64_t kAdministratorSessions = 1'000;

class SessionLimits {
 public:
  explicit SessionLimits(const Options& options) : options_(options) {}

  // Returns QUOTA_EXCEEDED for an OpenSession or an IdentifySession that exceeds a limit, and
  // SESSION_EXPIRED or BEHIND for an ExpireSessions of a session that is not known.
  model::Error Check(const model::Command& command, bool by_administrator,
                     const machine::Machine& machine, const Pending& pending);
  // Counts a command until it is applied. REQUIRES: the command gets the next number of `pending`.
  void OnAdmitted(const model::Command& command, const machine::Machine& machine,
                  const Pending& pending);

 private:
  struct Admitted {
    model::SourceNumber number;
    bool opens = false;
    std::vector<model::Identity> identities;
  };

  // Returns the limit on the identity's sessions, or 0 if it has none.
  int64_t LimitOf(const model::Identity& identity) const;
  // Returns the identities with a limit for which the command adds a session.
  std::vector<model::Identity> AddedBy(const model::Command& command,
                                       const machine::Machine& machine) const;
  void ForgetApplied(const Pending& pending);

  const Options& options_;
  std::deque<Admitted> admitted_;
  // How many commands in `admitted_` open a session, and how many add one to each identity.
  int64_t opening_ = 0;
  absl::btree_map<model::Identity, int64_t> by_identity_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_SESSIONS_SESSION_LIMITS_H_
