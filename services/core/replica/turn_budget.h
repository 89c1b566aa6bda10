// TurnBudget limits how long the core goes on with one kind of work, so that it ends its turn in
// time to handle heartbeats. The budget is measured by the clock, so it holds on a machine of any
// speed. To keep that cheap, the clock is read only after each kCostBetweenReadings of work, and so
// never in a small turn. The time slice begins with the first reading.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_TURN_BUDGET_H_
#define PANDO_REPLICA_TURN_BUDGET_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include "base/time.h"

namespace pando::replica {

class TurnBudget {
 public:
  // The work between two readings of the clock, in the units of Machine::CostOf.
  static constexpr uint64_t kCostBetweenReadings = 32;

  // Without a `clock`, the budget is never spent.
  TurnBudget(std::function<base::Instant()> clock, base::Duration slice)
      : clock_(std::move(clock)), slice_(slice) {}

  void Renew() {
    unmeasured_ = 0;
    until_ = base::kNever;
    spent_ = false;
  }
  // Accounts for work of this cost that was just done.
  void Spend(uint64_t cost) {
    unmeasured_ += cost;
    if (unmeasured_ < kCostBetweenReadings || !clock_) return;
    unmeasured_ = 0;
    const base::Instant now = clock_();
    if (until_ == base::kNever) until_ = now + slice_;
    spent_ = now >= until_;
  }
  bool spent() const { return spent_; }

 private:
  const std::function<base::Instant()> clock_;
  const base::Duration slice_;
  uint64_t unmeasured_ = 0;
  base::Instant until_ = base::kNever;
  bool spent_ = false;
};

// SendBudget limits the commands that one turn takes from a queue to propose or forward them. It
// counts bytes and not time, because most of the work comes later, when the turn's messages are
// sent. Pending and Leadership each own one; core thread only.
class SendBudget {
 public:
  static constexpr size_t kBytesMax = size_t{128} << 10;

  void Renew() { bytes_ = 0; }
  void Spend(size_t bytes) { bytes_ += bytes; }
  bool spent() const { return bytes_ >= kBytesMax; }

 private:
  size_t bytes_ = 0;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_TURN_BUDGET_H_
