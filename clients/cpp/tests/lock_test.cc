#include "pando/client/lock.h"

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <future>
#include <latch>

#include "log_lines.h"
#include "pando/v1/lock.grpc.pb.h"
#include "world.h"

namespace pando::client {
namespace {

using Locks = World;

TEST_F(Locks, FencingTokensIncreaseWithEachHolder) {
  const auto ann = World::Connect(), bob = World::Connect();
  const std::string name = root_ + "/lock";
  auto first = Must(ann->Lock(name, {}, {.timeout = seconds(0)}));
  EXPECT_THAT(bob->Lock(name, {}, {.timeout = seconds(0)}), FailedWith(Reason::kTimeout));
  auto waiting =
      std::async(std::launch::async, [&] { return bob->Lock(name, {}, {.timeout = seconds(10)}); });
  const int64_t token = first->fencing_token();
  first.reset();
  const auto second = Must(waiting.get());
  EXPECT_GT(second->fencing_token(), token);
  EXPECT_TRUE(second->Release().ok());
  Must(ann->Lock(name, {}, {.timeout = seconds(0)}));
}

TEST_F(Locks, WaitForTheOwnSessionIsLogged) {
  LogLines log;
  const auto ann = World::Connect({.log = log.Sink()}), bob = World::Connect();
  const std::string own = root_ + "/own", foreign = root_ + "/foreign";
  const auto wait_for = [&](const std::string& name) {
    return std::async(std::launch::async, [&ann, name] { return ann->Lock(name); });
  };
  EXPECT_TRUE(Must(ann->Lock(foreign))->Release().ok());
  auto foreign_hold = Must(bob->Lock(foreign));
  // This wait begins first, so a warning of it would also come first.
  auto first = wait_for(foreign);
  auto own_hold = Must(ann->Lock(own));
  auto second = wait_for(own);
  EXPECT_TRUE(Eventually(
      [&] { return log.Count("WARNING .* waits for " + own + ", which the same session") == 1; }));
  EXPECT_EQ(log.Count(foreign), 0);
  foreign_hold.reset();
  own_hold.reset();
  Must(first.get());
  Must(second.get());
}

// The session's thread must not wait.
TEST_F(Locks, LockDroppedInACallbackIsReleased) {
  const auto ann = World::Connect(), bob = World::Connect();
  const std::string name = root_ + "/lock";
  auto lock = Must(ann->Lock(name, {}, {.timeout = seconds(0)}));
  ann->AsyncGet(GetOf(root_), [&](const absl::StatusOr<v1::GetResponse>&) { lock.reset(); });
  Must(bob->Lock(name, {}, {.timeout = seconds(10)}));
}

TEST_F(Locks, ForkedProcessHoldsNothingAndReleasesNothing) {
  auto session = World::Connect();
  auto lock = Must(session->Lock(root_));
  const pid_t child = fork();
  if (child == 0) {
    if (lock->is_held() || !lock->lost().stop_requested() || session->Lock(root_).ok()) _exit(1);
    lock.reset();
    session.reset();
    _exit(0);
  }
  int status = -1;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  EXPECT_THAT(session->Lock(root_, {}, {.timeout = seconds(0)}), FailedWith(Reason::kTimeout));
  EXPECT_TRUE(lock->is_held());
}

TEST_F(Locks, AcceptsAnUnlimitedTimeout) {
  const auto session = World::Connect();
  Must(session->Lock(root_ + "/lock", {}, {.timeout = std::chrono::milliseconds::max()}));
}

// More calls than a connection has streams must not keep the lock's holder from releasing it.
TEST_F(Locks, WaitingForLocks) {
  constexpr int kCalls = 1'100;
  const auto session = World::Connect(), holder = World::Connect();
  const auto held = Must(holder->Lock(root_ + "/lock", {}, {.timeout = seconds(0)}));
  const auto own = Must(session->Lock(root_ + "/own", {}, {.timeout = seconds(0)}));
  std::atomic<int> refused = 0;
  std::latch answered(kCalls);
  v1::LockRequest request;
  request.set_name(root_ + "/lock");
  // Each call is a reader with a place of its own, so that the calls do not compete for one place.
  request.set_mode(v1::LOCK_MODE_SHARED);
  for (int i = 0; i < kCalls; ++i) {
    request.set_claim_id(i + 1);
    session->AsyncCall(&v1::LockService::Stub::PrepareAsyncLock, request,
                       Callback<v1::LockResponse>([&](absl::StatusOr<v1::LockResponse> response) {
                         if (ReasonOf(response.status()) == Reason::kOverloaded) ++refused;
                         answered.count_down();
                       }));
  }
  Takes(seconds(0), seconds(5), [&] { EXPECT_TRUE(own->Release().ok()); });
  EXPECT_EQ(refused, kCalls - 500);
  EXPECT_TRUE(held->Release().ok());
  answered.wait();
}

// The holder's lease ends before the servers expire the session.
TEST_F(Locks, DisconnectedHolderLearnsOfTheLossFirst) {
  const std::string front = Front(1);
  const auto ann = World::Connect({.endpoints = {front}, .session_timeout = seconds(2)});
  const auto bob = World::Connect();
  const auto held = Must(ann->Lock(root_ + "/lock", {}, {.timeout = seconds(0)}));
  const auto events = ann->Events();
  auto next = std::async(std::launch::async, [&] {
    Must(bob->Lock(root_ + "/lock", {}, {.timeout = seconds(20)}));
    return Clock::now();
  });
  Ask("silence " + front);
  EXPECT_TRUE(Until(events.get(), SessionEvent::kLost, milliseconds(2500)));
  const Clock::time_point known = Clock::now();
  EXPECT_LT(known, next.get());
}

// A client that has lost its lock must not change anything that the lock protects.
TEST_F(Locks, GuardedWriteRequiresTheLock) {
  const auto session = World::Connect();
  const auto lock = Must(session->Lock(root_ + "/lock", {}, {.timeout = seconds(0)}));
  v1::TransactRequest guarded;
  *guarded.add_compares() = lock->Guard();
  *guarded.add_then_operations()->mutable_set() = SetOf(root_, "x");
  EXPECT_TRUE(Must(session->Transact(guarded)).compared_true());
  EXPECT_TRUE(lock->Release().ok());
  EXPECT_THAT(session->Transact(guarded), FailedWith(Reason::kCompareFailed));
}

TEST_F(Locks, ResigningElectsTheNextCandidate) {
  const auto ann = World::Connect(), bob = World::Connect();
  const std::string name = root_ + "/election";
  const auto first = Must(ann->Campaign(name, {.data = "ann", .timeout = seconds(0)}));
  auto standing = std::async(std::launch::async, [&] {
    return bob->Campaign(name, {.data = "bob", .timeout = seconds(10)});
  });
  EXPECT_TRUE(first->Resign().ok());
  const auto second = Must(standing.get());
  EXPECT_GT(second->fencing_token(), first->fencing_token());
  EXPECT_EQ(Must(bob->Get(GetOf(second->ownership_path()))).data(), "bob");
}

}  // namespace
}  // namespace pando::client
