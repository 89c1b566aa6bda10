#include "raft/send_window.h"

#include <chrono>

#include "gtest/gtest.h"

namespace pando::raft {
namespace {

class SendWindowTest : public testing::Test {
 protected:
  static constexpr size_t kMin = SendWindow::kBytesMin;
  static constexpr std::chrono::milliseconds kDelayMax{100};

  // Sends `bytes` in two messages, which are acknowledged one by one after `delay`.
  void RoundTrip(size_t bytes, base::Duration delay) {
    window_.Sent(now_, ++last_, bytes / 2);
    window_.Sent(now_, ++last_, bytes);
    window_.Acknowledged(now_ + delay / 2, last_ - 1, kDelayMax);
    now_ = now_ + delay;
    window_.Acknowledged(now_, last_, kDelayMax);
  }

  SendWindow window_;
  base::Instant now_;
  uint64_t last_ = 0;
};

TEST_F(SendWindowTest, DoublesWhileItIsFullAndAcknowledgedQuickly) {
  for (const size_t times : {2U, 4U, 8U}) {
    RoundTrip(window_.bytes(), {});
    EXPECT_EQ(window_.bytes(), times * kMin);
  }
}

TEST_F(SendWindowTest, ShrinksToWhatArrivesInTime) {
  RoundTrip(16 * kMin, 4 * kDelayMax);
  EXPECT_EQ(window_.bytes(), 4 * kMin);
  RoundTrip(4 * kMin, 100 * kDelayMax);
  EXPECT_EQ(window_.bytes(), kMin);
}

TEST_F(SendWindowTest, SmallMessagesDoNotOpenIt) {
  RoundTrip(8 * kMin, {});
  for (int i = 0; i < 100; ++i) RoundTrip(200, {});
  EXPECT_EQ(window_.bytes(), kMin);
}

}  // namespace
}  // namespace pando::raft
