#include "io/inbox.h"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <future>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "io/testing/drain.h"
#include "model/limits.h"

namespace pando::io {
namespace {

using HandledBy = Inbox::HandledBy;

constexpr base::Duration kLong = std::chrono::hours(1);

base::Instant Now() { return {std::chrono::steady_clock::now().time_since_epoch()}; }

Event Numbered(uint64_t id) { return Persisted{raft::AppendId(id)}; }

RequestBatch Requests(size_t count) {
  RequestBatch batch;
  batch.requests.resize(count);
  return batch;
}

// Counts the turns on lending threads, and the events in them.
class InboxTest : public testing::Test {
 protected:
  void LendTurns() {
    inbox_.SetTurn([this](std::vector<Event>* events) {
      ++lent_turns_;
      lent_events_ += events->size();
      events->clear();
      if (in_turn_) in_turn_();
      return due_;
    });
  }
  // Returns the number of events that the core's own thread finds.
  size_t Drained(base::Duration timeout = base::Duration(0)) {
    std::vector<Event> events;
    Drain(&inbox_, timeout, &events);
    return events.size();
  }

  Inbox inbox_;
  size_t lent_turns_ = 0;
  size_t lent_events_ = 0;
  std::function<void()> in_turn_;
  base::Instant due_ = Now() + 2 * kLong;  // later than a sleeping core wakes up by itself
};

TEST_F(InboxTest, LendRunsTurnOnCallingThread) {
  LendTurns();
  inbox_.Post(Numbered(1), HandledBy::kCaller);
  inbox_.Post(Numbered(2), HandledBy::kCaller);
  inbox_.RunInline();
  EXPECT_EQ(lent_turns_, 1u);
  EXPECT_EQ(lent_events_, 2u);
}

TEST_F(InboxTest, LendWithoutEventsRunsNoTurn) {
  LendTurns();
  inbox_.RunInline();
  EXPECT_EQ(lent_turns_, 0u);
}

TEST_F(InboxTest, LendRunsNoTurnWhileCoreHasTurn) {
  LendTurns();
  EXPECT_EQ(Drained(), 0u);  // the core's own thread has the turn from here on
  inbox_.Post(Numbered(1), HandledBy::kCaller);
  inbox_.RunInline();
  EXPECT_EQ(lent_turns_, 0u);
  EXPECT_EQ(Drained(), 1u);
}

TEST_F(InboxTest, EventsDuringLentTurnGetAnotherTurn) {
  LendTurns();
  in_turn_ = [this] {
    if (lent_turns_ > 1) return;
    inbox_.Post(Numbered(2));
    inbox_.Post(Numbered(3), HandledBy::kCaller);
    inbox_.RunInline();
    EXPECT_EQ(lent_turns_, 1u);
  };
  inbox_.Post(Numbered(1), HandledBy::kCaller);
  inbox_.RunInline();
  EXPECT_EQ(lent_turns_, 2u);
  EXPECT_EQ(lent_events_, 3u);
}

TEST_F(InboxTest, LimitsConsecutiveLentTurns) {
  LendTurns();
  in_turn_ = [this] { inbox_.Post(Numbered(2)); };
  inbox_.Post(Numbered(1), HandledBy::kCaller);
  inbox_.RunInline();
  EXPECT_EQ(lent_turns_, Inbox::kInlineTurnsMax);
  EXPECT_EQ(Drained(), 1u);
}

TEST_F(InboxTest, LeavesManyRequestsDuringLentTurnToCore) {
  LendTurns();
  in_turn_ = [this] {
    ASSERT_TRUE(
        inbox_.TryPost(Requests(Inbox::kInlineRequestsMax + 1), nullptr, HandledBy::kCaller));
  };
  inbox_.Post(Numbered(1), HandledBy::kCaller);
  inbox_.RunInline();
  EXPECT_EQ(lent_turns_, 1u);
  EXPECT_EQ(Drained(), 1u);
}

TEST_F(InboxTest, LeavesManyRequestsToCore) {
  LendTurns();
  ASSERT_TRUE(inbox_.TryPost(Requests(Inbox::kInlineRequestsMax + 1), nullptr, HandledBy::kCaller));
  inbox_.RunInline();
  EXPECT_EQ(lent_turns_, 0u);
  EXPECT_EQ(Drained(kLong), 1u);
  EXPECT_EQ(Drained(), 0u);
}

TEST_F(InboxTest, LendAcceptsRequestsUpToLimit) {
  LendTurns();
  ASSERT_TRUE(inbox_.TryPost(Requests(Inbox::kInlineRequestsMax), nullptr, HandledBy::kCaller));
  inbox_.RunInline();
  EXPECT_EQ(lent_turns_, 1u);
}

TEST_F(InboxTest, LentTurnNotifiesWaitingPosters) {
  LendTurns();
  bool room = false;
  ASSERT_TRUE(inbox_.TryPost(Requests(1), nullptr, HandledBy::kCaller));
  ASSERT_FALSE(inbox_.TryPost(Requests(model::kInboxRequestsMax), [&] { room = true; }));
  inbox_.RunInline();
  EXPECT_TRUE(room);
}

TEST_F(InboxTest, LendDiesIfCallerHoldsLock) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  LendTurns();
  base::Mutex mutex;
  EXPECT_DEATH(
      {
        base::MutexLock lock(&mutex);
        inbox_.RunInline();
      },
      "locks_held");
}

// The tests below have a core thread that sleeps. Just before that, the thread reads a clock that
// tells the test to continue. If the thread is not woken, the test hangs.
class SleepingCore : public InboxTest {
 protected:
  ~SleepingCore() override {
    if (thread_.joinable()) thread_.join();
  }
  void Sleep() {
    thread_ = std::thread([this] {
      std::vector<Event> events;
      const auto clock = [this] {
        if (!looked_) about_to_sleep_.set_value();
        looked_ = true;
        return Now();
      };
      inbox_.Take(clock, Now() + kLong, &events);
      found_.set_value(events.size());
    });
    about_to_sleep_.get_future().wait();
  }
  size_t Found() { return found_.get_future().get(); }

