// ZooKeeperMetrics: values under the names of ZooKeeper's own Prometheus provider, so that existing
// dashboards and alerts go on working. Thread-safe.
#ifndef PANDO_ADMIN_ZOOKEEPER_METRICS_H_
#define PANDO_ADMIN_ZOOKEEPER_METRICS_H_

#include <prometheus/metric_family.h>

#include <functional>
#include <string>
#include <vector>

#include "admin/durations.h"
#include "base/mutex.h"

namespace pando::admin {

struct ZooKeeperValues {
  struct Number {
    std::string name;
    double value = 0;
    bool is_counter = false;
  };
  struct Summary {
    std::string name;
    Durations durations;
  };
  std::vector<Number> numbers;
  std::vector<Summary> summaries;
};

class ZooKeeperMetrics {
 public:
  using Source = std::function<ZooKeeperValues()>;

  // Sets the function called at every scrape. Once a call with null returns, the previous one is
  // not called any more.
  void SetSource(Source source) PANDO_EXCLUDES(mutex_);
  void Collect(std::vector<prometheus::MetricFamily>* families) const PANDO_EXCLUDES(mutex_);

 private:
  mutable base::Mutex mutex_;  // held while source_ is called
  Source source_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::admin

#endif  // PANDO_ADMIN_ZOOKEEPER_METRICS_H_
