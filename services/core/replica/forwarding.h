// Forwarding: takes this server's commands to the leader, in the order of their numbers, repeats
// them until they are applied here, and answers their callers.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_FORWARDING_H_
#define PANDO_REPLICA_FORWARDING_H_

#include <cstdint>

#include "base/time.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/reply.h"
#include "replica/context.h"
#include "replica/pending.h"

namespace pando::replica {

class Forwarding {
 public:
  explicit Forwarding(Context& ctx);

  // REQUIRES: this server follows a leader. A leader proposes pending() itself.
  void Send();
  void OnRoleChange();
  // A command of this source has taken effect.
  void OnApplied(const model::Command& command, model::Reply&& reply);
  // A snapshot was installed.
  void AnswerCovered();
  void RefuseExpired();

  Pending& pending() { return pending_; }
  const Pending& pending() const { return pending_; }
  base::Instant next_deadline() const;
  uint64_t forwarded_commands() const { return forwarded_commands_; }

 private:
  Context& ctx_;
  Pending pending_;
  // When to repeat commands if none is applied.
  base::Instant send_again_ = base::kNever;
  base::Duration send_again_after_;
  uint64_t forwarded_commands_ = 0;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_FORWARDING_H_
