// Durations: a summary of how long something has taken, in the form that ZooKeeper reports.
#ifndef PANDO_ADMIN_DURATIONS_H_
#define PANDO_ADMIN_DURATIONS_H_

#include <cstdint>

#include "base/time.h"

namespace pando::admin {

struct Durations {
  uint64_t count = 0;
  base::Duration min{0};
  base::Duration max{0};
  base::Duration sum{0};
};

}  // namespace pando::admin

#endif  // PANDO_ADMIN_DURATIONS_H_
