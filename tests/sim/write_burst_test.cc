// A burst of writes is spread over many turns, so that a slow server keeps up its heartbeats.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "model/limits.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

class WriteBurstTest : public EnsembleTest {
 protected:
  void SetUp() override { StartThree(); }

  // Asks server `id` for 8 MB of writes at once.
  void Burst(uint64_t id) {
    for (int i = 0; i < 800; ++i) {
      model::Command command;
      command.body = model::Set{"/", std::string(10'000, 'x')};
      replies_.push_back(Ask(id, {.body = std::move(command)}));
    }
  }
  // Lets `time` pass, and returns the most bytes of data that one turn has sent to all its peers.
  uint64_t LargestTurnIn(base::Duration time) {
    const base::Instant end = schedule_.now() + time;
    uint64_t largest = 0;
    uint64_t before = network_.totals().bulk_bytes;
    while (schedule_.Step(end)) {
      const uint64_t after = network_.totals().bulk_bytes;
      largest = std::max(largest, after - std::exchange(before, after));
    }
    return largest;
  }
  bool AllSucceeded() const {
    return std::all_of(replies_.begin(), replies_.end(),
                       [](const auto& reply) { return *reply && (*reply)->ok(); });
  }

  std::vector<std::shared_ptr<std::optional<Reply>>> replies_;
};

TEST_F(WriteBurstTest, TheLeaderProposesItsOwnInParts) {
  Burst(leader_);
  EXPECT_LT(LargestTurnIn(milliseconds(300)), model::kMiB);
  EXPECT_TRUE(AllSucceeded());
}

TEST_F(WriteBurstTest, ForwardedCommandsThatArriveTogetherAreProposedInParts) {
  network_.Block(ServerId(follower_), ServerId(leader_));
  Burst(follower_);
  EXPECT_LT(LargestTurnIn(milliseconds(100)), model::kMiB);
  network_.UnblockAll();
  EXPECT_LT(LargestTurnIn(milliseconds(300)), model::kMiB);
  EXPECT_TRUE(AllSucceeded());
}

TEST_F(WriteBurstTest, AFollowerCatchesUpWithOneAppendInEachTurn) {
  servers_.at(follower_)->Kill();
  Burst(leader_);
  schedule_.RunFor(milliseconds(300));
  ASSERT_TRUE(AllSucceeded());
  Start(follower_);
  const uint64_t largest = LargestTurnIn(seconds(2));
  EXPECT_GT(largest, model::kAppendBytesMax / 2) << "it must have been sent entries";
  EXPECT_LE(largest, model::kAppendBytesMax);
  EXPECT_EQ(ReplicaOf(follower_).machine().applied(), ReplicaOf(leader_).machine().applied());
}

}  // namespace
}  // namespace pando::sim
