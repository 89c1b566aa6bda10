// The limits that depend on the version of the machine.
#ifndef PANDO_MACHINE_VERSIONS_H_
#define PANDO_MACHINE_VERSIONS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "model/limits.h"
#include "model/machine_version.h"
#include "model/reply.h"

namespace pando::machine {

// Of one branch of a transaction.
constexpr size_t TransactOperationsMax(uint32_t version) {
  return version >= model::kZooKeeperParityVersion ? model::kTransactOperationsMax : 4'096;
}

// Returns the nearest timeout that a session can have.
constexpr int64_t ClampSessionTimeout(int64_t timeout_ms, uint32_t version) {
  return version >= model::kZooKeeperParityVersion
             ? std::clamp(timeout_ms, model::kSessionTimeoutMsHardMin,
                          model::kSessionTimeoutMsHardMax)
             : std::clamp(timeout_ms, model::kSessionTimeoutMsMin, model::kSessionTimeoutMsMax);
}

// The reply to a command in an old log that has used `feature` before the machine had it.
inline model::Error NeedsUpgrade(std::string_view feature) {
  return {.reason = model::Reason::kInvalidArgument,
          .detail = absl::StrCat(base::View(feature),
                                 " needs a newer pandod on every member of the ensemble: finish "
                                 "the upgrade")};
}

}  // namespace pando::machine

#endif  // PANDO_MACHINE_VERSIONS_H_
