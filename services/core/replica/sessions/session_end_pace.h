// SessionEndPace keeps the ends of large sessions apart in the log.
//
// A write waits for all commands before it, and the end of a session deletes up to 100,000 nodes in
// one command. Ten of these in a row would stop all clients for ten times as long, and then again
// until the store has caught up. So the ends that are proposed and not stored yet have a budget,
// and further ones wait before they enter the log. Other writes pass them meanwhile.
//
// After a full budget there is a pause, twice as long as its ends took to be stored. LevelDB
// compacts the deletions meanwhile, which would otherwise take the processors from the next end.
//
// A server paces the commands of its own clients, and a leader the expiries.
//
// Invariant: `cost_` is at least the cost of the counted ends that are not stored yet, unless the
// last one is older than kWaitMax.
//
// Core thread only.
#ifndef PANDO_REPLICA_SESSIONS_SESSION_END_PACE_H_
#define PANDO_REPLICA_SESSIONS_SESSION_END_PACE_H_

#include <chrono>
#include <cstdint>
#include <optional>

#include "base/time.h"
#include "model/ids.h"

namespace pando::replica {

class SessionEndPace {
 public:
  // The budget, in the unit of Machine::CostWithoutQuotas. The last end may exceed it.
  static constexpr uint64_t kCostMax = 50'000;
  // Sessions must end even if the disk is full or hangs.
  static constexpr base::Duration kWaitMax = std::chrono::seconds(5);

  // Returns true if another end may be proposed.
  bool HasRoom() const { return cost_ < kCostMax; }
  // Counts an end, whose revision is not known yet.
  void Add(uint64_t cost, base::Instant now) {
    added_ = now;
    cost_ += cost;
    through_.reset();
    pause_until_.reset();
  }
  // Returns true if there is an end that waits for SetRevision.
  bool lacks_revision() const { return cost_ > 0 && !through_; }
  // None of the counted ends has a revision above this one.
  void SetRevision(model::Revision revision) { through_ = revision; }
  void Update(model::Revision stored, base::Instant now) {
    if (!through_) return;
    if (!pause_until_ && *through_ <= stored) {
      pause_until_ = HasRoom() ? now : now + 2 * (now - added_);
    }
    if ((pause_until_ && now >= *pause_until_) || now >= added_ + kWaitMax) *this = {};
  }

 private:
  uint64_t cost_ = 0;
  base::Instant added_;
  std::optional<model::Revision> through_;
  std::optional<base::Instant> pause_until_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_SESSIONS_SESSION_END_PACE_H_
