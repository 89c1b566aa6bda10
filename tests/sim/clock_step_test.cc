// Steps of a wall clock: the times of nodes follow it, and TTLs do not.
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

class ClockStepTest : public EnsembleTest {
 protected:
  static constexpr int64_t kDayMs = 86'400'000;

  void Step(uint64_t id, int64_t ms) { servers_.at(id)->MoveWallClock(milliseconds(ms)); }
  // Returns the node's ctime.
  int64_t Create(const std::string& path, int64_t ttl_ms = 0) {
    const auto kind = ttl_ms == 0 ? model::NodeKind::kPersistent : model::NodeKind::kTtl;
    io::Request request;
    request.body =
        model::Command{.body = model::Create{.path = path, .kind = kind, .ttl_ms = ttl_ms}};
    const Reply reply = Call(other_, std::move(request)).value_or(Reply());
    return std::get<model::OperationResult>(reply.result).stat.ctime.ms;
  }
  // Creates a node, and returns how many days its ctime is after `ms`.
  int64_t DaysAfter(int64_t ms) {
    const int64_t apart = Create("/n" + std::to_string(++nodes_)) - ms;
    return (apart + (apart < 0 ? -kDayMs : kDayMs) / 2) / kDayMs;
  }
  // The node was just created, or up to 3 s ago, with a TTL of 20 s.
  void ExpectDeletedOnTime(const std::string& path) {
    schedule_.RunFor(seconds(16));
    EXPECT_TRUE(ReplicaOf(other_).machine().Has(path));
    schedule_.RunFor(seconds(8));
    EXPECT_FALSE(ReplicaOf(other_).machine().Has(path));
  }

  int nodes_ = 0;
};

TEST_F(ClockStepTest, TimesFollowTheLeadersClock) {
  StartThree();
  const int64_t begin = Create("/first");
  Step(leader_, 2 * kDayMs);
  EXPECT_EQ(DaysAfter(begin), 2);
  Step(leader_, -2 * kDayMs);
  EXPECT_EQ(DaysAfter(begin), 0);
  Step(leader_, -kDayMs);
  EXPECT_EQ(DaysAfter(begin), -1);
}

TEST_F(ClockStepTest, StepsDoNotChangeTtls) {
  StartThree();
  for (const int64_t step : {2 * kDayMs, -2 * kDayMs, int64_t{-60'000}, int64_t{60'000}}) {
    Create("/ttl", 20'000);
    Step(leader_, step);
    ExpectDeletedOnTime("/ttl");
  }
}

TEST_F(ClockStepTest, NewLeaderWithWrongClockKeepsTtls) {
  StartThree();
  servers_.at(follower_)->Kill();
  Step(follower_, 2 * kDayMs);
  Start(follower_);
  schedule_.RunFor(seconds(3));
  const int64_t begin = Create("/ttl", 20'000);
  ASSERT_TRUE(Administer(leader_, io::TransferLeadership{ServerId(follower_)})->ok());
  ExpectDeletedOnTime("/ttl");
  EXPECT_EQ(DaysAfter(begin), 2);
}

}  // namespace
}  // namespace pando::sim
