// Successions carries out the commands that replace an ensemble by a successor: `pando restore`,
// with a backup, and `pando recover-quorum`, with this server's own data. This server restarts as
// the successor's only voter. The other members come back as learners, and those that still have
// the old data set it aside when the successor calls them (lifecycle/hello.h).
//
// This server cannot know whether a silent voter has lost its data. That is the operator's
// decision. It refuses a recovery only if it can see that the ensemble does not need it.
//
// Invariant: once `due_` is set, it and `cause_` stay as they are.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_SUCCESSIONS_H_
#define PANDO_REPLICA_MEMBERS_SUCCESSIONS_H_

#include <string_view>
#include <vector>

#include "base/time.h"
#include "io/client.h"
#include "model/membership.h"
#include "model/restart_cause.h"
#include "replica/context.h"
#include "replica/members/peer_directory.h"
#include "replica/requests/lanes.h"

namespace pando::replica {

class Successions {
 public:
  Successions(Context& ctx, PeerDirectory& peers) : ctx_(ctx), peers_(peers) {}

  void RecoverQuorum(const Responder& responder);
  void Restore(const io::Restore& restore, const Responder& responder);
  void Follow(const io::FollowSuccessor& follow, const Responder& responder);
  // Hands over to the driver once the reply has had time to leave.
  void Tick();
  base::Instant next_deadline() const { return ctx_.shutting_down() ? base::kNever : due_; }

 private:
  // Refuses the command with `obstacle`, unless that is empty.
  void Order(model::RestartCause cause, std::string_view obstacle, const Responder& responder);
  std::string_view WhyNoRecovery() const;
  model::Succession Plan(const std::vector<model::Member>& additional_members) const;

  Context& ctx_;
  PeerDirectory& peers_;
  model::RestartCause cause_;
  base::Instant due_ = base::kNever;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_SUCCESSIONS_H_
