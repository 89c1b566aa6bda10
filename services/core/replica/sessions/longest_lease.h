// A successor has none of its predecessor's sessions, and could grant their locks at once. So the
// command that makes it first waits until no client relies on such a session (docs/protocols.md).
#ifndef PANDO_REPLICA_SESSIONS_LONGEST_LEASE_H_
#define PANDO_REPLICA_SESSIONS_LONGEST_LEASE_H_

#include <cstdint>

#include "replica/context.h"

namespace pando::replica {

// Returns how long a client may rely on a session after the ensemble has lost its majority: the
// longest timeout, and the grace within which a leader still renews it (lease_grace.h). Entries
// that are only in the log count too, because another server may have applied them. Returns 0 if
// this server knows no session. For an unfinished successor, the result is that of the replaced
// data.
int64_t LongestLeaseMs(const Context& ctx);

}  // namespace pando::replica

#endif  // PANDO_REPLICA_SESSIONS_LONGEST_LEASE_H_
