// Successions carries out this server's part of the commands that replace an ensemble by a
// successor: `pando restore`, with a backup, and `pando recover-quorum`, with this server's own
// data. docs/protocols.md has the whole protocol.
//
//   Restore or RecoverQuorum ──restart──► unfinished ── Finish ──► only voter of the successor
//                                             │
//                                             └── no Finish in time, or any restart ──► old data
//
// This server cannot know whether a silent voter has lost its data. That is the operator's
// decision. It refuses a recovery only if it can see that the ensemble does not need it.
//
// Invariant: once `due_` is set, it and `cause_` stay as they are.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_SUCCESSIONS_H_
#define PANDO_REPLICA_MEMBERS_SUCCESSIONS_H_

#include <optional>
#include <string_view>
#include <utility>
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
  // `unfinished` is as in Recovered.
  Successions(Context& ctx, PeerDirectory& peers, std::optional<model::Succession> unfinished)
      : ctx_(ctx), peers_(peers), unfinished_(std::move(unfinished)) {}

  void RecoverQuorum(const io::RecoverQuorum& recover, const Responder& responder);
  void Restore(const io::Restore& restore, const Responder& responder);
  void Finish(const io::FinishSuccessor& finish, const Responder& responder);
  void Follow(const io::FollowSuccessor& follow, const Responder& responder);
  // Restarts the server once the reply to the command has had time to be sent, or when no Finish
  // has arrived in time.
  void Tick();
  base::Instant next_deadline() const;

 private:
  // Schedules a restart with `cause`. If `obstacle` is not empty, refuses the command with that
  // text instead.
  void Order(model::RestartCause cause, std::string_view obstacle, const Responder& responder);
  void Refuse(std::string_view obstacle, const Responder& responder);
  std::string_view WhyNoRecovery() const;
  model::Succession Plan(const std::vector<model::Member>& additional_members) const;
  absl::Status FinishSuccessor(const io::FinishSuccessor& finish);

  Context& ctx_;
  PeerDirectory& peers_;
  // This is set while this server waits for a command to finish the successor that it has built.
  std::optional<model::Succession> unfinished_;
  // The time that the command has to finish the successor counts from here.
  base::Instant postponed_at_ = ctx_.started;
  model::RestartCause cause_;
  base::Instant due_ = base::kNever;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_SUCCESSIONS_H_
