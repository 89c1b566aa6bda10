// The checks and the costs of a new watch in the namespaces of its targets. REQUIRES: the state is
// not on the worker.
#ifndef PANDO_REPLICA_WATCHES_WATCH_ENTRY_H_
#define PANDO_REPLICA_WATCHES_WATCH_ENTRY_H_

#include <vector>

#include "base/time.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/reply.h"
#include "model/watch.h"
#include "replica/context.h"

namespace pando::replica {

// Checks with Machine::CheckEntry that the client may use the namespace of each target, and returns
// the first error. If there is none, it tells Joins that the session has used these namespaces.
[[nodiscard]] model::Error EnterNamespaces(Context& ctx,
                                           const std::vector<model::WatchTarget>& targets,
                                           model::SessionId session,
                                           const std::vector<model::Identity>& identities);

// Charges the cost of a new watch to its tenant's allowance, and returns the time from which the
// watch may be added.
base::Instant ReserveWatch(Context& ctx, const std::vector<model::WatchTarget>& targets,
                           bool send_initial, const std::vector<model::Identity>& identities);

// Returns PERMISSION_DENIED if the node of a target exists, and its ACL hides it from the client. A
// session may watch its own ephemeral node all the same, so that it learns of the node's deletion.
model::Error CheckReadable(const machine::Machine& machine,
                           const std::vector<model::WatchTarget>& targets, model::SessionId session,
                           const std::vector<model::Identity>& identities);

}  // namespace pando::replica

#endif  // PANDO_REPLICA_WATCHES_WATCH_ENTRY_H_
