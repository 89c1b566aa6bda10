// Histogram: a distribution of durations. Lock-free, because the core's thread calls Observe;
// prometheus::Histogram locks a mutex in Observe that a scrape holds as well.
//
// Thread-safe. Counters are relaxed, so that a scrape during an Observe may include it in the count
// but not yet in the sum.
#ifndef PANDO_ADMIN_HISTOGRAM_H_
#define PANDO_ADMIN_HISTOGRAM_H_

#include <prometheus/client_metric.h>

#include <array>
#include <atomic>
#include <cstdint>

#include "admin/durations.h"
#include "base/time.h"

namespace pando::admin {

class Histogram {
 public:
  // Inclusive upper bounds, from an operation in memory to the longest wait.
  static constexpr std::array<base::Duration, 21> kBounds = {
      std::chrono::microseconds(5),   std::chrono::microseconds(10),
      std::chrono::microseconds(20),  std::chrono::microseconds(50),
      std::chrono::microseconds(100), std::chrono::microseconds(200),
      std::chrono::microseconds(500), std::chrono::milliseconds(1),
      std::chrono::milliseconds(2),   std::chrono::milliseconds(5),
      std::chrono::milliseconds(10),  std::chrono::milliseconds(20),
      std::chrono::milliseconds(50),  std::chrono::milliseconds(100),
      std::chrono::milliseconds(200), std::chrono::milliseconds(500),
      std::chrono::seconds(1),        std::chrono::seconds(2),
      std::chrono::seconds(5),        std::chrono::seconds(10),
      std::chrono::seconds(60)};

  void Observe(base::Duration duration);
  // Returns Prometheus' format, with durations in seconds and cumulative buckets.
  prometheus::ClientMetric Collect() const;
  Durations Summarize() const;

 private:
  // The last is for durations above all bounds.
  std::array<std::atomic<uint64_t>, kBounds.size() + 1> counts_{};
  std::atomic<int64_t> sum_ns_{0};
  // Of two threads that pass an extreme at the same moment, the later one counts.
  std::atomic<int64_t> min_ns_{INT64_MAX};
  std::atomic<int64_t> max_ns_{0};
};

}  // namespace pando::admin

#endif  // PANDO_ADMIN_HISTOGRAM_H_
