#include "admin/histogram.h"

#include <algorithm>
#include <limits>

namespace pando::admin {
namespace {

double Seconds(base::Duration duration) { return std::chrono::duration<double>(duration).count(); }

}  // namespace

void Histogram::Observe(base::Duration duration) {
  const auto bound = std::lower_bound(kBounds.begin(), kBounds.end(), duration);
  counts_[static_cast<size_t>(bound - kBounds.begin())].fetch_add(1, std::memory_order_relaxed);
  const int64_t ns = duration.count();
  sum_ns_.fetch_add(ns, std::memory_order_relaxed);
  if (ns < min_ns_.load(std::memory_order_relaxed)) min_ns_.store(ns, std::memory_order_relaxed);
  if (ns > max_ns_.load(std::memory_order_relaxed)) max_ns_.store(ns, std::memory_order_relaxed);
}

Durations Histogram::Summarize() const {
  Durations all{.max = base::Duration(max_ns_.load(std::memory_order_relaxed)),
                .sum = base::Duration(sum_ns_.load(std::memory_order_relaxed))};
  all.min = std::min(all.max, base::Duration(min_ns_.load(std::memory_order_relaxed)));
  for (const auto& count : counts_) all.count += count.load(std::memory_order_relaxed);
  return all;
}

prometheus::ClientMetric Histogram::Collect() const {
  prometheus::ClientMetric metric;
  uint64_t count = 0;
  for (size_t i = 0; i < counts_.size(); ++i) {
    count += counts_[i].load(std::memory_order_relaxed);
    const double bound =
        i < kBounds.size() ? Seconds(kBounds[i]) : std::numeric_limits<double>::infinity();
    metric.histogram.bucket.push_back({count, bound});
  }
  metric.histogram.sample_count = count;
  metric.histogram.sample_sum = Seconds(base::Duration(sum_ns_.load(std::memory_order_relaxed)));
  return metric;
}

}  // namespace pando::admin
