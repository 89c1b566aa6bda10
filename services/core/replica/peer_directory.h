// PeerDirectory: the other servers: which ones this one connects to, which ones may connect to it,
// and what it does when it is refused.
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

namespace pando::replica {

class PeerDirectory {
 public:
  PeerDirectory(Context& ctx, std::vector<io::PeerPosition> positions);

  // --- Outgoing channels ----------------------------------------------------------------------

  // The members, or what this server says in its Hello, may have changed.
  void Invalidate() { update_peers_ = true; }
  // Passes such a change to the adapter.
  void UpdatePeers();
  void OnRefused(const io::PeerRefused& refused);

  // --- Incoming channels ----------------------------------------------------------------------

  void OnOpened(io::PeerOpened opened);
  // Must be called before the messages are handled.
  void OnMessages(const io::PeerMessages& messages);
  void OnClosed(const io::PeerClosed& closed);
  void EndProbations();
  // For a leader: tells Raft which start of each member is connected.
  void IntroducePeers();
  // For a leader: refuses the connected servers that it would not let in now.
  void RecheckChannels();

  // --- The membership -------------------------------------------------------------------------

  void OnMembershipProposed(const model::Membership& membership);
  void OnMembershipApplied();
  void OnInstalled();
  // Returns true when it is time to compare what the connected servers say with the membership.
  bool TakeReview();
  void ReviewSoon() { next_review_ = ctx_.now; }
  // The connected servers that ask to become members.
  std::vector<model::Member> Joiners() const;
  // Returns true if the server was removed, and so must not be added just because it asks.
  bool WasRemoved(const model::Member& server) const {
    return retired_.Has(server.storage) && !IsInvited(server.id);
  }
  // For a leader: a server with this id that calls within the next seconds counts as asking to
  // join.
  void Invite(model::ServerId id);
  // For a leader: a server that is no member has answered a heartbeat.
  void OnStrangerAnswered(model::ServerId id);
  // For a leader: returns the connected server that is `member`, or is to fill its empty place.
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
  bool IsInvited(model::ServerId id) const;
  bool AsksToJoin(const io::PeerHello& hello) const;
  bool MayHaveOurLog(const io::PeerHello& hello) const;
  // Returns why the caller cannot replace the member with its id; empty if it may.
  std::string_view CheckReplacement(const io::PeerHello& hello) const;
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
  absl::btree_map<model::ServerId, base::Instant> invited_until_;
  std::pair<io::PeerHello, std::vector<io::PeerAddress>> last_set_peers_;
  bool update_peers_ = true;
  base::Instant next_review_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_PEER_DIRECTORY_H_
