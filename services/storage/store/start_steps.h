// The second part of a start is a pure function, which chooses the next step from the facts on the
// disk and from what the earlier steps have found. Each repair is tried once:
//
//   load ── damaged ──► rebuild the tree, load ── damaged ──► set all data aside, load
#ifndef PANDO_STORE_START_STEPS_H_
#define PANDO_STORE_START_STEPS_H_

#include <cstdint>
#include <optional>

#include "model/restart_cause.h"
#include "store/start_facts.h"

namespace pando::store {

enum class StartStep : uint8_t {
  kFinishExchange,
  kBecomeSuccessor,
  kYieldToSuccessor,
  kAbandonSuccessor,
  kDeleteScratch,
  kInspectStandIn,
  kForbidPuttingBack,
  kVerifySetAside,
  kPutBack,
  kVerifyTree,
  kLoad,
  kDiscardStandIn,
  kRebuildTree,
  kLookForPeers,
  kSetAside,
  // These two end the start.
  kServe,
  kRefuse,
};

// An answer is missing until the step has run that finds it.
struct StartFindings {
  bool self_repair = true;
  // A step that deals with the cause resets it.
  model::RestartCause cause = {};
  std::optional<bool> stand_in_has_data = std::nullopt;
  std::optional<bool> set_aside_is_sound = std::nullopt;
  std::optional<bool> has_peers = std::nullopt;
  // This is set if this start has built a successor, and is the order for that.
  std::optional<model::Succession> built = std::nullopt;
  bool has_verified_tree = false;
  bool has_tried_rebuilding = false;
  bool has_emptied = false;
  // This is why the last load has failed. A repair resets it.
  std::optional<model::Damage> damage = std::nullopt;
  bool is_loaded = false;
};

StartStep NextStartStep(const StartFacts& facts, const StartFindings& found);

}  // namespace pando::store

#endif  // PANDO_STORE_START_STEPS_H_
