// The scenarios of roots, session names and namespaces.
#include <string>
#include <utility>
#include <vector>

#include "pando/client/lock.h"
#include "pando/client/observer.h"
#include "pando/client/registration.h"
#include "pando/client/transaction.h"
#include "pando/client/tree_cache.h"
#include "pando/v1/inspection.grpc.pb.h"
#include "pando/v1/namespace.grpc.pb.h"
#include "world.h"

namespace pando::client {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

using Sharing = World;

constexpr seconds kEventPatience{30};

v1::CreateRequest CreateOf(const std::string& path, bool sequential = false) {
  v1::CreateRequest request;
  request.set_path(path);
  request.set_sequential(sequential);
  return request;
}

TEST_F(Sharing, Root) {
  const auto plain = Connect();
  const std::string front = Front(1);
  const std::string top = Create(plain.get(), "grün");
  const auto session = Connect({.endpoints = {front, front + top}});
  ASSERT_NE(session, nullptr);
  const auto watch = Must(session->Watch({WatchSubtree("/")}));
  EXPECT_EQ(Must(session->Create(CreateOf("/a"))).path(), "/a");
  EXPECT_TRUE(Exists(plain.get(), top + "/a"));
  EXPECT_EQ(Must(watch->Next(kEventPatience)).path(), "/a");
  Ask("cut " + front);
  const std::string job = Must(session->Create(CreateOf("/job-", /*sequential=*/true))).path();
  EXPECT_THAT(job, StartsWith("/job-0"));
  EXPECT_EQ(Must(watch->Next(kEventPatience)).path(), job);
  const auto done = Must(session->Transact(Transaction().Delete(job).Create("/b")));
  ASSERT_EQ(done.results_size(), 2);
  EXPECT_EQ(done.results(1).create().path(), "/b");
  EXPECT_TRUE(Exists(plain.get(), top + "/b"));
  EXPECT_EQ(Must(session->Cache("/"))->Children("/").size(), 2U);
  EXPECT_EQ(PathOf(session->Get(GetOf("/missing")).status()), "/missing");
  const auto lock = Must(session->Lock("/lock"));
  EXPECT_THAT(lock->ownership_path(), StartsWith("/lock/"));
  EXPECT_TRUE(Must(session->Transact(Transaction().If(lock->Guard()))).compared_true());
  EXPECT_THAT(plain->Lock(top + "/lock", {}, {.timeout = seconds(0)}),
              FailedWith(Reason::kTimeout));
  EXPECT_TRUE(lock->Release().ok());
}

TEST_F(Sharing, RootRefused) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"a:1/x,b:2/y", "different roots"},
      {"a:1/x,b:2", "different roots"},
      {"a:1/x/", "not a valid path"},
      {"a:1/x/../y", "not a valid path"},
      {"a:1/" + std::string(4096, 'x'), "not a valid path"},
      {"a/x", "HOST:PORT"}};
  for (const auto& [list, says] : cases) {
    const auto refused = Session::Connect({.endpoints = {list}, .connect_timeout = seconds(5)});
    EXPECT_THAT(refused, FailedWith(Reason::kInvalidArgument));
    EXPECT_THAT(refused.status().ToString(), HasSubstr(says));
  }
  const auto session = Connect({.endpoints = {endpoints()[0] + root_}});
  ASSERT_NE(session, nullptr);
  Must(session->Create(CreateOf("/a")));
  EXPECT_THAT(Names(Connect({.endpoints = {endpoints()[0] + "/"}}).get()), ElementsAre("a"));
}

TEST_F(Sharing, SessionName) {
  const auto session = Connect({.name = "Zürich 1"});
  v1::GetSessionRequest request;
  request.set_session_id(session->id());
  const auto shown = session->Call(&v1::InspectionService::Stub::PrepareAsyncGetSession, request);
  EXPECT_EQ(Must(shown).session().name(), "Zürich 1");
}

