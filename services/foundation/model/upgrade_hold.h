// How a member says that it holds upgrades: the ensemble then keeps the version of its state
// machine until an administrator raises it (replica/members/upgrade_hold.h).
//
// In the Hello and in the membership, the mark is a value of Member::version_min that no binary
// has, since versions begin at 1.
#ifndef PANDO_MODEL_UPGRADE_HOLD_H_
#define PANDO_MODEL_UPGRADE_HOLD_H_

#include <algorithm>
#include <cstdint>

#include "model/membership.h"

namespace pando::model {

inline constexpr uint32_t kVersionMinOfHolder = 0;

// A member that has never connected has 0 for both versions, and holds nothing.
inline bool HoldsUpgrades(const Member& member) {
  return member.version_min == kVersionMinOfHolder && member.version_max != 0;
}

// One member is enough to hold the upgrades of all.
inline bool AnyHoldsUpgrades(const Membership& membership) {
  return std::any_of(membership.members.begin(), membership.members.end(), HoldsUpgrades);
}

}  // namespace pando::model

#endif  // PANDO_MODEL_UPGRADE_HOLD_H_
