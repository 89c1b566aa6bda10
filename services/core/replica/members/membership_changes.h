// MembershipChanges carries out, on the leader, the requests to change the members or the leader.
// An operation succeeds if its effect is already there, so that its sender can repeat it
// (admin_requests.h).
//
// A member that has lost its data has forgotten its votes and acknowledgements. So it comes back as
// another server with the same id, in two ordinary changes of one voter each:
//
//   voter, old storage ──► learner that becomes a voter, new storage ── healthy ──► voter
//
// Invariant: a change of the membership is reported as done only after this server has applied it.
//
// Owned by Leadership; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_MEMBERSHIP_CHANGES_H_
#define PANDO_REPLICA_MEMBERS_MEMBERSHIP_CHANGES_H_

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/time.h"
#include "io/peers.h"
#include "model/ids.h"
#include "model/membership.h"
#include "model/reply.h"
#include "replica/context.h"
#include "replica/members/peer_directory.h"

namespace pando::replica {

class MembershipChanges {
 public:
  using ReplyToSelf = std::function<void(const io::AdminReply&)>;

  MembershipChanges(Context& ctx, PeerDirectory& peers, ReplyToSelf reply_to_self)
      : ctx_(ctx), peers_(peers), reply_to_self_(std::move(reply_to_self)) {}

  // `from` is the server that has sent the request, or none if it is this server's own.
  void Execute(model::ServerId from, const io::AdminRequest& request);
  // Executes the operations that had to wait, if the leader is ready and has the state by now.
  void ExecuteDeferred();
  void OnMembershipApplied(model::Revision revision);
  // Adds servers that may join as learners, updates members whose addresses or versions have
  // changed, replaces those that have lost their data, and promotes those that are to become
  // voters. One change at a time, each in a log entry of its own.
  void FollowAnnouncements();
  // Reports the requested transfers of the leadership as failed, and closes the channels of removed
  // servers when that is due. REQUIRES: this server leads, and no transfer is in progress.
  void Tick();

 private:
  // Who has asked for an operation.
  struct Origin {
    model::ServerId from;  // none: this server
    uint64_t id = 0;       // 0: nobody waits for a reply
    // If set, the change is refused unless this is the revision of the current configuration.
    model::Revision config;
  };
  struct DeferredReply {
    Origin origin;
    model::Error error;
  };

  void Execute(Origin origin, const io::AdminOperation& operation);
  void Execute(Origin origin, const io::AddMember& add);
  void Execute(Origin origin, const io::PromoteMember& promote);
  void Execute(Origin origin, const io::ChangeMember& change);
  void Execute(Origin origin, const io::RemoveMember& remove);
  void Execute(Origin origin, const io::TransferLeadership& transfer);
  void RepairOrPromote();
  bool HasCaughtUp(const model::Member& learner) const;
  model::Error CheckVoterLimit(const model::Member& learner) const;
  model::Error CheckConfig(const Origin& origin) const;
  void HandOverFirst(Origin origin);
  void Propose(Origin origin, model::Membership next);
  void Reply(Origin origin, model::Error error, model::Revision revision = {});
  void ReplyOnceApplied(Origin origin, model::Error error);

  Context& ctx_;
  PeerDirectory& peers_;
  const ReplyToSelf reply_to_self_;
  // The operations that arrived before the leader was ready, or while the state was on the worker.
  std::vector<std::pair<Origin, io::AdminOperation>> deferred_operations_;
  // Replies by the revision of the membership that they depend on. They wait until it is applied,
  // because another leader may undo it before.
  absl::btree_map<model::Revision, std::vector<DeferredReply>> deferred_replies_;
  // The callers whose transfer of the leadership is in progress. If it succeeds, this object is
  // destroyed without replying, and AdminRequests learns of the success from the new term.
  std::vector<Origin> requested_transfers_;
  base::Instant recheck_channels_at_ = base::kNever;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_MEMBERSHIP_CHANGES_H_
