// PeerDirectory decides which servers this one connects to, which servers may connect to it, and
// what it does when another server refuses it. A "caller" is a server that has opened a channel to
// this one.
//
// Invariant: a channel gets into `channels_` only after lifecycle::JudgeHello has accepted it. The
// replica ignores the messages of all other channels.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_PEER_DIRECTORY_H_
#define PANDO_REPLICA_MEMBERS_PEER_DIRECTORY_H_

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/time.h"
#include "io/event.h"
#include "io/peer_position.h"
#include "io/peers.h"
#include "lifecycle/hello.h"
#include "model/ids.h"
#include "model/membership.h"
#include "replica/context.h"
#include "replica/members/channels.h"
#include "replica/members/member_health.h"
#include "replica/members/peer_positions.h"
#include "replica/members/probation.h"
#include "replica/members/reports.h"
#include "replica/members/retired.h"
#include "replica/members/rivals.h"

namespace pando::replica {

class PeerDirectory {
 public:
  // `positions` is as in Recovered.
  PeerDirectory(Context& ctx, std::vector<io::PeerPosition> positions);

  // --- Outgoing channels ----------------------------------------------------------------------

  // Notes that the members, or the contents of this server's Hello, may have changed.
  void Invalidate() { update_peers_ = true; }
  // Returns this server's entry in the membership, as its Hello has it.
  model::Member Self() const;
  // Begins to announce Options::zookeeper_address_if_others_publish, if one of `members` publishes
  // its address. Curator uses only the published servers, so a partial list would take the others
  // from its clients. REQUIRES: `members` is not older than this server's data directory.
  void PublishLike(const model::Membership& members);
  // Called when the state has got the ensemble's first command, by itself or in a snapshot.
  void OnFounded();
  // Called once a second. Keeps the summary of the ensemble in the Hello up to date.
  void ReviewLineage();
  // After such a change, gives the adapter the new Hello and the servers to connect to.
  void UpdatePeers();
  void OnAnswered(const io::PeerReady& answer) {
    ctx_.known_ensembles.Mutable().OnAnswered(ctx_.view(), answer);
  }
  void OnRefused(const io::PeerRefused& refused);

  // --- Incoming channels ----------------------------------------------------------------------

  void OnOpened(io::PeerOpened opened);
  // Must be called before the messages are handled.
  void OnMessages(const io::PeerMessages& messages);
  void OnClosed(const io::PeerClosed& closed);
  // Returns true if Raft may get the messages of a connected server. Otherwise it closes that
  // server's channels, so that its next Hello shows to which ensemble it belongs.
  bool CheckEnsembleOf(const io::PeerHello& caller);
  // Returns true if `snapshot` is known to be a state of this server's ensemble. While the server
  // belongs to no ensemble, the result may become true later.
  bool MayInstall(const machine::Machine& snapshot) const;
  // Calls the listed servers again if one of them has answered that it belongs to no ensemble. It
  // may belong to one by now.
  void AskForVouchers();
  void Vouch(model::ClusterId cluster) { ctx_.known_ensembles.Mutable().Vouch(cluster); }
  // Accepts or refuses each caller whose probation (probation.h) has been decided.
  void EndProbations();
  // For a leader: tells Raft which start of each member is connected.
  void IntroducePeers();
  // For a leader: refuses the connected servers that it would not let in now.
  void RecheckChannels();

  // --- The membership -------------------------------------------------------------------------

  void OnMembershipProposed(const model::Membership& membership);
  void OnMembershipApplied();
  // Called after a snapshot was installed.
  void OnInstalled();
  // Returns true if it is time to compare the Hellos of the connected servers with the membership.
  // That is so once a second, and after ReviewSoon.
  bool TakeReview();
  void ReviewSoon() { next_review_ = ctx_.now(); }
  // The connected servers that may become members (lifecycle::MayJoin).
  std::vector<model::Member> Joiners() const;
  // Returns true if the server was removed, and so must not be added just because it asks.
  bool WasRemoved(const model::Member& server) const {
    const bool is_logged = std::ranges::count(ctx_.raft.membership().retired, server.storage) != 0;
    return (is_logged || retired_.Has(server.storage)) && !IsInvited(server.id);
  }
  // For a leader: if a server with this id connects within the next few seconds, it may join.
  void Invite(model::ServerId id);
  // For a leader: notes that a server that is not a member has answered a heartbeat. This proves
  // that it runs at the address of the member with its id.
  void OnNonMemberAnswered(model::ServerId id);
  // For a leader: returns the connected server that is `member`, or null. If the member has no
  // storage id yet, that is the server that is to become this member.
  const io::PeerHello* FindServerOf(const model::Member& member) const;
  // For a leader: returns the connected server that is to replace `member`, or null. That is a
  // server with its id and other data, which has answered at its address while the member is
  // silent.
  const io::PeerHello* FindReplacement(const model::Member& member) const;

  const Channels& channels() const { return channels_; }
  Rivals& rivals() { return rivals_; }
  Reports& reports() { return reports_; }
  MemberHealth& health() { return health_; }
  base::Instant next_deadline() const { return std::min(next_review_, reports_.next_deadline()); }
  void FillIn(Gauges* gauges) const;

 private:
  // Returns the address at which to call `member`, which may have moved.
  const std::string& AddressOf(const model::Member& member) const;
  lifecycle::Caller CallerOf(const io::PeerHello& hello) const;
  // Judges the Hello and, if the caller is a member, reports its start to Raft. Returns nullopt if
  // both JudgeHello and Raft accept the caller.
  std::optional<lifecycle::Verdict> CheckHello(const io::PeerHello& hello);
  // Called when a caller was refused because it belongs to another ensemble, `cluster`. Servers
  // call the members of their ensemble, so `cluster` most likely has a member with this server's id
  // and address.
  void OnOtherEnsemble(model::ClusterId cluster);
  // Returns true if this server belongs to no ensemble yet, and has recently heard from a leader
  // whose ensemble is not `cluster`.
  bool FollowsOtherThan(model::ClusterId cluster) const;
  bool IsInvited(model::ServerId id) const;
  bool MayReplaceMember(const io::PeerHello& hello) const;
  io::Refusal RefusalOfOldCopy(const io::PeerHello& hello) const;
  // Handles a caller whose release cannot reach the floor (version_floor.h).
  void OnOldRelease(const io::PeerOpened& opened);
  void OpenChannel(io::PeerOpened opened);
  void WarnOfListing();

  Context& ctx_;
  Channels channels_;
  PeerPositions peer_positions_;
  Probation probation_{&channels_, &peer_positions_};
  MemberHealth health_{ctx_, channels_};
  Reports reports_{ctx_, channels_, peer_positions_, health_};
  Retired retired_;
  Rivals rivals_{ctx_, channels_, peer_positions_};
  const model::Term term_at_start_ = ctx_.raft.term();
  bool publishes_like_others_ = false;
  bool call_again_ = false;  // the next UpdatePeers replaces all outgoing channels
  absl::btree_map<model::ServerId, base::Instant> invited_until_;
  std::pair<io::PeerHello, std::vector<io::PeerAddress>> last_set_peers_;
  bool update_peers_ = true;
  base::Instant next_review_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_PEER_DIRECTORY_H_
