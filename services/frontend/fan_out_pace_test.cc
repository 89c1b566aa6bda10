#include "frontend/fan_out_pace.h"

#include <gtest/gtest.h>

namespace pando::frontend {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

// Returns the number of rounds in a second, if another is always waiting.
int64_t RoundsPerSecond(base::Duration round) {
  FanOutPace pace;
  int64_t rounds = 0;
  for (base::Instant now; now < base::Instant{seconds(1)}; ++rounds) {
    pace.Spend(now, now + round);
    now = now + round + pace.PauseAt(now + round);
  }
  return rounds;
}

TEST(FanOutPace, RoundsGetTheirShareOfTheTime) {
  EXPECT_EQ(RoundsPerSecond(milliseconds(5)), 200 / FanOutPace::kShare);
  EXPECT_NEAR(static_cast<double>(RoundsPerSecond(microseconds(100))), 1e4 / FanOutPace::kShare, 3);
}

TEST(FanOutPace, PauseHasALimit) {
  EXPECT_EQ(RoundsPerSecond(milliseconds(200) - FanOutPace::kPauseMax), 5);
}

TEST(FanOutPace, RoundsWithinTheirShareNeverWait) {
  FanOutPace pace;
  for (base::Instant now; now < base::Instant{seconds(1)}; now = now + microseconds(200)) {
    ASSERT_EQ(pace.PauseAt(now), base::Duration(0));
    pace.Spend(now, now + microseconds(20));
  }
}

}  // namespace
}  // namespace pando::frontend
