// The phases of a server's life. lifecycle/lifecycle.h has the transitions between them.
#ifndef PANDO_MODEL_PHASE_H_
#define PANDO_MODEL_PHASE_H_

#include <cstddef>
#include <cstdint>

namespace pando::model {

enum class Phase : uint8_t {
  kEmpty,      // It has no data, and may form an ensemble with the servers of its list.
  kRestored,   // It is like an empty one, but has the state of `pando snapshot restore`.
  kDisowned,   // It is still forming, but another founder knows it with another data directory.
  kJoining,    // It waits until the applied membership has it in its final role.
  kRepairing,  // It waits for the same after it has lost its data, and so it founds nothing.
  kMember,
};

// Clients compare these names, which they get in ServerState.phase.
constexpr const char* PhaseName(Phase phase) {
  constexpr const char* kNames[] = {"empty",   "restored",  "disowned",
                                    "joining", "repairing", "member"};
  return kNames[static_cast<size_t>(phase)];
}

constexpr bool HasLostData(Phase phase) {
  return phase == Phase::kDisowned || phase == Phase::kRepairing;
}

}  // namespace pando::model

#endif  // PANDO_MODEL_PHASE_H_
