// Errors: converts Pando's reasons to ZooKeeper's error codes.
#ifndef PANDO_ZOOKEEPER_ERRORS_H_
#define PANDO_ZOOKEEPER_ERRORS_H_

#include "jute/records.h"
#include "model/reply.h"

namespace pando::zookeeper {

// Returns kSystemError for reasons that have no equivalent, because they end the connection.
// kOperationTimeout must end it, too: only ZooKeeper's clients make that code, never its servers.
jute::ErrorCode CodeOf(model::Reason reason);

// Returns the code that a client gets. kQuotaExceeded and kThrottled came with ZooKeeper 3.7, older
// clients crash on them, and a handshake does not tell the version. So they become kSystemError,
// which no client retries, unless `known`: ZooKeeper would send them too, or the operator vouches
// for all clients.
jute::ErrorCode ForClient(jute::ErrorCode code, bool known);

// Whether the session is expired, has moved to another connection, or belongs to another client.
// The connection is then closed, and the client learns which it was in its next handshake.
bool EndsConnection(model::Reason reason);
// For the log. REQUIRES: EndsConnection(reason).
const char* WhySessionEnded(model::Reason reason);

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_ERRORS_H_
