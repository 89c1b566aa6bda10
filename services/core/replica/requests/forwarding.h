// Forwarding: takes this server's commands to the leader, in the order of their numbers, repeats
// them until they are applied here, and answers their callers.
//
// Invariant: commands leave `pending_` in the order of their numbers, and only once this server's
// state includes them.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_REQUESTS_FORWARDING_H_
#define PANDO_REPLICA_REQUESTS_FORWARDING_H_

#include <cstdint>

#include "base/time.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/reply.h"
#include "replica/context.h"
#include "replica/requests/pending.h"

namespace pando::replica {

class Forwarding {
 public:
  explicit Forwarding(Context& ctx);

  // Sends the commands that are due to the leader. REQUIRES: this server follows a leader. A leader
  // proposes the commands of pending() itself.
  void Send();
  void OnRoleChange();
  // Returns true while nothing may be sent or proposed, because large commands went to an earlier
  // leader and this server has not applied the entries of earlier terms yet. The commands may be
  // among those entries. If copying them has stalled a server and caused the election, another copy
  // would cause the next one.
  bool AwaitsEarlierTerms();
  // Called when a command that has this server as its source was applied. Answers its caller. Stops
  // the server if it is not the oldest pending command: another process has then sent it.
  void OnApplied(const model::Command& command, model::Reply&& reply);
  // Called after a snapshot was installed. Answers the pending commands that the snapshot includes.
  void AnswerCommandsInSnapshot();
  // Answers the commands whose deadline has passed with an error. They keep their numbers.
  void RefuseExpired();

  Pending& pending() { return pending_; }
  const Pending& pending() const { return pending_; }
  base::Instant next_deadline() const;
  uint64_t forwarded_commands() const { return forwarded_commands_; }

 private:
  base::Instant SendAgainTime();

  Context& ctx_;
  Pending pending_;
  // The time at which the pending commands are sent again if none is applied before, and the
  // current interval between such repetitions.
  base::Instant send_again_ = base::kNever;
  base::Duration send_again_after_;
  bool awaits_earlier_terms_ = false;
  // The wait ends when this revision of the current term is applied. It is zero until one is known.
  model::Revision awaited_revision_;
  uint64_t forwarded_commands_ = 0;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_REQUESTS_FORWARDING_H_
