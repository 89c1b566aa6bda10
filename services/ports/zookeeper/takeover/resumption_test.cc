#include "takeover/resumption.h"

#include <gtest/gtest.h>

#include <utility>

namespace pando::takeover {
namespace {

TEST(Resumption, FollowsFromWhatEarlierStartsHaveLeft) {
  using enum Resumption;
  const std::pair<Leftovers, Resumption> rows[] = {
      {{}, kFollowFence},
      {{.zookeeper_has_data = true}, kFollowFence},
      {{.pando_has_data = true, .zookeeper_has_data = true}, kFollowFence},
      {{.pando_has_data = true}, kRewriteFence},
      {{.phase = Phase::kDecided, .pando_has_data = true}, kFollowFence},
      {{.phase = Phase::kDone}, kFollowFence},
      {{.phase = Phase::kDone, .had_only_copy = true}, kRefuseLostData},
      {{.phase = Phase::kDone, .pando_has_data = true, .had_only_copy = true}, kFollowFence},
      {{.phase = std::nullopt, .zookeeper_has_data = true}, kRefuseDamagedFence},
      {{.phase = std::nullopt, .pando_has_data = true, .zookeeper_has_data = true}, kRewriteFence},
  };
  for (const auto& row : rows) EXPECT_EQ(ChooseResumption(row.first), row.second) << &row - rows;
}

}  // namespace

}  // namespace pando::takeover
