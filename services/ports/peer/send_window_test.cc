#include "peer/send_window.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <utility>
#include <vector>

#include "base/rng.h"

namespace pando::peer {
namespace {

using namespace std::chrono_literals;

constexpr int64_t kNarrowestLink = 8'000'000;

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
  bool in_bursts_ = false;    // what is sent together arrives together
  base::Duration jitter_{0};  // each answer is delayed by up to this, and delays those behind it
  base::Duration stall_{0};   // the peer stops for this long after each millisecond that it runs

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
    base::Instant at = std::max(link_free_at_, now_) + round_trip_;
    at = at + jitter_ * static_cast<int64_t>(rng_.Below(1'000)) / 1'000;
    const base::Duration in_cycle = at.since_start % (stall_ + 1ms);
    if (in_cycle < stall_) at = at + (stall_ - in_cycle);
    if (!answers_.empty()) at = std::max(at, answers_.back().at);
    answers_.push_back({at, window_.OnPing(now_)});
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
  base::Rng rng_{1};
};

TEST_F(SendWindowTest, FillsAFastLinkWithAShortQueue) {
  SetLink(10'000'000'000, 100us);
  Ping();
  const Result result = Run(1s);
  EXPECT_GE(result.percent_used, 99);
  EXPECT_LE(result.queue_max, 70ms);
}

TEST_F(SendWindowTest, FillsANarrowLinkWithAShortQueue) {
  SetLink(kNarrowestLink, 1ms);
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
  SetLink(kNarrowestLink, 1ms);
  Ping();
  EXPECT_LE(Run(10min).queue_max, 310ms);
}

TEST_F(SendWindowTest, LinkThatDeliversInBurstsDoesNotLookFast) {
  SetLink(kNarrowestLink, 1ms);
  in_bursts_ = true;
  Ping();
  EXPECT_LE(Run(4s).queue_max, 110ms);
}

TEST_F(SendWindowTest, BurstThroughAShaperDoesNotLookFast) {
  window_.OnSent(16 * model::kKiB);
  Ping();
  SetLink(kNarrowestLink, 1ms);
  EXPECT_LE(Run(2s).queue_max, 110ms);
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

TEST_F(SendWindowTest, MuchLongerRouteDoesNotCollapseIt) {
  SetLink(100'000'000, 1ms);
  Ping();
  Run(1s);
  for (const base::Duration round_trip : {240ms, 600ms}) {
    SetLink(100'000'000, round_trip);
    Run(12 * round_trip);
    const Result result = Run(20s);
    // It carries at least what the link does in one span with each round trip.
    EXPECT_GE(result.percent_used, 100 * WindowFloor::kTrainSpan / round_trip);
    EXPECT_LE(result.queue_max, 110ms);
  }
}

TEST_F(SendWindowTest, LargeWriteCrossesALongerRouteInAFewRoundTrips) {
  SetLink(100'000'000, 1ms);
  Ping();
  SetLink(100'000'000, 600ms);
  Run(10 * 600ms);
  EXPECT_GE(window_.acknowledged(), 200'000u);
}

TEST_F(SendWindowTest, NarrowLinkKeepsAShortQueueOnALongerRoute) {
  SetLink(kNarrowestLink, 1ms);
  Ping();
  SetLink(kNarrowestLink, 300ms);
  EXPECT_LE(Run(60s).queue_max, 110ms);
}

TEST_F(SendWindowTest, LinkThatDeliversInBurstsDoesNotRaiseTheFloorWithoutEnd) {
  SetLink(kNarrowestLink, 1ms);
  in_bursts_ = true;
  Ping();
  EXPECT_LE(Run(10min).queue_max, 400ms);
}

TEST_F(SendWindowTest, JitterDoesNotCollapseIt) {
  SetLink(100'000'000, 1ms);
  Ping();
  for (const base::Duration jitter : {100ms, 200ms, 400ms}) {
    jitter_ = jitter;
    Run(10s);
    EXPECT_GE(Run(60s).percent_used, 10) << jitter / 1ms;
  }
}

TEST_F(SendWindowTest, StarvedPeerDoesNotCollapseIt) {
  SetLink(100'000'000, 1ms);
  Ping();
  for (const base::Duration stall : {100ms, 300ms}) {
    stall_ = stall;
    Run(10s);
    EXPECT_GE(Run(60s).percent_used, 10) << stall / 1ms;
  }
}

TEST_F(SendWindowTest, OnePauseOfThePeerDoesNotLengthenTheQueue) {
  SetLink(kNarrowestLink, 1ms);
  Ping();
  SetLink(kNarrowestLink, 4s);
  Ping();
  SetLink(kNarrowestLink, 1ms);
  EXPECT_LE(Run(4s).queue_max, 110ms);
}

// After TCP has sent a lost packet again, the answers to all data behind it arrive together.
TEST_F(SendWindowTest, LostPacketDoesNotMakeANarrowLinkLookFast) {
  SetLink(kNarrowestLink, 1ms);
  Ping();
  std::vector<uint64_t> pings;
  for (int i = 0; i < 4; ++i) {
    window_.OnSent(SendWindow::kBytesMin / 4);
    pings.push_back(window_.OnPing(now_));
  }
  now_ = now_ + 500ms;
  for (const uint64_t ping : pings) window_.OnPingAck(now_, ping);
  EXPECT_EQ(window_.Size(now_), SendWindow::kBytesMin);
}

// Returns the longest queue, after the first ten seconds, on a link that connections with these
// round trips keep full. Each route is `detour` longer after the first ping. Answers are often held
// back for up to `hold_ms`, as they are behind a lost packet.
base::Duration QueueOfSharedLink(int64_t bytes_per_second,
                                 const std::vector<base::Duration>& round_trips,
                                 base::Duration detour, uint64_t hold_ms = 0) {
  struct Connection {
    SendWindow window{200ms};
    base::Duration round_trip;
    std::deque<std::pair<base::Instant, uint64_t>> answers;
  };
  const base::Instant start{1h};
  std::vector<Connection> connections;
  for (const base::Duration round_trip : round_trips) {
    SendWindow& window = connections.emplace_back().window;
    window.OnPingAck(start, window.OnPing(start - round_trip));
    connections.back().round_trip = round_trip + detour;
  }
  base::Instant free_at = start;
  base::Duration queue_max{0};
  base::Instant held_until = start;
  base::Rng rng(1);
  for (base::Instant now = start; now < start + 5min; now = now + 1ms) {
    free_at = std::max(free_at, now);
    const bool passes = now >= held_until;
    if (passes && hold_ms > 0 && rng.Below(50) == 0) {
      held_until = now + 1ms * static_cast<int64_t>(rng.Below(hold_ms));
    }
    for (auto& [window, round_trip, answers] : connections) {
      for (; passes && !answers.empty() && answers.front().first <= now; answers.pop_front()) {
        window.OnPingAck(now, answers.front().second);
      }
      for (size_t bytes = 1; bytes > 0;) {
        if (window.BytesUntilPing(now) == 0) {
          answers.emplace_back(free_at + round_trip, window.OnPing(now));
        }
        bytes = std::min(window.Room(now), window.BytesUntilPing(now));
        window.OnSent(bytes);
        free_at = free_at + base::Duration(1s) * static_cast<int64_t>(bytes) / bytes_per_second;
      }
    }
    if (now > start + 10s) queue_max = std::max(queue_max, free_at - now);
  }
  return queue_max;
}

TEST(SendWindows, ThatShareALinkDoNotOutbidEachOther) {
  for (const int64_t rate : {kNarrowestLink / 8, kNarrowestLink / 4}) {
    EXPECT_LE(QueueOfSharedLink(rate, {1ms, 1ms}, 0ms), 400ms) << rate;
    EXPECT_LE(QueueOfSharedLink(rate, {1ms, 1ms, 30ms, 100ms}, 0ms), 400ms) << rate;
    EXPECT_LE(QueueOfSharedLink(rate, {1ms, 1ms, 30ms, 30ms}, 250ms), 400ms) << rate;
  }
}

// The bound is below the default time after which a leader without answers steps down.
TEST(SendWindows, OnANarrowLinkThatLosesPacketsCauseNoElection) {
  for (const uint64_t hold_ms : {100u, 200u, 300u}) {
    EXPECT_LE(QueueOfSharedLink(kNarrowestLink / 8, {1ms, 1ms}, 0ms, hold_ms), 600ms) << hold_ms;
  }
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
  EXPECT_EQ(window_.Size(now_), SendWindow::kBytesMin);
}

TEST_F(SendWindowTest, AsksForAPingAfterHalfOfTheSmallestWindowOrAQuarterOfALargeOne) {
  window_.OnSent(SendWindow::kBytesMin / 2 - 1);
  EXPECT_EQ(window_.BytesUntilPing(now_), 1u);
  window_.OnSent(4 * SendWindow::kBytesMin);
  EXPECT_EQ(window_.BytesUntilPing(now_), 0u);
  window_.OnPingAck(now_, window_.OnPing(now_));
  EXPECT_EQ(window_.BytesUntilPing(now_), window_.Size(now_) / 4);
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
