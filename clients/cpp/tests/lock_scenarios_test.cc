// The scenarios of locks and elections.
#include <atomic>
#include <future>
#include <mutex>
#include <stop_token>
#include <thread>

#include "pando/client/lock.h"
#include "pando/client/observer.h"
#include "pando/client/registration.h"
#include "pando/client/transaction.h"
#include "pando/v1/lock.grpc.pb.h"
#include "pando/v1/tree.grpc.pb.h"
#include "world.h"

namespace pando::client {
namespace {

class Queues : public World {
 protected:
  using Taken = absl::StatusOr<std::unique_ptr<Lock>>;

  std::string name() const { return root_ + "/queue"; }

  std::future<Taken> Begin(Session* session, LockMode mode = {}, const WaitOptions& options = {}) {
    return std::async(std::launch::async,
                      [=, this] { return session->Lock(name(), mode, options); });
  }

  v1::DescribeResponse Describe(Session* session) {
    v1::DescribeRequest request;
    request.set_name(name());
    return Must(session->Call(&v1::LockService::Stub::PrepareAsyncDescribe, request,
                              {.timeout = seconds(10), .linearizable = true}));
  }

  bool Waiting(Session* session, int64_t count) {
    return Eventually([&] { return Describe(session).waiting_count() == count; });
  }
};

// Keeps a session's thread from running, as a pause of the process does, until it is destroyed.
class Stall {
 public:
  // The session needs this interceptor, which is the only foreign code on its thread.
  static Interceptors Hook() {
    return OnEachRpc([](const std::string& method) {
      if (!method.ends_with("/WhoAmI")) return;
      stalled_.Put({true});
      const std::lock_guard wait(mutex_);
    });
  }

  explicit Stall(Session* session) {
    session->AsyncCall(&v1::TreeService::Stub::PrepareAsyncWhoAmI, v1::WhoAmIRequest(),
                       Callback<v1::WhoAmIResponse>([](const auto&) {}));
    Must(stalled_.Next(kPatience));
  }

