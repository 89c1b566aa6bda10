// Reports sends and receives the io::Report in which each member tells the others about itself,
// several times a second. From these it derives the round-trip times and the status of the
// ensemble.
//
// Invariant: `reports_` has only reports whose senders were members when the reports arrived.
//
// Owned by PeerDirectory; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_REPORTS_H_
#define PANDO_REPLICA_MEMBERS_REPORTS_H_

#include "absl/container/btree_map.h"
#include "base/time.h"
#include "io/peers.h"
#include "model/ids.h"
#include "model/reply.h"
#include "replica/context.h"
#include "replica/members/channels.h"
#include "replica/members/member_health.h"
#include "replica/members/peer_positions.h"
#include "replica/sequence_warnings.h"

namespace pando::replica {

class Reports {
 public:
  Reports(Context& ctx, const Channels& channels, PeerPositions& positions,
          const MemberHealth& health)
      : ctx_(ctx), channels_(channels), peer_positions_(positions), health_(health) {}

  void SendIfDue();
  void SendSoon() { next_report_ = ctx_.now(); }
  void On(const io::PeerHello& from, io::Report report);
  // Forgets the send time of the peer's last report, so that it is not echoed to measure a round
  // trip. The peer may have restarted, with another monotonic clock.
  void OnReconnected(model::ServerId peer);

  // Notes the members that have been replaced by a server without their data.
  void OnMembershipApplied();
  uint64_t rejoins() const { return rejoins_; }

  model::Reply Status() const;
  base::Instant next_deadline() const { return next_report_; }

 private:
  // See ServerState.known_servers in cluster.proto.
  model::Membership KnownServers() const;

  struct ReceivedReport {
    io::Report report;
    base::Instant at;
    base::Duration round_trip{0};  // zero: not measured yet
  };

  model::EnsembleStatus::Server OwnState() const;
  void ReportPeers() const;
  void UpdateRoundTrip(ReceivedReport* peer, base::Duration measured);

  Context& ctx_;
  const Channels& channels_;
  PeerPositions& peer_positions_;
  const MemberHealth& health_;
  absl::btree_map<model::ServerId, ReceivedReport> reports_;
  SequenceWarnings sequences_{ctx_};
  base::Instant next_report_;
  model::Membership applied_members_ = ctx_.state.machine().membership();
  absl::btree_map<model::ServerId, base::Instant> rejoined_at_;
  uint64_t rejoins_ = 0;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_REPORTS_H_
