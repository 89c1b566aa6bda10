#include "frontend/unread_budget.h"

#include <gtest/gtest.h>

#include <optional>

namespace pando::frontend {
namespace {

TEST(UnreadBudget, EvictsTheOldestUntilTheOthersFit) {
  UnreadBudget<uint64_t> budget(100);
  budget.Set(3U, 30);
  budget.Set(1U, 30);
  budget.Set(2U, 40);
  EXPECT_EQ(budget.TakeEvicted(), std::nullopt);
  budget.Set(2U, 71);
  EXPECT_EQ(budget.TakeEvicted(), 3U);
  EXPECT_EQ(budget.TakeEvicted(), 1U);
  EXPECT_EQ(budget.TakeEvicted(), std::nullopt);
}

TEST(UnreadBudget, OnlyReadingMakesAConnectionTheNewest) {
  UnreadBudget<uint64_t> budget(100);
  for (const uint64_t id : {1U, 2U, 3U}) budget.Set(id, 30);
  budget.Set(1U, 29);
  budget.Set(2U, 42);
  EXPECT_EQ(budget.TakeEvicted(), 2U);
}

TEST(UnreadBudget, OneConnectionAloneMayExceedIt) {
  UnreadBudget<uint64_t> budget(100);
  budget.Set(1U, 50);
  budget.Set(1U, 0);
  budget.Set(2U, 200);
  EXPECT_EQ(budget.TakeEvicted(), std::nullopt);
}

TEST(UnreadBudget, EvictsFromTheTenantThatHoldsTheMost) {
  UnreadBudget<uint64_t> budget(100);
  budget.Set(1, 40, model::NamespaceId(1));
  budget.Set(2, 30, model::NamespaceId(2));
  budget.Set(3, 30, model::NamespaceId(2));
  EXPECT_EQ(budget.TakeEvicted(1), 2U);
  EXPECT_EQ(budget.TakeEvicted(1), std::nullopt);
}

}  // namespace
}  // namespace pando::frontend
