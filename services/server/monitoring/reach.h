// A Reach says from how far away a listening port can be reached, as far as its addresses tell.
// Firewalls and address translation are not visible here.
#ifndef PANDO_MONITORING_REACH_H_
#define PANDO_MONITORING_REACH_H_

#include <cstdint>
#include <string>

#include "base/quantity.h"

namespace pando::server {

// The values are ordered from the narrowest reach to the widest.
enum class Reach : uint8_t {
  kLoopback,
  kPrivate,  // RFC 1918, 6598 and 4193, and link-local addresses
  kPublic,
};

// Returns "loopback", "private" or "public".
const char* ReachName(Reach reach);

// Returns the widest reach among the addresses of `listen`. The addresses of a wildcard are those
// that the machine has now. A host name is resolved, which may block. Returns kPrivate if the
// addresses cannot be found.
Reach FindReach(const base::Address& listen);

}  // namespace pando::server

#endif  // PANDO_MONITORING_REACH_H_
