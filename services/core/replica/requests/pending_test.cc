#include "replica/requests/pending.h"

#include <chrono>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace pando::replica {
namespace {

constexpr base::Instant At(int seconds) { return {std::chrono::seconds(seconds)}; }

PendingCommand CommandDue(base::Instant deadline) {
  PendingCommand pending;
  pending.deadline = deadline;
  return pending;
}

class PendingTest : public testing::Test {
 protected:
  Pending pending_{{model::StorageId(7), model::StartCount(3)}};
};

TEST_F(PendingTest, AssignsConsecutiveNumbers) {
  EXPECT_EQ(pending_.Add({})->command.number, model::SourceNumber(1));
  const PendingCommand* second = pending_.Add({});
  EXPECT_EQ(second->command.number, model::SourceNumber(2));
  EXPECT_EQ(second->command.source, pending_.source());
  pending_.RemoveApplied(model::SourceNumber(1));
  pending_.RemoveApplied(model::SourceNumber(2));
  EXPECT_EQ(pending_.Add({})->command.number, model::SourceNumber(3));
}

TEST_F(PendingTest, CountsSentBytes) {
  for (const size_t bytes : {1u, 10u, 100u}) pending_.Add({.bytes = bytes});
  pending_.Sent();
  pending_.Sent();
  EXPECT_EQ(pending_.sent_bytes(), 11u);
  pending_.RemoveApplied(model::SourceNumber(1));
  EXPECT_EQ(pending_.sent_bytes(), 10u);
  pending_.SendAgain();
  EXPECT_EQ(pending_.sent_bytes(), 0u);
  pending_.RemoveApplied(model::SourceNumber(2));  // an earlier copy has arrived
  EXPECT_EQ(pending_.sent_bytes(), 0u);
  EXPECT_EQ(pending_.bytes(), 100u);
}

TEST_F(PendingTest, ExpiredCommandKeepsItsPlace) {
  pending_.Add(CommandDue(At(5)));
  pending_.Add(CommandDue(At(2)));
  EXPECT_EQ(pending_.next_deadline(), At(2));
  EXPECT_TRUE(pending_.TakeExpired(At(1)).empty());
  ASSERT_EQ(pending_.TakeExpired(At(2)).size(), 1u);
  EXPECT_EQ(pending_.next_deadline(), At(5));
  EXPECT_EQ(pending_.size(), 2u);
  EXPECT_FALSE(pending_.oldest()->answered);
  pending_.RemoveApplied(model::SourceNumber(1));
  EXPECT_TRUE(pending_.oldest()->answered);
  pending_.RemoveApplied(model::SourceNumber(2));
  EXPECT_EQ(pending_.next_deadline(), base::kNever);
}

TEST_F(PendingTest, HastenShortensDeadlines) {
  pending_.Add(CommandDue(At(2)));
  pending_.Add(CommandDue(At(9)));
  pending_.Add(CommandDue(base::kNever));
  pending_.Add(CommandDue(At(1)));
  EXPECT_EQ(pending_.TakeExpired(At(1)).size(), 1u);
  pending_.CapDeadlines(At(5));
  EXPECT_EQ(pending_.TakeExpired(At(4)).size(), 1u);
  EXPECT_EQ(pending_.TakeExpired(At(5)).size(), 2u);
  EXPECT_EQ(pending_.next_deadline(), base::kNever);
}

using PendingDeathTest = PendingTest;

TEST_F(PendingDeathTest, OutOfOrderNumberIsFatal) {
  pending_.Add({});
  pending_.Add({});
  EXPECT_DEATH(pending_.RemoveApplied(model::SourceNumber(2)), "number == first_");
}

}  // namespace
}  // namespace pando::replica
