// Every upgrade is held, so that it can be rolled back until an administrator declares it final.
//
// Every leader raises the version of the state machine to the highest one that the membership
// records for all members. So a hold does not forbid that step, but keeps newer versions out of the
// membership. If the last release found a newer version in every entry after a rollback, it would
// raise the ensemble to a version that it cannot run. The first membership of a new ensemble is not
// held, so that ensemble begins with the newest version that all its founders support.
//
// What the binaries really support is in their Hellos, which the final step uses.
//
// Core thread only.
#ifndef PANDO_REPLICA_MEMBERS_UPGRADE_HOLD_H_
#define PANDO_REPLICA_MEMBERS_UPGRADE_HOLD_H_

#include <cstdint>

#include "model/command.h"
#include "model/membership.h"
#include "model/reply.h"
#include "replica/context.h"
#include "replica/members/channels.h"

namespace pando::replica {

// Returns the highest machine version that `membership` records for all of its members.
uint32_t CommonVersion(const model::Membership& membership);

// Lowers the versions of all members of `next` to the one that the ensemble has reached. A leader
// applies this to every change of the membership.
void ApplyUpgradeHold(const Context& ctx, model::Membership* next);

// Sets the version of an administrator's command that declares an upgrade final. Returns an error
// unless all members are known to support it, or the ensemble runs it already.
[[nodiscard]] model::Error ChooseFinalVersion(const Context& ctx, const Channels& channels,
                                              model::SetMachineVersion* command);

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_UPGRADE_HOLD_H_
