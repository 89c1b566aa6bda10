#include "peer/send_window.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <deque>

namespace pando::peer {
namespace {

using namespace std::chrono_literals;

// A sender that always has data, and a link with a queue of unlimited length.
class SendWindowTest : public testing::Test {
 protected:
  struct Result {
    int64_t percent_used = 0;     // of the link's rate
    base::Duration queue_max{0};  // the longest that a heartbeat would have waited
  };

  void SetLink(int64_t bits_per_second, base::Duration round_trip) {
    bytes_per_second_ = bits_per_second / 8;
    round_trip_ = round_trip;
  }

  Result Run(base::Duration duration) {
    const base::Instant end = now_ + duration;
    const uint64_t before = window_.acknowledged();
    Result result;
    while (now_ < end) {
      const size_t first_new = answers_.size();
      for (;;) {
        if (window_.BytesUntilPing(now_) == 0) SendPing();
        if (window_.Room(now_) == 0) break;
        Send(std::min(window_.Room(now_), window_.BytesUntilPing(now_)));
      }
      for (size_t i = first_new; in_bursts_ && i < answers_.size(); ++i) {
        answers_[i].at = answers_.back().at;
      }
      result.queue_max = std::max(result.queue_max, link_free_at_ - now_);
      now_ = answers_.front().at;
      while (!answers_.empty() && answers_.front().at == now_) TakeAnswer();
    }
    const auto bytes = static_cast<int64_t>(window_.acknowledged() - before);
    result.percent_used = 100 * bytes / (bytes_per_second_ * (duration / 1ms) / 1'000);
    return result;
  }

  void Pause(base::Duration duration) {
    while (!answers_.empty()) TakeAnswer();
    now_ = now_ + duration;
  }
  // Measures the round trip, as a call does when it opens and while it is idle.
  void Ping() {
    SendPing();
    TakeAnswer();
  }

  SendWindow window_{200ms};
  base::Instant now_{1h};
  bool in_bursts_ = false;  // what is sent together arrives together

 private:
  struct Answer {
    base::Instant at;
    uint64_t id = 0;
  };

  void Send(size_t bytes) {
    window_.OnSent(bytes);
    link_free_at_ = std::max(link_free_at_, now_) +
                    base::Duration(1s) * static_cast<int64_t>(bytes) / bytes_per_second_;
  }
  void SendPing() {
    answers_.push_back({std::max(link_free_at_, now_) + round_trip_, window_.OnPing(now_)});
  }
  void TakeAnswer() {
    now_ = std::max(now_, answers_.front().at);
    window_.OnPingAck(now_, answers_.front().id);
    answers_.pop_front();
  }

  int64_t bytes_per_second_ = 1;
  base::Duration round_trip_{0};
  base::Instant link_free_at_;
  std::deque<Answer> answers_;
};

TEST_F(SendWindowTest, FillsAFastLinkWithAShortQueue) {
  SetLink(10'000'000'000, 100us);
  Ping();
  const Result result = Run(1s);
  EXPECT_GE(result.percent_used, 99);
  EXPECT_LE(result.queue_max, 70ms);
}

TEST_F(SendWindowTest, FillsANarrowLinkWithAShortQueue) {
  SetLink(1'000'000, 1ms);
  Ping();
  const Result result = Run(4s);
  EXPECT_GE(result.percent_used, 99);
  EXPECT_LE(result.queue_max, 110ms);
}

TEST_F(SendWindowTest, FillsAFastAndFarLinkWithinTwoSeconds) {
  SetLink(1'000'000'000, 100ms);
  Ping();
  Run(2s);
  const Result result = Run(20s);
  EXPECT_GE(result.percent_used, 99);
  EXPECT_LE(result.queue_max, 270ms);
}

TEST_F(SendWindowTest, QueueThatNeverEmptiesStopsGrowing) {
  SetLink(1'000'000, 1ms);
  Ping();
  EXPECT_LE(Run(10min).queue_max, 310ms);
}

TEST_F(SendWindowTest, LinkThatDeliversInBurstsDoesNotLookFast) {
  SetLink(1'000'000, 1ms);
  in_bursts_ = true;
  Ping();
  EXPECT_LE(Run(4s).queue_max, 110ms);
}

TEST_F(SendWindowTest, BurstThroughAShaperDoesNotLookFast) {
  window_.OnSent(16 * model::kKiB);
  Ping();
  SetLink(256'000, 1ms);
  EXPECT_LE(Run(2s).queue_max, 110ms);
}

TEST_F(SendWindowTest, KeepsRoomForASmallMessageThatArrivedInTime) {
  window_.OnQueued(10'000);
  window_.OnSent(10'000);
  Ping();
  Pause(1s);
  EXPECT_GE(window_.Room(now_), 10'000u);
}

TEST_F(SendWindowTest, ShrinksWhenTheLinkNarrows) {
  SetLink(100'000'000, 1ms);
  Ping();
  Run(1s);
  SetLink(10'000'000, 1ms);
  Run(1s);
  EXPECT_LE(Run(1s).queue_max, 70ms);
}

TEST_F(SendWindowTest, AdaptsToALongerRoute) {
  SetLink(100'000'000, 1ms);
  Ping();
  Run(1s);
  SetLink(100'000'000, 120ms);
  Run(13s);
  EXPECT_GE(Run(5s).percent_used, 99);
}

TEST_F(SendWindowTest, IsSmallAfterAQuietTime) {
  SetLink(1'000'000'000, 1ms);
  Ping();
  Run(1s);
  EXPECT_GT(window_.Size(now_), model::kMiB);
  for (int i = 0; i < 2; ++i) {
    Pause(200ms);
    Ping();
  }
  EXPECT_EQ(window_.Size(now_), SendWindow::kQuietBytesMax);
  SetLink(100'000, 1ms);
  Run(1s);
  Pause(1s);
  EXPECT_LT(window_.Size(now_), SendWindow::kQuietBytesMax / 2);
}

TEST_F(SendWindowTest, AsksForAPingAfterHalfOfTheSmallestWindowOrAQuarterOfALargeOne) {
  window_.OnSent(SendWindow::kBytesMin / 2 - 1);
  EXPECT_EQ(window_.BytesUntilPing(now_), 1u);
  window_.OnSent(2 * SendWindow::kBurstBytes);
  EXPECT_EQ(window_.BytesUntilPing(now_), 0u);
  window_.OnPingAck(now_, window_.OnPing(now_));
  EXPECT_EQ(window_.BytesUntilPing(now_), window_.Size(now_) / 4);
}

TEST_F(SendWindowTest, DelaysHeartbeatsLittleOnALinkOf128Kilobits) {
  SetLink(128'000, 1ms);
  Ping();
  const Result result = Run(30s);
  EXPECT_GE(result.percent_used, 95);
  EXPECT_LE(result.queue_max, 350ms);
}

TEST_F(SendWindowTest, PingAcknowledgesOnlyWhatWentBeforeIt) {
  window_.OnSent(1'000);
  const uint64_t id = window_.OnPing(now_, /*overtaken_bytes=*/300);
  window_.OnPingAck(now_, id + 1);
  EXPECT_EQ(window_.acknowledged(), 0u);
  window_.OnPingAck(now_, id);
  window_.OnPingAck(now_, id);
  EXPECT_EQ(window_.acknowledged(), 700u);
  window_.OnPingAck(now_, window_.OnPing(now_, /*overtaken_bytes=*/5'000));
  EXPECT_EQ(window_.acknowledged(), 700u);
}

}  // namespace
}  // namespace pando::peer
