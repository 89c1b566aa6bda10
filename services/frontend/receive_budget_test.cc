#include "frontend/receive_budget.h"

#include <gtest/gtest.h>

namespace pando::frontend {
namespace {

TEST(ReceiveBudget, GrantsUpToItsLimitAndThenInOrder) {
  const base::Instant now{std::chrono::seconds(1)};
  ReceiveBudget budget(100);
  EXPECT_TRUE(budget.Reserve(ConnectionId(1), 60, now));
  EXPECT_TRUE(budget.Reserve(ConnectionId(1), 60, now)) << "the same reservation";
  EXPECT_FALSE(budget.Reserve(ConnectionId(5), 99, now));
  EXPECT_FALSE(budget.Reserve(ConnectionId(4), 1, now)) << "it would fit, but must not overtake";
  EXPECT_FALSE(budget.Reserve(ConnectionId(3), 1, now));
  EXPECT_EQ(budget.TakeGranted(now), std::nullopt);
  EXPECT_EQ(budget.GrantedAt(ConnectionId(5)), base::kNever);
  budget.Release(ConnectionId(1));
  EXPECT_EQ(budget.TakeGranted(now), ConnectionId(5));
  EXPECT_EQ(budget.TakeGranted(now), ConnectionId(4));
  EXPECT_EQ(budget.TakeGranted(now), std::nullopt);
  EXPECT_EQ(budget.GrantedAt(ConnectionId(5)), now);
}

TEST(ReceiveBudget, AConnectionThatLeavesTheQueueFreesNoRoom) {
  ReceiveBudget budget(100);
  EXPECT_TRUE(budget.Reserve(ConnectionId(1), 100, {}));
  EXPECT_FALSE(budget.Reserve(ConnectionId(2), 50, {}));
  budget.Release(ConnectionId(2));
  EXPECT_FALSE(budget.has_waiting());
  EXPECT_FALSE(budget.Reserve(ConnectionId(3), 1, {}));
}

}  // namespace
}  // namespace pando::frontend
