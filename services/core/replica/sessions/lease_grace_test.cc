#include "replica/sessions/lease_grace.h"

#include <chrono>

#include "gtest/gtest.h"

namespace pando::replica {
namespace {

class LeaseGraceTest : public testing::Test {
 protected:
  static constexpr base::Duration kShort = std::chrono::milliseconds(800);
  static constexpr base::Duration kLong = std::chrono::seconds(6);
  static constexpr base::Instant kElected{std::chrono::seconds(100)};

  static AppliedState::Summary Logged(base::Duration grace) {
    return {.lease_grace_ms = static_cast<uint32_t>(grace / std::chrono::milliseconds(1))};
  }
};

TEST_F(LeaseGraceTest, LeaderUsesAHigherValueOnlyOnceItIsLogged) {
  LeaseGrace grace(kLong, kElected);
  EXPECT_EQ(grace.ForRenewals(Logged(kShort)), kShort);
  EXPECT_EQ(grace.TakeChange(Logged(kShort), kElected).value().grace_ms, 6'000U);
  EXPECT_FALSE(grace.TakeChange(Logged(kShort), kElected));
  EXPECT_EQ(grace.ForRenewals(Logged(kLong)), kLong);
}

TEST_F(LeaseGraceTest, LeaderWaitsOutItsPredecessorsBeforeItLogsALowerValue) {
  LeaseGrace grace(kShort, kElected);
  EXPECT_EQ(grace.BeforeExpiry(Logged(kLong)), kLong);
  EXPECT_EQ(grace.ForRenewals(Logged(kLong)), kShort);
  EXPECT_FALSE(grace.TakeChange(Logged(kLong), kElected + (kLong - base::Duration(1))));
  EXPECT_EQ(grace.TakeChange(Logged(kLong), kElected + kLong).value().grace_ms, 800U);
}

}  // namespace
}  // namespace pando::replica