  std::thread thread_;
  bool looked_ = false;
  std::promise<void> about_to_sleep_;
  std::promise<size_t> found_;
};

TEST_F(SleepingCore, IsWokenByAPost) {
  LendTurns();
  Sleep();
  inbox_.Post(Numbered(1));
  EXPECT_EQ(Found(), 1u);
}

TEST_F(SleepingCore, IsWokenByPostAfterPostByCaller) {
  LendTurns();
  Sleep();
  inbox_.Post(Numbered(1), HandledBy::kCaller);
  inbox_.Post(Numbered(2));
  EXPECT_EQ(Found(), 2u);
}

TEST_F(SleepingCore, IsWokenIfLendCannotRunTurn) {
  Sleep();
  inbox_.Post(Numbered(1), HandledBy::kCaller);
  inbox_.RunInline();
  EXPECT_EQ(Found(), 1u);
}

TEST_F(SleepingCore, IsWokenForEventsLeftByLentTurn) {
  LendTurns();
  in_turn_ = [this] { inbox_.Post(Numbered(2)); };
  Sleep();
  inbox_.Post(Numbered(1), HandledBy::kCaller);
  inbox_.RunInline();
  EXPECT_EQ(Found(), 1u);
}

TEST_F(SleepingCore, IsWokenIfLentTurnSetsEarlierDeadline) {
  LendTurns();
  Sleep();
  due_ = Now();
  inbox_.Post(Numbered(1), HandledBy::kCaller);
  inbox_.RunInline();
  EXPECT_EQ(Found(), 0u);
  EXPECT_EQ(lent_turns_, 1u);
}

TEST_F(SleepingCore, WaitsForTheEndOfALentTurn) {
  LendTurns();
  std::future<size_t> found = found_.get_future();
  in_turn_ = [&] {
    inbox_.Post(Numbered(2));
    thread_ = std::thread([this] { found_.set_value(Drained(kLong)); });
    EXPECT_EQ(found.wait_for(std::chrono::milliseconds(20)), std::future_status::timeout);
  };
  inbox_.Post(Numbered(1), HandledBy::kCaller);
  inbox_.RunInline();
  EXPECT_EQ(found.get(), 1u);
}

}  // namespace
}  // namespace pando::io
