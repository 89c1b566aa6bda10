// Transactions, default ACLs, and many calls and watches at once.
#include <atomic>
#include <cstdlib>
#include <latch>

#include "pando/client/acl.h"
#include "pando/client/lock.h"
#include "pando/client/registration.h"
#include "pando/client/transaction.h"
#include "text.h"
#include "world.h"

namespace pando::client {
namespace {

using Calls = World;

// Multiplies the numbers of calls and watches: PANDO_SCALE=10.
int Scale() {
  const char* const scale = std::getenv("PANDO_SCALE");
  return scale == nullptr ? 1 : std::stoi(scale);
}

TEST_F(Calls, TransactionBuilder) {
  const auto session = Connect();
  const std::string a = root_ + "/a";
  const Transaction once = Transaction()
                               .If(NodeIsMissing(a))
                               .If(VersionIs(root_, 0))
                               .Then()
                               .Create(a, "1")
                               .Set(a, "2", 0)
                               .Check(a, 1)
                               .Else()
                               .Get(a);
  EXPECT_EQ(Must(session->Transact(once)).results_size(), 3);
  const v1::TransactResponse again = Must(session->Transact(once));
  ASSERT_FALSE(again.compared_true());
  EXPECT_EQ(again.results(0).get().data(), "2");
  const auto failed = session->Transact(
      Transaction().If(NodeExists(a)).If(DataIs(a, "2")).Set(root_, "x").Delete(a, 7));
  EXPECT_THAT(failed, FailedWith(Reason::kBadVersion));
  EXPECT_EQ(MetadataOf(failed.status(), "branch"), "then");
  EXPECT_EQ(MetadataOf(failed.status(), "failed_operation"), "1");
  EXPECT_FALSE(Must(session->Get(GetOf(root_))).has_data());
}

TEST_F(Calls, DefaultAcl) {
  const auto ann = Connect({.identities = {"digest:ann:grün"}, .default_acl = {"auth::cdrwa"}});
  const auto near = Connect({.identities = {"digest:ann:grön"}});
  Create(ann.get(), "node");
  v1::CreateRequest open;
  open.set_path(root_ + "/open");
  *open.mutable_acl() = Must(ParseAcl({"world:anyone:r"}));
  Must(ann->Transact(Transaction().Create(root_ + "/transaction").Create(open)));
  const auto registration = Must(ann->Register(root_ + "/registration"));
  for (const char* name : {"/node", "/transaction", "/registration"}) {
    Must(ann->Get(GetOf(root_ + name)));
    EXPECT_THAT(near->Get(GetOf(root_ + name), {.linearizable = true}),
                FailedWith(Reason::kPermissionDenied));
  }
  Must(near->Get(GetOf(open.path())));
  for (const char* entry : {"", "auth:cdrwa", "world:anyone:", "world:anyone:x"}) {
    EXPECT_THAT(Session::Connect({.endpoints = endpoints(), .default_acl = {entry}}),
                FailedWith(Reason::kInvalidAcl));
  }
}

TEST_F(Calls, TextThatIsNotUtf8FailsAlone) {
  const auto session = Connect();
  const std::string bad = "/\xff";
  EXPECT_THAT(session->Get(GetOf(bad)), FailedWith(Reason::kInvalidArgument));
  EXPECT_THAT(session->Transact(Transaction().Else().Check(bad)),
              FailedWith(Reason::kInvalidArgument));
  EXPECT_THAT(session->Watch({WatchNode(bad)}), FailedWith(Reason::kInvalidArgument));
  EXPECT_THAT(session->Lock(bad), FailedWith(Reason::kInvalidArgument));
  Create(session.get(), "grün€");
  EXPECT_TRUE(IsUtf8("\xf4\x8f\xbf\xbf"));
  for (const char* text :
       {"\x80", "\xc3", "\xc3(", "\xc0\x80", "\xed\xa0\x80", "\xf4\x90\x80\x80"}) {
    EXPECT_FALSE(IsUtf8(text));
  }
}

TEST_F(Calls, ManyCalls) {
  const int count = 5'000 * Scale();
  const auto session = Connect({.operation_timeout = seconds(60)});
  std::latch answered(count);
  std::atomic<int> failed = 0;
  for (int i = 0; i < count; ++i) {
    session->AsyncSet(SetOf(root_), [&](const absl::StatusOr<v1::SetResponse>& set) {
      if (!set.ok()) ++failed;
      answered.count_down();
    });
  }
  answered.wait();
  EXPECT_EQ(failed, 0);
  EXPECT_EQ(Must(session->Get(GetOf(root_))).stat().version(), count);
}

TEST_F(Calls, ManyWatches) {
  const size_t count = 10'000 * static_cast<size_t>(Scale());
  const int server = Follower();
  const auto session = Connect({.endpoints = First(server),
                                .session_timeout = seconds(30),
                                .operation_timeout = seconds(60),
                                .attempt_timeout = seconds(20)});
  const auto name = [](size_t i) { return std::string(600, 'n') + std::to_string(i); };
  std::vector<std::unique_ptr<Watch>> watches(count);
  std::latch started(static_cast<ptrdiff_t>(count));
  for (size_t i = 0; i < count; ++i) {
    session->AsyncWatch({WatchNode(root_ + "/" + name(i))}, [&, i](auto watch) {
      watches[i] = Must(std::move(watch));
      started.count_down();
    });
  }
  started.wait();
  ASSERT_FALSE(HasFailure());
  const auto on_server = [&](const char* what) -> size_t {
    return Ask("watches " + std::to_string(server)).at(what);
  };
  EXPECT_TRUE(
      Eventually([&] { return on_server("streams") == 1 && on_server("targets") == count; }));
  watches[0]->Close();
  EXPECT_TRUE(Eventually([&] { return on_server("targets") == count - 1; }));
  Kill(server);
  for (const size_t i : {size_t{1}, count / 2, count - 1}) {
    const std::string path = Create(session.get(), name(i));
    EXPECT_EQ(Must(watches[i]->Next(seconds(0))).path(), path);
  }
  EXPECT_EQ(watches[2]->size(), 0U);
}

TEST_F(Calls, BalancingProxy) {
  for (const char* kind : {"balancer", "balancer apart"}) {
    const auto session = Connect({.endpoints = {AskEndpoint(kind)}});
    const auto events = session->Events();
    const auto watch = Must(session->Watch({WatchNode(root_)}));
    for (int i = 0; i < 30; ++i) {
      const int64_t version = Must(session->Set(SetOf(root_))).stat().version();
      ASSERT_EQ(Must(watch->Next(seconds(0))).stat().version(), version) << kind;
    }
    for (int i = 0; i < 5; ++i) EXPECT_TRUE(Must(session->Lock(root_ + "/lock"))->is_held());
    EXPECT_FALSE(Until(events.get(), SessionEvent::kSuspended, seconds(0))) << kind;
  }
}

TEST_F(Calls, SilentWatchStream) {
  const std::string proxy = AskEndpoint("balancer fragile");
  const auto session = Connect({.endpoints = {proxy}, .session_timeout = seconds(60)});
  const auto events = session->Events();
  const auto watch = Must(session->Watch({WatchNode(root_)}));
  Ask("silence " + proxy);
  const int64_t version = Must(Connect()->Set(SetOf(root_))).stat().version();
  EXPECT_EQ(Must(watch->Next(seconds(60))).stat().version(), version);
  EXPECT_FALSE(Until(events.get(), SessionEvent::kSuspended, seconds(0)));
}

}  // namespace
}  // namespace pando::client
