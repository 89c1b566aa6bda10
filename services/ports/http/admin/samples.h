// Samples: creates Prometheus samples.
#ifndef PANDO_ADMIN_SAMPLES_H_
#define PANDO_ADMIN_SAMPLES_H_

#include <prometheus/client_metric.h>
#include <prometheus/metric_type.h>

#include <vector>

#include "model/health.h"

namespace pando::admin {

// `type` must be Gauge or Counter. Prometheus stores numbers as doubles.
template <class Number>
prometheus::ClientMetric Sample(prometheus::MetricType type, Number value) {
  prometheus::ClientMetric metric;
  if (type == prometheus::MetricType::Counter) {
    metric.counter.value = static_cast<double>(value);
  } else {
    metric.gauge.value = static_cast<double>(value);
  }
  return metric;
}

// Returns one gauge for each verdict, with the label `health`: 1 for `own`, and 0 for the others.
inline std::vector<prometheus::ClientMetric> HealthSamples(model::Health own) {
  using model::Health;
  std::vector<prometheus::ClientMetric> samples;
  for (const Health health :
       {Health::kUnknown, Health::kHealthy, Health::kCatchingUp, Health::kUnreachable,
        Health::kLagging, Health::kSlowDisk, Health::kDiskFull}) {
    samples.push_back(Sample(prometheus::MetricType::Gauge, health == own ? 1 : 0));
    samples.back().label = {{"health", model::HealthName(health)}};
  }
  return samples;
}

}  // namespace pando::admin

#endif  // PANDO_ADMIN_SAMPLES_H_
