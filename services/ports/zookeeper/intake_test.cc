#include "zookeeper/intake.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

namespace pando::zookeeper {
namespace {

class IntakeTest : public testing::Test {
 protected:
  // A turn with one change of `bytes` bytes.
  void Change(size_t bytes = 1) {
    auto batch = std::make_shared<model::ChangeBatch>();
    batch->changes.push_back({.path = "/a", .data = std::string(bytes, 'a')});
    ASSERT_TRUE(intake_.TryWrite(
        model::WatchEvents{.batch = {.batch = std::move(batch), .selected = {{}}}}));
    intake_.Send({});
  }
  void Answer() { intake_.Send({{.sink = nullptr, .completions = {io::Completion()}}}); }
  size_t Take() {
    bool drained = false;
    return intake_.Take(&drained).size();
  }

  size_t wakes_ = 0;
  Intake intake_{[this] { ++wakes_; }};
};

TEST_F(IntakeTest, WakesOnceUntilTaken) {
  intake_.SetIdle(false);
  Change();
  Change();
  EXPECT_EQ(wakes_, 1u);
  EXPECT_EQ(Take(), 2u);
  Change();
  EXPECT_EQ(wakes_, 2u);
}

TEST_F(IntakeTest, OnlyRepliesWakeWhileResting) {
  Change();
  EXPECT_EQ(wakes_, 0u);
  Answer();
  EXPECT_EQ(wakes_, 1u);
  EXPECT_EQ(Take(), 2u);
}

TEST_F(IntakeTest, LargeBacklogWakesWhileResting) {
  Change(Intake::kIdleBytesMax / 2);
  EXPECT_EQ(wakes_, 0u);
  Change(Intake::kIdleBytesMax / 2);
  EXPECT_EQ(wakes_, 1u);
}

TEST_F(IntakeTest, RefusesOnlyAfterTheBatchThatCrossesTheLimit) {
  Change();
  Change(Intake::kBytesMax);
  EXPECT_FALSE(intake_.TryWrite({}));
}

TEST_F(IntakeTest, ChangesQueuedWhileRestingAreTaken) {
  Change();
  intake_.SetIdle(false);
  EXPECT_EQ(Take(), 1u);
  Change();
  EXPECT_EQ(wakes_, 1u);
}

}  // namespace
}  // namespace pando::zookeeper
