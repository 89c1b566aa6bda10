// Leadership: all that a server has and does only while it leads: it stamps and proposes commands,
// expires sessions and nodes, and changes the members. Destroyed when the server steps down, so
// nothing of one term reaches the next.
//
// Invariant: `forwarded_commands_` and `forwarded_bytes_` are the totals of `forwarded_`.
//
// Invariant: this leader expires sessions only after a ReadIndex round has confirmed it, and it
// starts that round only when a lease has run out.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_LEADERSHIP_H_
#define PANDO_REPLICA_LEADERSHIP_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "absl/container/btree_map.h"
#include "base/time.h"
#include "io/peers.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/reply.h"
#include "raft/raft.h"
#include "replica/container_horizon.h"
#include "replica/context.h"
#include "replica/members/membership_changes.h"
#include "replica/members/peer_directory.h"
#include "replica/members/slow_leader.h"
#include "replica/requests/group_commit.h"
#include "replica/requests/pending.h"
#include "replica/sessions/lease_grace.h"
#include "replica/sessions/session_end_pace.h"
#include "replica/storage.h"
#include "replica/turn_budget.h"
#include "session/leases.h"

namespace pando::replica {

class Leadership {
 public:
  // The id of the ReadIndex round that must precede the expiry of sessions. It cannot collide with
  // the rounds of the class Reads, which are numbered from 1.
  static constexpr raft::ReadId kExpiryRead{~uint64_t{0}};

  Leadership(Context& ctx, Storage& storage, PeerDirectory& peers,
             MembershipChanges::ReplyToSelf reply_to_self);

  // Makes the first proposals of the term.
  void Begin();
  // Gives every session of the state a whole new lease.
  void StartLeases();
  void Tick();
  base::Instant NextDeadline() const;

  // Proposes the forwarded commands and this server's own, unless they wait for a larger batch.
  // Each of the two kinds has its own budget, so that neither starves the other.
  void ProposePending(Pending* pending);
  void BeginTurn() { forwarded_budget_.Renew(); }
  bool WaitsForNextTurn() const { return forwarded_budget_.spent() && !forwarded_.empty(); }
  void On(const io::PeerHello& from, io::Forward forward);
  // Called when Raft has granted the round kExpiryRead.
  void OnExpiryRead() { expiry_confirmed_ = std::exchange(expiry_round_, false); }

  // Returns true if this leader may tell a client that its session is renewed. That needs a recent
  // confirmation by a majority (lease_grace.h), because a leader that was suspended sees requests
  // before it notices that it was replaced.
  bool MayPromiseLeases() const;
  session::Leases& leases() { return leases_; }
  MembershipChanges& membership_changes() { return membership_changes_; }

 private:
  struct Forwarded {
    model::Source source;
    io::Forward forward;
    size_t bytes = 0;
  };

  // Returns false if Raft has no room for all of the commands yet. The leader must then keep them,
  // because the follower would send them again only after several seconds.
  bool ProposeForwarded(const model::Source& from, const io::Forward& forward);
  bool ProposeOwn(model::CommandBody body);
  bool Propose(model::Command* command);
  bool RaiseVersion();
  void FollowWallClock();
  void ChangeLeaseGrace();
  void ExpireSessions();
  void ExpireLargeSessions();
  uint64_t CostOfEnding(model::SessionId session) const;
  void LogExpiry(model::SessionId id) const;
  void ProposeExpiry(model::ExpireSessions expire);
  void ReapNodes();

  Context& ctx_;
  Storage& storage_;
  PeerDirectory& peers_;
  MembershipChanges membership_changes_;
  LeaseGrace lease_grace_;
  session::Leases leases_;
  // The leases were started with the sessions and the grace that all earlier terms have left.
  bool leases_cover_earlier_terms_ = false;
  bool expiry_round_ = false;      // kExpiryRead is in flight
  bool expiry_confirmed_ = false;  // kExpiryRead was granted
  // The large sessions whose leases have run out for good, and that wait for `expiry_pace_`.
  std::deque<model::SessionId> expiring_;
  SessionEndPace expiry_pace_;
  // For each server that forwards commands: its newest start, and the number of the next command
  // that is accepted from that start.
  absl::btree_map<model::StorageId, std::pair<model::StartCount, model::SourceNumber>>
      next_numbers_;
  GroupCommit group_commit_;
  SlowLeader slow_leader_;
  // The forwarded commands that are not proposed yet. Each follower limits its own to
  // kForwardWindowBytesMax.
  std::deque<Forwarded> forwarded_;
  size_t forwarded_commands_ = 0;
  size_t forwarded_bytes_ = 0;
  SendBudget forwarded_budget_;
  // The highest machine version that this leader has proposed; 0 if it has proposed none.
  uint32_t proposed_version_ = 0;
  base::Instant next_reap_;
  ContainerHorizon container_horizon_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_LEADERSHIP_H_
