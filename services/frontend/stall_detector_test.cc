#include "frontend/stall_detector.h"

#include <gtest/gtest.h>

namespace pando::frontend {
namespace {

bool StallsAt(uint64_t bytes_per_check) {
  StallDetector detector;
  for (uint64_t check = 1; check <= 100 && !detector.stalled(); ++check)
    detector.Check(check * bytes_per_check);
  return detector.stalled();
}

TEST(StallDetector, TellsASlowClientFromOneThatOnlyTrickles) {
  constexpr uint64_t kSlowest = StallDetector::kProgressBytesMin / StallDetector::kChecksMax + 1;
  EXPECT_FALSE(StallsAt(kSlowest));
  EXPECT_TRUE(StallsAt(kSlowest - 1));
}

}  // namespace

}  // namespace pando::frontend
