// WaitQueue holds the requests that cannot be taken in yet, because the core's turn has no time
// left or because their tenant is over its rate or allowance (rate_limiter.h).
//
// They wait before anything else is done with them, so they have no number and take no room that
// others need. The requests of a lane leave in their order. Those that could leave next, the first
// of each lane and the unary ones, take turns in a queue of their namespace; the queues take turns
// too. Reads have a queue of their own, so that they do not wait for the rate of others' writes.
// Requests to which no limit applies go first.
//
//     lane 1:  w w r w ─┐
//     lane 2:      w w ─┼─► writes of /a ─┐
//     unary:         w ─┘                 ├─► TakeReady
//     lane 3:    w r r ───► reads of /a ──┘
//
// Pure; owned by Requests.
#ifndef PANDO_ADMISSION_WAIT_QUEUE_H_
#define PANDO_ADMISSION_WAIT_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "admission/demand.h"
#include "admission/rate_limiter.h"
#include "admission/responder.h"
#include "base/time.h"
#include "io/client.h"
#include "model/ids.h"
#include "model/limits.h"

namespace pando::admission {

struct Waiter {
  io::Request request;
  Responder responder;
  Arrival arrival;
  std::optional<Demand> demand;  // This is absent if no limit of a tenant applies to the request.
  size_t bytes = 0;
};

// The waiters that only need time of the core. The Inbox goes on counting them against its limits.
struct Backlog {
  size_t requests = 0;
  size_t bytes = 0;
  friend bool operator==(const Backlog&, const Backlog&) = default;
};

class WaitQueue {
 public:
  // The memory of the waiting requests of one tenant, and what it may have while all together have
  // more than kBytesMax.
  static constexpr size_t kTenantBytesMax = 64 * model::kMiB;
  static constexpr size_t kTenantBytesMin = 256 * model::kKiB;
  static constexpr size_t kBytesMax = 128 * model::kMiB;

  explicit WaitQueue(RateLimiter& limiter) : limiter_(limiter) {}

  bool empty() const { return waiters_.empty(); }
  Backlog backlog() const { return backlog_; }
  bool Holds(model::LaneId lane) const;
  // Returns true if a request that has just arrived must wait for its namespace.
  bool MustWait(const Demand& demand, base::Instant now) const;
  // Returns false if the request is over the limits of memory, and should be refused.
  bool HasRoomFor(const Waiter& waiter) const;
  void Add(Waiter waiter);

  // Returns a request that may go ahead at `now`, and takes its demand from the limiter.
  std::optional<Waiter> TakeReady(base::Instant now);
  // These leave the limiter as it is. TakeAny keeps the order of lanes.
  std::optional<Waiter> TakeAny();
  std::optional<Waiter> TakeExpired(base::Instant now);
  // Returns the waiters of a lane that are not part of the backlog.
  std::vector<Waiter> TakeLane(model::LaneId lane);

  // Lets requests go earlier if the namespaces have changed, and their rates with them.
  void FollowRates();
  bool follows_rates() const { return rates_version_ == limiter_.rates_version(); }
  // When TakeReady will have a request, and when TakeExpired will.
  base::Instant next_ready() const;
  base::Instant next_deadline() const {
    return deadlines_.empty() ? base::kNever : deadlines_.begin()->first;
  }

 private:
  using Key = uint64_t;  // in the order of arrival
  enum class Kind : uint8_t { kFree, kRead, kWrite };
  using QueueId = std::pair<model::NamespaceId, Kind>;
  struct Entry {
    Waiter waiter;
    std::optional<model::NamespaceId> account;  // This is the result of AccountOf.
    uint64_t turn = 0;                          // in its queue; 0: it is not the first of its lane
  };
  struct Queue {
    absl::btree_map<uint64_t, Key> turns;  // not empty
    // When the rates allow the first. What other servers write later does not postpone it, or a
    // server whose buckets fill a moment after theirs would never write.
    base::Instant rates_due = base::kNever;
  };

  static QueueId QueueOf(const std::optional<Demand>& demand);
  // Returns the first waiting request of the lane.
  std::optional<Key> FirstOf(model::LaneId lane) const;
  // Returns the tenant whose memory the waiter takes, or nothing if it is part of the backlog.
  std::optional<model::NamespaceId> AccountOf(const Waiter& waiter) const;
  const std::optional<Demand>& FirstDemand(const Queue& queue) const;
  base::Instant Due(const Queue& queue) const;
  void Schedule(Queue& queue);
  void Enqueue(Key key);
  Waiter Remove(Key key);

  RateLimiter& limiter_;
  std::map<Key, Entry> waiters_;
  absl::btree_set<std::pair<model::LaneId, Key>> lanes_;
  absl::btree_map<QueueId, Queue> queues_;
  absl::btree_set<std::pair<base::Instant, Key>> deadlines_;
  absl::btree_map<model::NamespaceId, size_t> bytes_of_;
  size_t bytes_ = 0;
  Backlog backlog_;
  Key last_key_ = 0;
  uint64_t last_turn_ = 0;
  uint64_t rates_version_ = 0;
  QueueId last_served_;
};

}  // namespace pando::admission

#endif  // PANDO_ADMISSION_WAIT_QUEUE_H_
