#include "store/start_steps.h"

#include <gtest/gtest.h>

#include <vector>

namespace pando::store {
namespace {

TEST(StartSteps, FollowFromTheFactsAndTheFindings) {
  using enum StartStep;
  const model::Damage tree{model::DamagedPart::kTree, "rot"};
  const model::Damage log{model::DamagedPart::kLog, "rot"};
  const StartFacts stand_in{.may_put_back = true};
  const StartFacts unfinished{.has_scratch = true, .before_unfinished = "before-recovery-1"};
  struct Row {
    StartFacts facts;
    StartFindings found;
    StartStep step;
  };
  const std::vector<Row> rows = {
      {{}, {}, kLoad},
      {{.is_empty = true}, {}, kLoad},
      {{}, {.is_loaded = true}, kServe},
      {{.has_unfinished_exchange = true, .has_scratch = true}, {.cause = log}, kFinishExchange},
      {{.has_scratch = true}, {}, kDeleteScratch},
      {{.has_scratch = true}, {.cause = model::Succession()}, kBecomeSuccessor},
      {stand_in, {.self_repair = false, .cause = model::Superseded()}, kYieldToSuccessor},
      // The data is that of a successor which no command has finished.
      {unfinished, {}, kAbandonSuccessor},
      {unfinished, {.cause = model::Reload()}, kAbandonSuccessor},
      {unfinished, {.built = model::Succession()}, kLoad},
      {unfinished, {.built = model::Succession(), .is_loaded = true}, kServe},
      {unfinished, {.built = model::Succession(), .damage = tree}, kAbandonSuccessor},
      {{.set_aside = {.predecessors = {"before-recovery-1"}}},
       {.cause = model::SuccessorAbandoned()},
       kAbandonSuccessor},
      {{}, {.cause = model::SuccessorAbandoned()}, kLoad},
      // These are restarts for damage.
      {{}, {.cause = log}, kLoad},
      {{}, {.cause = tree}, kVerifyTree},
      {{}, {.cause = tree, .has_verified_tree = true}, kLoad},
      {{.is_empty = true}, {.cause = tree}, kSetAside},
      // A load has failed.
      {{}, {.self_repair = false, .damage = tree}, kRefuse},
      {{}, {.damage = tree}, kRebuildTree},
      {{}, {.has_tried_rebuilding = true, .damage = tree}, kLookForPeers},
      {{}, {.damage = log}, kLookForPeers},
      {{}, {.has_peers = true, .damage = log}, kSetAside},
      {{}, {.has_peers = false, .damage = log}, kRefuse},
      {stand_in, {.has_emptied = true}, kLoad},
      {stand_in, {.has_emptied = true, .damage = tree}, kRefuse},
      // Data may return from damaged/.
      {stand_in, {}, kInspectStandIn},
      {stand_in, {.stand_in_has_data = true, .set_aside_is_sound = true}, kForbidPuttingBack},
      {stand_in, {.stand_in_has_data = false}, kVerifySetAside},
      {stand_in, {.self_repair = false, .stand_in_has_data = false}, kLoad},
      {stand_in, {.stand_in_has_data = false, .set_aside_is_sound = true}, kPutBack},
      {stand_in, {.stand_in_has_data = false, .set_aside_is_sound = false}, kLoad},
      {stand_in, {.stand_in_has_data = false, .damage = tree}, kDiscardStandIn},
  };
  for (const Row& row : rows)
    EXPECT_EQ(NextStartStep(row.facts, row.found), row.step) << "row " << &row - rows.data();
}

}  // namespace

}  // namespace pando::store
