// Exposition: the metrics of one scrape, while they are gathered. Not thread-safe.
#ifndef PANDO_ADMIN_EXPOSITION_H_
#define PANDO_ADMIN_EXPOSITION_H_

#include <prometheus/metric_family.h>

#include <deque>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "model/health.h"

namespace pando::admin {

// The series of one name. Its help is shown even if it has no series.
class Family : public prometheus::MetricFamily {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  // Adds a series to a gauge or a counter. Prometheus stores numbers as doubles.
  template <class Number>
  void Add(Number value, Labels labels = {}) {
    prometheus::ClientMetric sample;
    // The serializer reads only the one that fits the type.
    sample.gauge.value = sample.counter.value = static_cast<double>(value);
    Add(std::move(sample), std::move(labels));
  }
  void Add(prometheus::ClientMetric sample, Labels labels = {}) {
    sample.label = std::move(labels);
    metric.push_back(std::move(sample));
  }
  // Adds a series for each verdict, with the label `health`: 1 for `own`, and 0 for the others.
  void AddHealth(model::Health own, const Labels& labels = {}) {
    using model::Health;
    for (const Health health :
         {Health::kUnknown, Health::kHealthy, Health::kCatchingUp, Health::kUnreachable,
          Health::kLagging, Health::kSlowDisk, Health::kDiskFull}) {
      Labels all = {{"health", model::HealthName(health)}};
      all.insert(all.end(), labels.begin(), labels.end());
      Add(health == own, std::move(all));
    }
  }
};

class Exposition {
 public:
  using Type = prometheus::MetricType;

  // These begin a family, which lives as long as this object.
  Family& Begin(Type type, std::string name, std::string help) {
    return families_.emplace_back(Family{{std::move(name), std::move(help), type, {}}});
  }
  Family& Gauge(std::string name, std::string help) {
    return Begin(Type::Gauge, std::move(name), std::move(help));
  }
  Family& Counter(std::string name, std::string help) {
    return Begin(Type::Counter, std::move(name), std::move(help));
  }

  std::vector<prometheus::MetricFamily> Take() && {
    return {std::make_move_iterator(families_.begin()), std::make_move_iterator(families_.end())};
  }

 private:
  std::deque<Family> families_;
};

}  // namespace pando::admin

#endif  // PANDO_ADMIN_EXPOSITION_H_