 private:
  static inline Feed<bool> stalled_;
  static inline std::mutex mutex_;
  const std::lock_guard<std::mutex> lock_{mutex_};
};

constexpr LockMode kAlone;
const WaitOptions kOnce = {.timeout = seconds(0)};

TEST_F(Queues, LockExcludes) {
  const auto ann = Connect(), bob = Connect();
  std::atomic<int> inside = 0;
  std::atomic<int64_t> token = 0;
  const auto work = [&](Session* session) {
    for (int i = 0; i < 10; ++i) {
      const auto lock = Must(session->Lock(name()));
      ASSERT_NE(lock, nullptr);
      EXPECT_EQ(++inside, 1);
      EXPECT_LT(token.exchange(lock->fencing_token()), lock->fencing_token());
      const Transaction guarded = Transaction().If(lock->Guard()).Set(root_, "x");
      EXPECT_TRUE(Must(session->Transact(guarded)).compared_true());
      --inside;
      EXPECT_TRUE(lock->Release().ok());
      EXPECT_TRUE(lock->Release().ok());
      EXPECT_THAT(session->Transact(guarded), FailedWith(Reason::kCompareFailed));
      EXPECT_FALSE(lock->is_held());
      EXPECT_FALSE(lock->lost().stop_requested());
    }
  };
  const std::jthread one(work, ann.get()), two(work, ann.get()), three(work, bob.get());
}

TEST_F(Queues, LockShared) {
  const auto session = Connect();
  auto first = Must(session->Lock(name(), LockMode::Shared(), kOnce));
  auto second = Must(session->Lock(name(), LockMode::Shared(), kOnce));
  auto writing = Begin(session.get());
  EXPECT_TRUE(Waiting(session.get(), 1));
  auto reading = Begin(session.get(), LockMode::Shared());
  EXPECT_TRUE(Waiting(session.get(), 2));
  EXPECT_TRUE(first->Release().ok());
  EXPECT_EQ(Describe(session.get()).waiting_count(), 2);
  second.reset();
  auto writer = Must(writing.get());
  EXPECT_EQ(Describe(session.get()).waiting_count(), 1);
  writer.reset();
  Must(reading.get());
}

TEST_F(Queues, LockPermits) {
  const auto session = Connect();
  const LockMode two = LockMode::Permits(2);
  const auto first = Must(session->Lock(name(), two, kOnce));
  auto second = Must(session->Lock(name(), two, kOnce));
  auto third = Begin(session.get(), two);
  EXPECT_TRUE(Waiting(session.get(), 1));
  for (const int permits : {3, 0, 1'001}) {
    EXPECT_THAT(session->Lock(name(), LockMode::Permits(permits), kOnce),
                FailedWith(Reason::kInvalidArgument));
  }
  second.reset();
  Must(third.get());
  EXPECT_TRUE(first->is_held());
}

TEST_F(Queues, LockWaits) {
  const int server = Follower();
  const auto holder = Connect({.endpoints = Rest(server)});
  const auto waiter = Connect({.endpoints = First(server),
                               .operation_timeout = milliseconds(300),
                               .attempt_timeout = seconds(20)});
  auto held = Must(holder->Lock(name()));
  EXPECT_THAT(waiter->Lock(name(), kAlone, {.timeout = milliseconds(50)}),
              FailedWith(Reason::kTimeout));
  EXPECT_TRUE(Waiting(holder.get(), 0));
  auto waiting = Begin(waiter.get());
  EXPECT_TRUE(Waiting(holder.get(), 1));
  EXPECT_EQ(waiting.wait_for(milliseconds(600)), std::future_status::timeout);
  const auto events = waiter->Events();
  Kill(server);
  EXPECT_TRUE(Until(events.get(), SessionEvent::kReconnected, seconds(20)));
  held.reset();
  Must(waiting.get());
}

TEST_F(Queues, LockAttemptArrivesLate) {
  const std::string front = AskEndpoint("strand 1 " + root_);
  const auto session = Connect({.endpoints = {front}});
  EXPECT_TRUE(Must(session->Lock(root_))->Release().ok());
  Ask("deliver " + front);
  EXPECT_TRUE(session->Lock(root_, {}, kOnce).ok());
}

TEST_F(Queues, LockCancelled) {
  const auto holder = Connect(), waiter = Connect();
  const auto held = Must(holder->Lock(name()));
  std::stop_source stop;
  auto waiting = Begin(waiter.get(), kAlone, {.stop = stop.get_token()});
  EXPECT_TRUE(Waiting(holder.get(), 1));
  stop.request_stop();
  EXPECT_THAT(waiting.get(), FailedWith(Reason::kClosed));
  EXPECT_TRUE(Waiting(holder.get(), 0));
  EXPECT_TRUE(held->Release().ok());
  EXPECT_FALSE(Describe(holder.get()).has_holder());
}

TEST_F(Queues, WaiterWhosePlaceIsDeletedWaitsAgain) {
  const auto session = Connect();
  auto held = Must(session->Lock(name()));
  auto waiting = Begin(session.get());
  ASSERT_TRUE(Waiting(session.get(), 1));
  const v1::LockPlace place = Describe(session.get()).waiting(0);
  Must(session->Delete(DeleteOf(place.ownership_path())));
  held.reset();
  EXPECT_GT(Must(waiting.get())->fencing_token(), place.fencing_token());
}

TEST_F(Queues, PlaceDeletedBetweenGrantAndWatchWaitsAgain) {
  const auto holder = Connect({.endpoints = First(1)});
  const auto waiter = Connect({.endpoints = First(1), .interceptors = Stall::Hook()});
  const auto held = Must(holder->Lock(name()));
  auto waiting = Begin(waiter.get());
  ASSERT_TRUE(Waiting(holder.get(), 1));
  v1::LockPlace place;
  {
    const Stall stall(waiter.get());
    EXPECT_TRUE(held->Release().ok());
    place = Describe(holder.get()).holder();
    Must(holder->Delete(DeleteOf(place.ownership_path())));
  }
  const auto lock = Must(waiting.get());
  ASSERT_NE(lock, nullptr);
  EXPECT_GT(lock->fencing_token(), place.fencing_token());
  EXPECT_TRUE(lock->is_held());
}

TEST_F(Queues, LockIsNotHeldBeyondTheLease) {
  const auto session = Connect({.session_timeout = seconds(2), .interceptors = Stall::Hook()});
  const auto lock = Must(session->Lock(name()));
  const Stall stall(session.get());
  EXPECT_TRUE(Eventually([&] { return session->time_left() == milliseconds(0); }));
  EXPECT_FALSE(lock->is_held());
}

TEST_F(Queues, NodeIsNotRegisteredBeyondTheLease) {
  const auto session = Connect({.session_timeout = seconds(2), .interceptors = Stall::Hook()});
  const auto registration = Must(session->Register(name(), "address"));
  ASSERT_TRUE(registration->is_registered());
  const Stall stall(session.get());
  EXPECT_TRUE(Eventually([&] { return session->time_left() == milliseconds(0); }));
  EXPECT_FALSE(registration->is_registered());
}

TEST_F(Queues, BlockedInterceptorIsNoSilentServer) {
  const auto session = Connect({.session_timeout = seconds(12), .interceptors = Stall::Hook()});
  const auto events = session->Events();
  EXPECT_EQ(Must(events->Next(kPatience)), SessionEvent::kConnected);
  std::promise<absl::Status> written;
  session->AsyncSet(SetOf(root_), [&](const auto& set) { written.set_value(set.status()); },
                    {.timeout = kPatience});
  {
    const Stall stall(session.get());
    std::this_thread::sleep_for(session->timeout() / 2 + milliseconds(100));
  }
  EXPECT_TRUE(written.get_future().get().ok());
  EXPECT_EQ(events->size(), 0U);
}

TEST_F(Queues, UnreadableRegistrationComesBack) {
  const auto session = Connect({.default_acl = {"world:anyone:w"}}), other = Connect();
  const auto registration = Must(session->Register(name()));
  Must(other->Delete(name()));
  EXPECT_TRUE(Eventually([&] { return Must(other->Children(root_)).size() == 1; }));
  EXPECT_TRUE(Eventually([&] { return registration->is_registered(); }));
}

TEST_F(Queues, WaiterKeepsPosition) {
  const std::string front = Front(1);
  const auto holder = Connect();
  const auto waiter = Connect(
      {.endpoints = {front}, .session_timeout = seconds(60), .interceptors = Stall::Hook()});
  const auto held = Must(holder->Lock(name()));
  auto waiting = Begin(waiter.get());
  ASSERT_TRUE(Waiting(holder.get(), 1));
  const int64_t token = Describe(holder.get()).waiting(0).fencing_token();
  // The server deletes this second place some time after its call has broken, because the request
  // lacks keep_place. The first place must outlast it.
  v1::LockRequest request;
  request.set_name(name());
  request.set_claim_id(1'000);
  waiter->AsyncCall(&v1::LockService::Stub::PrepareAsyncLock, request,
                    Callback<v1::LockResponse>([](const auto&) {}), {.timeout = 3 * kPatience});
  ASSERT_TRUE(Waiting(holder.get(), 2));
  {
    const Stall stall(waiter.get());
    Ask("cut " + front);
    EXPECT_TRUE(Waiting(holder.get(), 1));
  }
  EXPECT_TRUE(held->Release().ok());
  const auto lock = Must(waiting.get());
  ASSERT_NE(lock, nullptr);
  EXPECT_EQ(lock->fencing_token(), token);
}

TEST_F(Queues, HiddenPlace) {
  const auto holder = Connect(), waiter = Connect();
  const auto held = Must(holder->Lock(name()));
  auto waiting = Begin(waiter.get());
  ASSERT_TRUE(Waiting(holder.get(), 1));
  const std::string place = Describe(holder.get()).waiting(0).ownership_path();
  Must(holder->SetAcl(SetAclOf(place, "world:anyone:w")));
  EXPECT_TRUE(held->Release().ok());
  const auto lock = Must(waiting.get());
  ASSERT_NE(lock, nullptr);
  EXPECT_TRUE(lock->is_held());
  Must(holder->Delete(DeleteOf(place)));
  EXPECT_TRUE(Eventually([&] { return ReasonOf(lock->loss()) == Reason::kNoNode; }));
}

TEST_F(Queues, LockLost) {
  const std::string front = Front(1);
  const auto other = Connect();
  auto session = Connect({.endpoints = {front}, .session_timeout = seconds(4)});
  const auto deleted = Must(session->Lock(name()));
  EXPECT_TRUE(deleted->is_held());
  Must(other->Delete(DeleteOf(deleted->ownership_path())));
  EXPECT_TRUE(Eventually([&] { return deleted->lost().stop_requested(); }));
  EXPECT_EQ(ReasonOf(deleted->loss()), Reason::kNoNode);
  EXPECT_TRUE(deleted->Release().ok());

  const auto cut_off = Must(session->Lock(name()));
  Ask("silence " + front);
  EXPECT_TRUE(Eventually([&] { return cut_off->lost().stop_requested(); }));
  EXPECT_EQ(ReasonOf(cut_off->loss()), Reason::kSessionExpired);
  EXPECT_FALSE(cut_off->is_held());
  session.reset();
  EXPECT_TRUE(cut_off->Release().ok());
}

TEST_F(Queues, Election) {
  const int server = Follower();
  const auto watcher = Connect({.endpoints = First(server), .attempt_timeout = seconds(20)});
  const auto ann = Connect({.endpoints = Rest(server)}), bob = Connect({.endpoints = Rest(server)});
  EXPECT_THAT(watcher->Observe("no-slash"), FailedWith(Reason::kInvalidPath));
  const auto observer = Must(watcher->Observe(name()));
  const auto next = [&] {
    const auto leader = Must(observer->Next(seconds(20)));
    return leader ? leader->data() : "nobody";
  };
  EXPECT_EQ(next(), "nobody");
  const auto first = Must(ann->Campaign(name(), {.data = "ann"}));
  EXPECT_EQ(next(), "ann");
  auto standing =
      std::async(std::launch::async, [&] { return bob->Campaign(name(), {.data = "bob"}); });
  EXPECT_TRUE(Waiting(ann.get(), 1));
  EXPECT_TRUE(first->Proclaim("ann:2").ok());
  EXPECT_EQ(next(), "ann:2");
  EXPECT_EQ(Must(ann->Leader(name()))->fencing_token(), first->fencing_token());
  const auto events = watcher->Events();
  Kill(server);
  EXPECT_TRUE(Until(events.get(), SessionEvent::kReconnected, seconds(20)));
  EXPECT_TRUE(first->Resign().ok());
  EXPECT_EQ(ReasonOf(first->Proclaim("late")), Reason::kNoNode);
  const auto second = Must(standing.get());
  EXPECT_EQ(next(), "bob");
  bob->Close();
  EXPECT_TRUE(second->lost().stop_requested());
  EXPECT_EQ(next(), "nobody");
  EXPECT_FALSE(Must(watcher->Leader(name())).has_value());
  watcher->Close();
  EXPECT_THAT(observer->Next(), FailedWith(Reason::kClosed));
}

}  // namespace
}  // namespace pando::client