TEST_F(Sharing, ShutOut) {
  const std::string front = Front(1);
  const std::string closed = root_ + "/closed";
  const auto session = Connect({.endpoints = {front}});
  const auto registration = Must(session->Register(closed + "/member", ""));
  const auto lock = Must(session->Lock(closed + "/lock"));
  const auto cache = Must(session->Cache(closed));
  const auto watch = Must(session->Watch({WatchNode(closed)}));
  Ask("enclose " + closed);
  EXPECT_THAT(watch->Next(kEventPatience), FailedWith(Reason::kPermissionDenied));
  EXPECT_TRUE(Eventually([&] { return ReasonOf(lock->loss()) == Reason::kPermissionDenied; }));
  EXPECT_TRUE(Eventually([&] { return ReasonOf(cache->status()) == Reason::kPermissionDenied; }));
  EXPECT_TRUE(
      Eventually([&] { return ReasonOf(registration->status()) == Reason::kPermissionDenied; }));
  EXPECT_TRUE(cache->is_stale());
  EXPECT_FALSE(registration->is_registered());
  EXPECT_THAT(session->Cache(closed), FailedWith(Reason::kPermissionDenied));
  EXPECT_THAT(session->Register(closed + "/other"), FailedWith(Reason::kPermissionDenied));
  EXPECT_THAT(session->Observe(closed + "/lock"), FailedWith(Reason::kPermissionDenied));
  EXPECT_THAT(session->Leaderships(closed + "/lock").Next(), FailedWith(Reason::kPermissionDenied));
  Ask("grant " + closed + " ann:secret");
  const auto member = Connect({.identities = {"digest:ann:secret"}});
  EXPECT_TRUE(Eventually([&] {
    return !Exists(member.get(), registration->path()) &&
           !Exists(member.get(), lock->ownership_path());
  }));
  const std::string full = root_ + "/full";
  Ask("ration " + full);
  Must(session->Sync());
  const auto only = Must(session->Watch({WatchNode(full)}));
  EXPECT_THAT(session->Cache(full), FailedWith(Reason::kQuotaExceeded));
  EXPECT_THAT(session->Register(full + "/member"), FailedWith(Reason::kQuotaExceeded));
  EXPECT_FALSE(Exists(session.get(), full + "/member"));
  const auto polling = Must(session->Lock(full + "/lock"));
  Ask("calm " + front);
  EXPECT_TRUE(polling->is_held());
  Must(session->Delete(DeleteOf(polling->ownership_path())));
  EXPECT_TRUE(Eventually([&] { return ReasonOf(polling->loss()) == Reason::kNoNode; }));
}

TEST_F(Sharing, WatchRefusedAfterFailover) {
  constexpr int kWatchesMax = 4;
  const int first = Follower(), second = Leader();
  const std::string front = Front(second);
  const std::string top = root_ + "/rationed";
  Ask("ration " + top);
  const auto other = Connect({.endpoints = {endpoints()[second - 1]}});
  v1::UpdateNamespaceRequest update;
  update.set_path(top);
  update.mutable_limits()->set_max_watches(kWatchesMax);
  Must(other->Call(&v1::NamespaceService::Stub::PrepareAsyncUpdateNamespace, update));
  std::vector<std::unique_ptr<Watch>> fillers(kWatchesMax);
  for (auto& filler : fillers) filler = Must(other->Watch({WatchNode(top)}));

  const auto session =
      Connect({.endpoints = {endpoints()[first - 1], front}, .attempt_timeout = seconds(20)});
  const auto kept = Must(session->Lock(top + "/kept")),
             deleted = Must(session->Lock(top + "/deleted"));
  const auto registration = Must(session->Register(top + "/member"));
  const auto cache = Must(session->Cache(top));
  const auto events = session->Events();
  Kill(first);
  ASSERT_TRUE(Until(events.get(), SessionEvent::kReconnected, kEventPatience));
  // This returns only after the server has answered the watches.
  Must(session->Sync());

  Must(other->Create(CreateOf(top + "/missed")));
  EXPECT_TRUE(deleted->is_held());
  Must(other->Delete(DeleteOf(deleted->ownership_path())));
  EXPECT_TRUE(Eventually([&] { return ReasonOf(deleted->loss()) == Reason::kNoNode; }));
  Ask("calm " + front);
  EXPECT_TRUE(Exists(other.get(), registration->path()));
  EXPECT_EQ(cache->Get(top + "/missed"), nullptr);
  ASSERT_TRUE(cache->status().ok()) << cache->status();

  fillers.clear();
  EXPECT_TRUE(Eventually([&] { return cache->Get(top + "/missed") != nullptr; }));
  EXPECT_TRUE(kept->is_held());
  EXPECT_TRUE(registration->is_registered());
}

}  // namespace
}  // namespace pando::client
