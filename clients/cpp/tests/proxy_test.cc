// A proxy that balances each call lets the heartbeats through, while other calls hang or fail.
#include <atomic>
#include <future>
#include <map>
#include <optional>

#include "pando/client/internal/sessionless.h"
#include "pando/client/lock.h"
#include "pando/client/observer.h"
#include "pando/client/registration.h"
#include "pando/client/transaction.h"
#include "pando/client/tree_cache.h"
#include "pando/v1/election.grpc.pb.h"
#include "silence_limit.h"
#include "steered_proxy.h"
#include "world.h"

namespace pando::client {
namespace {

class BehindAProxy : public World {
 protected:
  void SetUp() override {
    World::SetUp();
    server_ = endpoints()[Leader() - 1];
    front_ = Front(Leader());
    proxy_.emplace(std::vector{server_, front_});
  }

  bool HasPlaces(Session* session, const std::string& name, size_t count) {
    return Eventually([&] {
      const auto places = session->Children(name);
      return places.ok() && places->size() == count;
    });
  }

  std::string server_;
  std::string front_;  // leads to the same server, until a test silences it
  std::optional<SteeredProxy> proxy_;
};

TEST(SilenceLimit, DoublesUpToEightTimesItsBaseUntilItIsReset) {
  SilenceLimit limit;
  for (const int expected : {1, 2, 4, 8, 8}) {
    EXPECT_EQ(limit.Of(seconds(1)), seconds(expected));
    limit.Double();
  }
  limit.Reset();
  EXPECT_EQ(limit.Of(seconds(1)), seconds(1));
}

// The time counts although the caller of the unanswered operation has given up.
TEST_F(BehindAProxy, SilentPipeline) {
  proxy_->Steer("Pipeline", front_);
  const auto session = Connect(proxy_->Through({.session_timeout = seconds(16)}));
  const auto events = session->Events();
  proxy_->Steer("Pipeline", server_);
  Ask("silence " + front_);
  EXPECT_THAT(session->Set(root_, "lost", {.timeout = milliseconds(100)}),
              FailedWith(Reason::kTimeout));
  ASSERT_TRUE(Until(events.get(), SessionEvent::kReconnected, seconds(8) + kPatience));
  EXPECT_EQ(Must(session->Set(root_, "kept")).stat().version(), 1);
}

// One test has all these calls, because each takes 20 or 30 s to notice the silence.
TEST_F(BehindAProxy, SilentCalls) {
  // Behind a plain front, the server's pings would end the silence after 40 s.
  std::map<std::string, std::string> fickle;
  const std::string second_watches = AskEndpoint("fickle WatchMany");
  std::vector ways{server_, second_watches};
  for (const std::string method : {"Lock", "Observe", "Walk", "Watch", "WatchMany"}) {
    ways.push_back(fickle[method] = AskEndpoint("fickle " + method));
  }
  proxy_.emplace(ways);
  for (const auto& [method, way] : fickle) proxy_->Steer(method, way);
  const Options options = proxy_->Through({.session_timeout = seconds(60)});
  const auto holder = Connect({.session_timeout = seconds(60)});
  const auto waiter = Connect(options), watcher = Connect(options);
  const std::string name = root_ + "/lock", config = Create(holder.get(), "config");
  const auto held = Must(holder->Lock(name, {}, {.data = "holder"}));
  const auto observer = Must(waiter->Observe(name));
  EXPECT_EQ(Must(observer->Next(kPatience)).value().data(), "holder");
  auto waiting = std::async(std::launch::async, [&] {
    return waiter->Lock(name, {}, {.data = "waiter", .timeout = seconds(30) + kPatience});
  });
  ASSERT_TRUE(HasPlaces(holder.get(), name, 2));
  const int64_t queued_at = Must(holder->Sync()).header().revision();
  const auto watch = Must(watcher->Watch({WatchNode(config)}));
  std::atomic<int> messages_count = 0, events_count = 0;
  internal::Sessionless sessionless(options);
  v1::WatchRequest request;
  *request.add_targets() = WatchNode(config);
  const auto count = [&](const v1::WatchResponse& message) {
    events_count += message.events_size();
    ++messages_count;
    return absl::OkStatus();
  };
  sessionless.Watch(request, {.on_message = count}, [](const absl::Status&) {});
  ASSERT_TRUE(Eventually([&] { return messages_count > 0; }));

  for (const auto& [method, way] : fickle) Ask("silence " + way);
  auto walked = std::async(std::launch::async, [&] {
    v1::WalkRequest walk;
    walk.set_path(config);
    return waiter->Walk(walk, {.timeout = seconds(30) + kPatience});
  });
  EXPECT_TRUE(Eventually([&] { return proxy_->CountCalls("Walk") == 1; }));
  for (const auto& [method, way] : fickle) proxy_->Steer(method, server_);
  proxy_->Steer("WatchMany", second_watches);
  EXPECT_TRUE(held->Release().ok());
  Must(holder->Set(config, "1"));
  EXPECT_EQ(Must(watch->Next(seconds(30) + kPatience)).data(), "1");
  EXPECT_TRUE(Eventually([&] { return events_count == 1; }));
  const auto next = observer->Next(kPatience);
  EXPECT_EQ(next.ok() && *next ? (*next)->data() : "none", "waiter");
  EXPECT_EQ(Must(walked.get()).entries.size(), 1U);
  const auto lock = Must(waiting.get());
  ASSERT_NE(lock, nullptr);
  EXPECT_LE(lock->fencing_token(), queued_at);

  // A healthy stream has reset the limit, which would otherwise be 60 s.
  Must(holder->Set(config, "2"));
  EXPECT_EQ(Must(watch->Next(kPatience)).data(), "2");
  proxy_->Steer("WatchMany", server_);
  Ask("silence " + second_watches);
  Must(holder->Set(config, "3"));
  EXPECT_EQ(Must(watch->Next(seconds(30) + kPatience)).data(), "3");
  EXPECT_EQ(observer->Next(seconds(0)).status().code(), absl::StatusCode::kDeadlineExceeded)
      << "a new stream has reported the same leader again";
}

// Each object must notice within a few seconds, long before the limit of the stream's silence.
TEST_F(BehindAProxy, WatchWithoutRoute) {
  const auto other = Connect({.endpoints = {server_}});
  for (const std::string fault : {"404", "silence"}) {
    SCOPED_TRACE(fault);
    const std::string top = Create(other.get(), fault);
    proxy_->Steer("WatchMany", front_);
    const auto session = Connect(proxy_->Through({}));
    const auto kept = Must(session->Lock(top + "/kept"));
    const auto deleted = Must(session->Lock(top + "/deleted"));
    const auto replaced = Must(session->Campaign(top + "/replaced"));
    const auto hidden = Must(session->Lock(top + "/hidden"));
    const auto registration = Must(session->Register(top + "/ann"));
    const auto cache = Must(session->Cache(top));
    const auto watch = Must(session->Watch({WatchNode(top)}));
    for (const Held* held : {kept.get(), hidden.get()}) {
      Must(other->SetAcl(SetAclOf(held->ownership_path(), "world:anyone:w")));
    }
    ASSERT_TRUE(Eventually([&] {
      return cache->Get(hidden->ownership_path()) == nullptr && !cache->is_stale() &&
             !watch->is_stale();
    }));

    if (fault == "404") proxy_->Steer("WatchMany", "404");
    Ask((fault == "404" ? "cut " : "silence ") + front_);
    // The answers to these calls wait for events. The checks of the places must pass them.
    for (int i = 0; i < 10; ++i) session->AsyncSet(SetOf(top), [](const auto&) {});
    Must(other->Transact(Transaction()
                             .Delete(deleted->ownership_path())
                             .Delete(registration->path())
                             .Delete(replaced->ownership_path())
                             .Create(replaced->ownership_path())));
    EXPECT_TRUE(Eventually([&] {
      return !deleted->is_held() && !replaced->is_held() && !registration->is_registered() &&
             cache->is_stale() && watch->is_stale();
    }));
    EXPECT_TRUE(Eventually([&] { return Must(other->Exists(registration->path())); }));
    EXPECT_TRUE(hidden->is_held());
    Must(other->Delete(hidden->ownership_path()));
    EXPECT_TRUE(Eventually([&] { return ReasonOf(hidden->loss()) == Reason::kNoNode; }));
    EXPECT_EQ(ReasonOf(deleted->loss()), Reason::kNoNode);

    proxy_->Steer("WatchMany", server_);
    Ask("cut " + front_);
    EXPECT_TRUE(Eventually(
        [&] { return registration->is_registered() && !cache->is_stale() && !watch->is_stale(); }));
    EXPECT_TRUE(kept->is_held());
  }
}

TEST_F(BehindAProxy, IdleHolderNoticesASilentWatch) {
  proxy_->Steer("WatchMany", front_);
  const auto session = Connect(proxy_->Through({}));
  const auto lock = Must(session->Lock(root_ + "/lock"));
  Ask("silence " + front_);
  Must(Connect()->Delete(lock->ownership_path()));
  EXPECT_TRUE(Eventually([&] { return ReasonOf(lock->loss()) == Reason::kNoNode; }));
}

TEST_F(BehindAProxy, ObserverWithoutRoute) {
  proxy_->Steer("Observe", front_);
  const auto session = Connect(proxy_->Through({})), other = Connect();
  const auto events = session->Events();
  const auto observer = Must(session->Observe(root_));
  EXPECT_FALSE(Must(observer->Next(kPatience)).has_value());
  EXPECT_FALSE(observer->is_stale());
  proxy_->Steer("Observe", "404");
  Ask("cut " + front_);
  const auto leadership = Must(other->Campaign(root_, {.data = "ann"}));
  ASSERT_TRUE(Eventually([&] { return proxy_->CountCalls("Observe") > 2; }));
  EXPECT_TRUE(observer->is_stale());
  proxy_->Steer("Observe", server_);
  EXPECT_EQ(Must(observer->Next(kPatience)).value().data(), "ann");
  EXPECT_TRUE(Eventually([&] { return !observer->is_stale(); }));
  EXPECT_EQ(events->size(), 1U) << "the session was suspended";
}

TEST_F(BehindAProxy, ReleaseRepeated) {
  const auto other = Connect();
  const auto session =
      Connect(proxy_->Through({.session_timeout = seconds(16), .operation_timeout = seconds(1)}));
  Ask("silence " + front_);
  for (const std::string& way : {std::string("404"), std::string("403"), front_}) {
    const auto lock = Must(session->Lock(root_ + "/lock", {}, {.timeout = kPatience}));
    ASSERT_NE(lock, nullptr);
    proxy_->Steer("Unlock", way);
    EXPECT_EQ(ReasonOf(lock->Release()), Reason::kTimeout) << way;
    proxy_->Steer("Unlock", server_);
    ASSERT_TRUE(HasPlaces(other.get(), root_ + "/lock", 0)) << way;
    EXPECT_GT(session->time_left().count(), 0);
  }
}

TEST_F(BehindAProxy, OwnCallsOutlastALostRoute) {
  const auto session = Connect(proxy_->Through({.operation_timeout = kPatience}));
  const auto outlasts = [&](const std::string& method, const auto& call) {
    proxy_->Steer(method, "404");
    const int before = proxy_->CountCalls(method);
    auto result = std::async(std::launch::async, call);
    EXPECT_TRUE(Eventually([&] { return proxy_->CountCalls(method) > before + 1; })) << method;
    proxy_->Steer(method, server_);
    Must(result.get());
  };
  outlasts("WatchMany", [&] { return session->Watch({WatchNode(root_)}); });
  outlasts("Lock", [&] { return session->Lock(root_ + "/lock"); });
  outlasts("Leader", [&] { return session->Leader(root_); });
  outlasts("Observe", [&] { return session->Observe(root_); });

  proxy_->Steer("Leader", "404");
  EXPECT_THAT(session->Call(&v1::ElectionService::Stub::PrepareAsyncLeader, v1::LeaderRequest()),
              FailedWith(Reason::kUnimplemented));
}

}  // namespace
}  // namespace pando::client
