// These functions make the replies to io::InspectWatches and io::InspectActivity. REQUIRES: the
// state is not on the worker.
#ifndef PANDO_REPLICA_REQUESTS_INSPECTION_H_
#define PANDO_REPLICA_REQUESTS_INSPECTION_H_

#include <cstddef>

#include "model/inspection.h"
#include "model/reply.h"
#include "replica/applied_state.h"

namespace pando::replica {

// InspectActivity reports at most this many sessions: those with the most requests.
inline constexpr size_t kActiveSessionsMax = 100'000;

model::Reply InspectWatches(const AppliedState& state, const model::WatchFilter& filter);
model::Reply InspectActivity(const AppliedState& state, size_t sessions_max = kActiveSessionsMax);

}  // namespace pando::replica

#endif  // PANDO_REPLICA_REQUESTS_INSPECTION_H_
