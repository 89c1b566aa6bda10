#include "replica/sessions/session_end_pace.h"

#include <chrono>
#include <cstdint>

#include "gtest/gtest.h"

namespace pando::replica {
namespace {

class SessionEndPaceTest : public testing::Test {
 protected:
  static base::Instant At(int ms) { return base::Instant() + std::chrono::milliseconds(ms); }
  void Propose(uint64_t cost, int ms) {
    pace_.Add(cost, At(ms));
    last_ = last_ + 1;
    pace_.SetRevision(last_);
  }
  bool HasRoomWhenStored(int ms) {
    pace_.Update(last_, At(ms));
    return pace_.HasRoom();
  }

  SessionEndPace pace_;
  model::Revision last_;
};

TEST_F(SessionEndPaceTest, PausesTwiceAsLongAsTheEndTook) {
  Propose(SessionEndPace::kCostMax, 0);
  EXPECT_FALSE(HasRoomWhenStored(700));
  EXPECT_FALSE(HasRoomWhenStored(2'099));
  EXPECT_TRUE(HasRoomWhenStored(2'100));
}

TEST_F(SessionEndPaceTest, PauseEndsWithTheLongestWait) {
  Propose(SessionEndPace::kCostMax, 0);
  EXPECT_FALSE(HasRoomWhenStored(4'000));
  EXPECT_TRUE(HasRoomWhenStored(5'000));
}

TEST_F(SessionEndPaceTest, ForgetsStoredEndsThatWereWithinTheBudget) {
  Propose(SessionEndPace::kCostMax - 1, 0);
  EXPECT_TRUE(HasRoomWhenStored(700));
  Propose(SessionEndPace::kCostMax - 1, 700);
  EXPECT_TRUE(pace_.HasRoom());
}

}  // namespace
}  // namespace pando::replica
