// RateLimiter: when each namespace may have its next request. The tree outside is one more tenant.
//
// Rates. A namespace has a token bucket for its writes and one for their bytes, each with a
// second's worth. A server takes from them what it admits, and what it applies for other servers.
// So all servers together keep to the rate, without a message about it. A bucket may go into debt:
// a write passes however large it is, and the next one waits the longer.
//
// Fairness needs no limits. It restricts a tenant only for the sake of another that is active, to
// this cost (admission/demand.h) a second:
//
//     allowance
//         │╲
//         │ ╲ kDelayedMax / the other's requests      ╱ twice the other's cost
//         │  ╲                                      ╱
//         │   ╲________kAllowanceMin______________╱
//         └───────────────────────────────────────────── the other's requests a second
//
// On the left, the other has few requests that a flood could delay, and the server's capacity is
// used. On the right, two tenants that both want more raise each other until the server is busy. A
// namespace that is held by its own rate restricts no other. Each server decides by the requests of
// its own clients and by the writes of all. Besides, a tenant has at most kPendingBytesMax of
// numbered commands, so that it cannot use up the room for those.
//
// Pure; owned by the replica.
#ifndef PANDO_ADMISSION_RATE_LIMITER_H_
#define PANDO_ADMISSION_RATE_LIMITER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

#include "admission/demand.h"
#include "base/time.h"
#include "model/ids.h"
#include "model/inspection.h"
#include "model/limits.h"
#include "model/namespace.h"

namespace pando::admission {

class RateLimiter {
 public:
  static constexpr base::Duration kRateBurst = std::chrono::seconds(1);
  // Activity is measured in windows of this length. The larger of the last two counts.
  static constexpr base::Duration kWindow = std::chrono::milliseconds(100);
  static constexpr int64_t kAllowanceMin = 4'000;
  static constexpr int64_t kDelayedMax = 2'000'000;
  static constexpr base::Duration kAllowanceBurst = std::chrono::milliseconds(50);
  static constexpr base::Duration kAllowanceDebtMax = std::chrono::seconds(1);
  static constexpr size_t kPendingBytesMax = 4 * model::kMiB;

  // Without `fair`, only the rates apply.
  explicit RateLimiter(bool fair) : fair_(fair) { tenants_[{}]; }

  // A rate that has changed starts with a full bucket.
  void SetNamespaces(const model::Namespaces& namespaces);
  uint64_t rates_version() const { return rates_version_; }
  // Must be called before the others, whenever time has passed.
  void Advance(base::Instant now) {
    now_ = now;
    if (now >= window_end_) EndWindow();
  }

  // From when the rates allow the request, and from when its tenant's allowance does. kNever: after
  // ForgetApplied.
  base::Instant RatesDue(const Demand& demand) const;
  base::Instant AllowanceDue(const Demand& demand) const;

  // A request of this server's client goes ahead.
  void Take(const Demand& demand);
  // The same for one that waits for nothing else. Returns when it may go ahead.
  base::Instant Reserve(const Demand& demand);
  // It has cost this much more.
  void AddCost(model::NamespaceId tenant, int64_t cost);
  // A command of another server was applied; the ensemble has so many `members`.
  void OnOthersWrite(const Demand& demand, size_t members);
  void OnNumbered(model::NamespaceId tenant, model::SourceNumber number, size_t bytes);
  void ForgetApplied(model::SourceNumber first_pending);

  void CountThrottled(model::NamespaceId tenant) { ++Of(tenant).throttled; }
  void CountRefused(const model::Namespace* space) {
    if (space != nullptr) ++Of(space->id).refused;
  }
  void FillIn(model::NamespaceId space, model::NamespaceGauges* gauges) const;

 private:
  // A token bucket, kept as the time at which all that was taken is earned.
  struct Bucket {
    int64_t per_second = 0;  // 0: no limit
    base::Instant paid_at = kLongAgo;

    void SetRate(int64_t rate);
    base::Duration TimeFor(int64_t amount) const;
    // Adds no debt beyond `debt_until`.
    void Take(int64_t amount, base::Instant full_since, base::Instant debt_until = base::kNever);
  };
  struct Activity {
    int64_t requests = 0;
    int64_t cost = 0;
  };
  struct Tenant {
    Bucket writes;
    Bucket bytes;
    Bucket allowance;
    Activity current;  // of this window
    Activity last;
    size_t pending_bytes = 0;
    // As in NamespaceGauges.
    uint64_t read_count = 0;
    uint64_t write_count = 0;
    uint64_t write_bytes = 0;
    uint64_t throttled = 0;
    uint64_t refused = 0;
  };
  struct Numbered {
    model::SourceNumber number;
    model::NamespaceId tenant;
    size_t bytes = 0;
  };

  static constexpr base::Instant kLongAgo{base::Duration::min()};

  // A namespace that was removed counts as the tree outside.
  Tenant& Of(model::NamespaceId id);
  const Tenant& Of(model::NamespaceId id) const;
  void EndWindow();
  // Returns the allowance that `tenant` leaves to the others; 0: any.
  int64_t AllowanceLeftBy(const Tenant& tenant, base::Duration window) const;

  const bool fair_;
  uint64_t rates_version_ = 0;  // counts the calls of SetNamespaces
  base::Instant now_;
  base::Instant window_end_;
  std::map<model::NamespaceId, Tenant> tenants_;  // the first is that of the tree outside
  std::deque<Numbered> numbered_;
};

}  // namespace pando::admission

#endif  // PANDO_ADMISSION_RATE_LIMITER_H_
