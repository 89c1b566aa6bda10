// A server never serves with a version of the state machine below model::kOldestServedVersion,
// which this file calls the floor. It still applies old logs by their own rules.
//
// A leader raises an ensemble that is below the floor before it proposes anything else, even if
// upgrades are held, and no server sends a client's command until it has applied that step. The
// step takes the way back to an earlier release away. So a server stops instead if its ensemble is
// below the floor, and one of these members runs:
//
//   - a release before 0.6.0, which cannot reach the floor. Its first call shows that.
//   - release 0.6.0, which holds the ensemble below the floor until `pando finalize-upgrade`. That
//     shows only once this server has caught up, because its own data may be outdated.
//
// Core thread only.
#ifndef PANDO_REPLICA_MEMBERS_VERSION_FLOOR_H_
#define PANDO_REPLICA_MEMBERS_VERSION_FLOOR_H_

#include "io/peers.h"
#include "replica/context.h"
#include "replica/members/channels.h"

namespace pando::replica {

// Returns a connected member that keeps the ensemble below the floor, or null if there is none.
const io::PeerHello* FindMemberBelowFloor(const Context& ctx, const Channels& channels);

// Stops this server because of `other`, with a message that names the step to take.
void StopBelowFloor(Context& ctx, const io::PeerHello& other);

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_VERSION_FLOOR_H_
