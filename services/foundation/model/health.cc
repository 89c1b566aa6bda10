#include "model/health.h"

namespace pando::model {

const char* HealthName(Health health) {
  switch (health) {
    case Health::kUnknown:
      break;
    case Health::kHealthy:
      return "healthy";
    case Health::kCatchingUp:
      return "catching-up";
    case Health::kUnreachable:
      return "unreachable";
    case Health::kLagging:
      return "lagging";
    case Health::kSlowDisk:
      return "slow-disk";
    case Health::kDiskFull:
      return "disk-full";
  }
  return "unknown";
}

}  // namespace pando::model
