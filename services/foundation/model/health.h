// Health: whether the ensemble can rely on a member. Only the leader judges that
// (replica/members/member_health.h); readiness, metrics, `pando status` and `pando doctor` show its
// verdict.
#ifndef PANDO_MODEL_HEALTH_H_
#define PANDO_MODEL_HEALTH_H_

#include <cstdint>

namespace pando::model {

// The numbers are part of the protocol between servers: append only.
enum class Health : uint8_t {
  kUnknown = 0,      // no leader has judged the member
  kHealthy = 1,      // it acknowledges entries in time
  kCatchingUp = 2,   // it has started or come back, and lacks entries
  kUnreachable = 3,  // the leader does not hear it
  kLagging = 4,      // it acknowledges or applies entries later than --stall-timeout allows
  kSlowDisk = 5,     // the same, and its log waits for its disk
  kDiskFull = 6,     // it takes no entries for lack of space
};

// Returns the name that people and metrics see, such as "catching-up".
const char* HealthName(Health health);

}  // namespace pando::model

#endif  // PANDO_MODEL_HEALTH_H_
