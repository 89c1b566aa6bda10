// PeerDirectory decides which servers this one connects to, which servers may connect to it, and
// what it does when another server refuses it. A "caller" is a server that has opened a channel to
// this one.
//
// Invariant: a channel gets into `channels_` only after CheckHello has accepted its Hello. The
// replica ignores the messages of all other channels.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_PEER_DIRECTORY_H_
#define PANDO_REPLICA_PEER_DIRECTORY_H_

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
#include "model/ids.h"
#include "model/membership.h"
#include "replica/channels.h"
#include "replica/context.h"
#include "replica/member_health.h"
#include "replica/peer_positions.h"
#include "replica/probation.h"
#include "replica/reports.h"
#include "replica/retired.h"
#include "replica/vouching.h"

namespace pando::replica {

class PeerDirectory {
 public:
  // `positions` and `lost_cluster` are as in Recovered.
  PeerDirectory(Context& ctx, std::vector<io::PeerPosition> positions,
                model::ClusterId lost_cluster = {});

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
  // After such a change, gives the adapter the new Hello and the servers to connect to.
  void UpdatePeers();
  void OnAnswered(const io::PeerReady& answer) { vouching_.OnAnswered(answer); }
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
  void ReviewSoon() { next_review_ = ctx_.now; }
  // The connected servers that ask to become members.
  std::vector<model::Member> Joiners() const;
  // Returns true if the server was removed, and so must not be added just because it asks.
  bool WasRemoved(const model::Member& server) const {
    return retired_.Has(server.storage) && !IsInvited(server.id);
  }
  // For a leader: if a server with this id connects within the next few seconds, it counts as
  // asking to join.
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
  Reports& reports() { return reports_; }
  MemberHealth& health() { return health_; }
  base::Instant next_deadline() const { return std::min(next_review_, reports_.next_deadline()); }
  void FillIn(Gauges* gauges) const;

 private:
  struct Rejection {
    io::Refusal refusal = io::Refusal::kWrongCluster;
    std::string detail;
  };

  // Returns the address at which to call `member`, which may have moved.
  const std::string& AddressOf(const model::Member& member) const;
  std::optional<Rejection> CheckHello(const io::PeerHello& hello);
  // Returns true if a state with this server's cluster id and with `origin` (origin.h) belongs to
  // another ensemble. `shares_member` is true if one data directory is a member of both.
  bool IsFoundedAgain(uint64_t origin, bool shares_member) const;
  // Returns nullopt unless the caller belongs to an ensemble that is not this server's, or not
  // known to be.
  std::optional<Rejection> CheckCluster(const io::PeerHello& hello) const;
  // Called with the ensemble of such a caller. Servers call their members, so that ensemble most
  // likely has one with this server's id and address.
  void OnClaim(model::ClusterId cluster);
  bool IsInvited(model::ServerId id) const;
  // Returns true if the caller asks to become a member, or was invited and can become one.
  bool AsksToJoin(const io::PeerHello& hello) const;
  // Returns false if the caller's log is known to be from another history than this server's.
  bool MayHaveOurLog(const io::PeerHello& hello) const;
  // Returns why the caller cannot replace the member with its id; empty if it may.
  std::string CheckReplacement(const io::PeerHello& hello) const;
  io::Refusal RefusalOfOldCopy(const io::PeerHello& hello) const;
  void OpenChannel(io::PeerOpened opened);
  void WarnOfListing();

  Context& ctx_;
  Channels channels_;
  PeerPositions peer_positions_;
  Probation probation_{&channels_, &peer_positions_};
  MemberHealth health_{ctx_, channels_};
  Reports reports_{ctx_, channels_, peer_positions_, health_};
  Retired retired_;
  Vouching vouching_;
  uint64_t origin_;  // of the state (origin.h), which may be on the worker
  bool publishes_like_others_ = false;
  bool call_again_ = false;  // the next UpdatePeers replaces all outgoing channels
  absl::btree_map<model::ServerId, base::Instant> invited_until_;
  std::pair<io::PeerHello, std::vector<io::PeerAddress>> last_set_peers_;
  bool update_peers_ = true;
  base::Instant next_review_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_PEER_DIRECTORY_H_
