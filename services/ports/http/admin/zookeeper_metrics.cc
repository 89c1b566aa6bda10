#include "admin/zookeeper_metrics.h"

#include <chrono>
#include <utility>

#include "admin/samples.h"

namespace pando::admin {

void ZooKeeperMetrics::SetSource(Source source) {
  base::MutexLock lock(&mutex_);
  source_ = std::move(source);
}

void ZooKeeperMetrics::Collect(std::vector<prometheus::MetricFamily>* families) const {
  using prometheus::MetricType;
  ZooKeeperValues values;
  {
    base::MutexLock lock(&mutex_);
    if (source_) values = source_();
  }
  for (const ZooKeeperValues::Number& number : values.numbers) {
    const MetricType type = number.is_counter ? MetricType::Counter : MetricType::Gauge;
    families->push_back({number.name, "As in ZooKeeper", type, {Sample(type, number.value)}});
  }
  for (const auto& [name, durations] : values.summaries) {
    prometheus::ClientMetric metric;
    metric.summary.sample_count = durations.count;
    metric.summary.sample_sum = std::chrono::duration<double, std::milli>(durations.sum).count();
    families->push_back({name, "As in ZooKeeper, in milliseconds", MetricType::Summary, {metric}});
  }
}

}  // namespace pando::admin
