// MemberHealth is the only place that decides which members the ensemble can rely on
// (model/health.h). A member is healthy if it acknowledges entries in time; an open connection
// proves nothing. Only the leader sees acknowledgements, so the leader judges all members and sends
// its verdicts to them.
//
//   catching up ── reaches the end of the leader's log within a second ──► healthy
//        ▲                                                                    │
//        └──────── unreachable, lagging, slow disk, disk full ◄───────────────┘
//
// Invariant: every change of Raft's role or leader discards all observations and verdicts.
//
// Owned by PeerDirectory; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_MEMBER_HEALTH_H_
#define PANDO_REPLICA_MEMBERS_MEMBER_HEALTH_H_

#include <cstdint>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/time.h"
#include "io/peers.h"
#include "model/health.h"
#include "model/ids.h"
#include "model/membership.h"
#include "replica/context.h"
#include "replica/lag.h"
#include "replica/members/channels.h"

namespace pando::replica {

class MemberHealth {
 public:
  MemberHealth(Context& ctx, const Channels& channels) : ctx_(ctx), channels_(channels) {}

  // Called in every turn. Returns true if this server leads and a verdict has changed.
  bool Update() { return ctx_.now() >= next_update_ && UpdateNow(); }
  // Discards the verdicts, which are those of the previous leader.
  void OnRoleChange();
  void On(const io::PeerHello& from, io::HealthReport report);
  // Returns the report that this server sends to the other members. Only a leader's has verdicts.
  io::HealthReport Report() const;

  model::Health Of(const model::Member& member) const;
  // Returns the leader's verdict on this server, if this server does not lead and a majority of the
  // voters is healthy. Otherwise it returns kHealthy: without a healthy majority, this server's
  // clients would find no better server.
  model::Health left_behind() const { return left_behind_; }
  void FillIn(Gauges* gauges) const;

 private:
  // What a leader knows of a member.
  struct Observed {
    model::StorageId storage;
    Lag lag;
    bool caught_up = false;
    // These two are from the member's last HealthReport, which arrived at `reported`.
    uint64_t disk_wait_ms = 0;
    bool behind = false;
    base::Instant reported;
  };

  bool UpdateNow();
  void WatchOwnDisk();
  bool JudgeAll();
  model::Health Judge(const model::Member& member, Observed* observed) const;
  void SetVerdicts(std::vector<io::HealthReport::Verdict> verdicts);
  model::Health VerdictOn(model::ServerId id) const;

  Context& ctx_;
  const Channels& channels_;
  base::Instant next_update_;
  // Measures how long this server's writes to its log wait for the disk.
  Lag own_disk_;
  uint64_t disk_wait_ms_ = 0;
  absl::btree_map<model::ServerId, Observed> observed_;  // empty unless this server leads
  std::vector<io::HealthReport::Verdict> verdicts_;
  // SetVerdicts computes the remaining fields from `verdicts_`.
  uint64_t voters_healthy_ = 0;
  uint64_t learners_healthy_ = 0;
  model::Health own_ = model::Health::kUnknown;
  model::Health left_behind_ = model::Health::kHealthy;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_MEMBER_HEALTH_H_
