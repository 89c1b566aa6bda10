// How a member says that it holds upgrades (replica/members/upgrade_hold.h). Every server says so,
// because a leader of release 0.6.0 holds an upgrade only if a member does.
//
// In the Hello and in the membership, the mark is a value of Member::version_min that no binary
// has, since versions begin at 1.
#ifndef PANDO_MODEL_UPGRADE_HOLD_H_
#define PANDO_MODEL_UPGRADE_HOLD_H_

#include <cstdint>

#include "model/membership.h"

namespace pando::model {

inline constexpr uint32_t kVersionMinOfHolder = 0;

// A member that has never connected has 0 for both versions, and holds nothing.
inline bool HoldsUpgrades(const Member& member) {
  return member.version_min == kVersionMinOfHolder && member.version_max != 0;
}

}  // namespace pando::model

#endif  // PANDO_MODEL_UPGRADE_HOLD_H_
