// Scenarios in which a client comes back: after a restore, a restart or a lost session.
#include <atomic>
#include <future>
#include <thread>

#include "absl/strings/str_replace.h"
#include "pando/client/discovery.h"
#include "pando/client/internal/resolver.h"
#include "pando/client/lock.h"
#include "pando/client/observer.h"
#include "pando/client/registration.h"
#include "pando/client/transaction.h"
#include "world.h"

namespace pando::client {
namespace {

using Recovery = World;
using Ips = std::vector<std::string>;

int64_t ServerOf(Session* session) { return Must(session->Sync()).header().server_id(); }

TEST_F(Recovery, RestoreFollowed) {
  const std::string server = AskEndpoint("stranger");
  const auto session = Connect(Hasty(server));
  const auto registration = Must(session->Register("/app/member"));
  const auto cache = Must(session->Cache("/app"));
  const auto observer = Must(session->Observe("/boss"));
  EXPECT_FALSE(Must(observer->Next()).has_value());
  Ask("backup " + server);
  Must(session->Transact(Transaction().Create("/app/late")));
  EXPECT_NE(cache->Get("/app/late"), nullptr);
  Ask("restore " + server);

  ASSERT_TRUE(
      Eventually([&] { return !cache->Get("/app/late") && registration->is_registered(); }));
  const auto other = Connect({.endpoints = {server}});
  Must(other->Transact(Transaction().Create("/app/new")));
  EXPECT_TRUE(Eventually([&] { return cache->Get("/app/new") && cache->Get("/app/member"); }));
  const auto leadership = Must(other->Campaign("/boss", {.data = "bob"}));
  EXPECT_EQ(Must(observer->Next(kPatience)).value_or(v1::ElectionLeader()).data(), "bob");
}

TEST_F(Recovery, RestoreRefused) {
  for (const bool names_cluster : {true, false}) {
    const std::string server = AskEndpoint("stranger");
    Options options = Hasty(server);
    if (names_cluster) options.cluster_id = Must(Connect(options)->Sync()).header().cluster_id();
    options.reopen = names_cluster;
    const auto session = Connect(options);
    const auto events = session->Events();
    const auto registration = Must(session->Register("/app/member"));
    const auto cache = Must(session->Cache("/app"));
    const auto observer = Must(session->Observe("/boss"));
    Must(observer->Next());
    Ask("backup " + server);
    Ask((names_cluster ? "restore " : "replace ") + server);

    EXPECT_THAT(observer->Next(kPatience), FailedWith(Reason::kWrongCluster));
    EXPECT_TRUE(Eventually([&] {
      return ReasonOf(cache->status()) == Reason::kWrongCluster &&
             ReasonOf(registration->status()) == Reason::kWrongCluster;
    }));
    EXPECT_TRUE(cache->is_stale());
    EXPECT_TRUE(Until(events.get(), SessionEvent::kLost, kPatience));
    EXPECT_THAT(events->Next(kPatience), FailedWith(Reason::kClosed));
    EXPECT_THAT(session->Sync({.timeout = milliseconds(50)}),
                FailedWith(names_cluster ? Reason::kWrongCluster : Reason::kSessionExpired));
  }
}

TEST_F(Recovery, NameWithAddresses) {
  const Ips fronts = {Front(1), Front(2)};
  std::atomic<bool> has_changed = false;
  const auto resolver = [&](const std::string& name) {
    if (name != "ensemble.test:7400") return Ips();
    return has_changed ? Ips{endpoints()[2]} : fronts;
  };
  const auto session = Connect(
      {.endpoints = {"ensemble.test:7400"}, .session_timeout = seconds(6), .resolver = resolver});
  const auto events = session->Events();
  for (const int i : {0, 1}) {
    Ask("silence " + fronts[i]);
    ASSERT_TRUE(Until(events.get(), SessionEvent::kReconnected, kPatience));
    EXPECT_EQ(ServerOf(session.get()), i + 2);
    has_changed = true;
  }
  Connect({.endpoints = {absl::StrReplaceAll(endpoints()[0], {{"127.0.0.1", "localhost"}})}});
  const auto unknown = Session::Connect({.endpoints = {"unknown.test:1"},
                                         .connect_timeout = milliseconds(500),
                                         .resolver = resolver});
  EXPECT_THAT(unknown.status().ToString(),
              testing::HasSubstr("unknown.test:1: the name does not resolve"));
}

TEST(Resolver, NamesWithOneAddressStayApart) {
  const auto same = [](const std::string&) { return Ips{"127.0.0.1:1", "127.0.0.1:1"}; };
  internal::Resolver resolver({.endpoints = {"a.test:1", "b.test:1"}, .resolver = same});
  EXPECT_EQ(resolver.Resolve().size(), 2U);
}

TEST_F(Recovery, Spreading) {
  Options options{.endpoints = endpoints(),
                  .session_timeout = seconds(5),
                  .attempt_timeout = kPatience,
                  .name = "spread"};
  std::vector<std::unique_ptr<Session>> sessions(40), ordered(10);
  for (auto& session : sessions) session = Must(Session::Connect(options));
  options.name = "first";
  for (auto& session : ordered) session = Connect(options);
  const auto counts = [&](const std::string& name) -> std::vector<int> {
    return Ask("attached " + name).at("counts");
  };
  EXPECT_THAT(counts("first"), testing::ElementsAre(10, 0, 0));
  const std::vector<int> before = counts("spread");
  EXPECT_THAT(before, testing::Each(testing::Gt(0)));
  Ask("roll");
  EXPECT_TRUE(Eventually([&] {
    std::this_thread::sleep_for(milliseconds(200));
    return counts("spread") == before;
  }));
}

TEST_F(Recovery, MoveIsSilentAndWaitsForQueuedCalls) {
  std::atomic<int> lookups = 0;
  Options options = Hasty("ensemble.test:1");
  options.resolver = [&](const std::string&) { return Ips{endpoints()[++lookups > 1 ? 1 : 0]}; };
  const auto session = Must(Session::Connect(options));
  const auto events = session->Events();
  auto held = Must(session->Lock(root_));
  auto waiting = std::async(std::launch::async, [&] { return Must(session->Lock(root_)); });
  EXPECT_TRUE(Eventually([&] { return lookups >= 3; }));
  EXPECT_EQ(ServerOf(session.get()), 1);
  held = nullptr;
  held = waiting.get();
  EXPECT_TRUE(Eventually([&] { return ServerOf(session.get()) == 2; }));
  EXPECT_TRUE(held->is_held());
  EXPECT_EQ(events->size(), 1U);
}

TEST_F(Recovery, Reopen) {
  const auto session = Connect({.session_timeout = seconds(3), .reopen = true});
  const int64_t first = session->id();
  const auto events = session->Events();
  const auto lock = Must(session->Lock(root_));
  const auto old_watch = Must(session->Watch({WatchNode("/")}));
  Expire(first);
  ASSERT_TRUE(Until(events.get(), SessionEvent::kLost, kPatience));
  const auto watch = Must(session->Watch({WatchNode(root_)}));
  Must(session->Set(SetOf(root_, "again")));
  EXPECT_EQ(Must(watch->Next(kPatience)).data(), "again");
  EXPECT_TRUE(Until(events.get(), SessionEvent::kConnected, seconds(0)));
  EXPECT_NE(session->id(), first);
  EXPECT_TRUE(Must(session->Lock(root_))->is_held());
  EXPECT_TRUE(lock->lost().stop_requested());
  EXPECT_THAT(old_watch->Next(kPatience), FailedWith(Reason::kSessionExpired));
  const std::string node = Create(session.get(), "mine", v1::NODE_KIND_EPHEMERAL);
  session->Close();
  EXPECT_FALSE(Exists(Connect().get(), node));
  EXPECT_THAT(events->Next(kPatience), FailedWith(Reason::kClosed));
  EXPECT_THAT(session->Sync(), FailedWith(Reason::kClosed));
}

TEST_F(Recovery, ElectionRequeues) {
  auto session = Connect({.session_timeout = seconds(3)});
  const auto other = Connect();
  auto rival = Must(other->Campaign(root_));
  {
    auto terms = session->Leaderships(root_, "ann");
    auto waiting = std::async(std::launch::async, [&] { return Must(terms.Next()); });
    EXPECT_TRUE(Eventually([&] { return Names(other.get()).size() == 2; }));
    Expire(session->id());
    rival = nullptr;
    Leadership* term = waiting.get();
    ASSERT_NE(term, nullptr);
    Expire(Must(other->Get(GetOf(term->ownership_path()), {.linearizable = true}))
               .stat()
               .ephemeral_owner());
    EXPECT_TRUE(Eventually([&] { return term->lost().stop_requested(); }));
    // The second step has to resign first.
    for (int i = 0; i < 2; ++i) {
      const int64_t token = term->fencing_token();
      ASSERT_NE(term = Must(terms.Next()), nullptr);
      EXPECT_GT(term->fencing_token(), token);
    }
  }
  EXPECT_TRUE(Eventually([&] { return Names(other.get()).empty(); }));
  auto orphan = session->Leaderships(root_);
  session = nullptr;
  EXPECT_THAT(orphan.Next(), FailedWith(Reason::kClosed));
}

TEST_F(Recovery, CacheStale) {
  const std::string front = Front(1);
  const auto session = Connect({.endpoints = {front}, .session_timeout = seconds(6)});
  const auto members = Must(session->Discover(root_));
  EXPECT_FALSE(members->is_stale());
  Ask("silence " + front);
  EXPECT_TRUE(Eventually([&] { return members->is_stale(); }));
  Create(Connect().get(), "a");
  Ask("cut " + front);
  // This does not sleep, so that it sees the first moment at which the cache is fresh.
  const Clock::time_point end = Clock::now() + kPatience;
  while (members->is_stale() && Clock::now() < end) std::this_thread::yield();
  EXPECT_EQ(members->Members().size(), 1U);
  EXPECT_FALSE(members->is_stale());
}

TEST_F(Recovery, RegisterWaits) {
  const auto old = Connect(), session = Connect();
  const std::string wanted = Create(old.get(), "a", v1::NODE_KIND_EPHEMERAL);
  const std::string abandoned = Create(old.get(), "b", v1::NODE_KIND_EPHEMERAL);
  auto waiting =
      std::async(std::launch::async, [&] { return session->RegisterWhenFree(wanted, "new"); });
  {
    const std::jthread stopped([&](const std::stop_token& stop) {
      EXPECT_THAT(session->RegisterWhenFree(abandoned, "", {.stop = stop}),
                  FailedWith(Reason::kClosed));
    });
    EXPECT_THAT(session->RegisterWhenFree(abandoned, "", {.timeout = milliseconds(300)}),
                FailedWith(Reason::kTimeout));
  }
  EXPECT_EQ(Must(old->Get(GetOf(wanted))).stat().ephemeral_owner(), old->id());
  old->Close();
  const auto registration = Must(waiting.get());
  EXPECT_EQ(Must(session->Get(GetOf(wanted))).data(), "new");
  EXPECT_TRUE(Eventually([&] { return !Exists(session.get(), abandoned); }));
}

}  // namespace
}  // namespace pando::client
