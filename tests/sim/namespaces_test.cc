// Namespaces and the limits on sessions, through the real replicas.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "model/machine_version.h"
#include "sim/single_watch.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

using model::Reason;

struct WatchRecorder : WatchReceiver {
  bool TryWrite(model::StreamBatch) override { return started = true; }
  bool TryWriteInitial(model::WalkResult part) override {
    nodes.insert(nodes.end(), part.nodes.begin(), part.nodes.end());
    return true;
  }
  void WriteInitialDone(model::Revision /*revision*/, model::WalkResult rest) override {
    started = TryWriteInitial(std::move(rest));
  }
  void End(model::Error error) override { ended = error.reason; }

  bool started = false;
  std::vector<model::WalkResult::Node> nodes;
  std::optional<Reason> ended;
};

class NamespacesTest : public EnsembleTest {
 protected:
  NamespacesTest() { options_.disk_delay_max = milliseconds(1); }

  void StartOne() {
    Make(1);
    StartAll();
    schedule_.RunFor(seconds(1));
  }
  io::Request Command(model::CommandBody body, model::SessionId session = {}) const {
    return {.body =
                model::Command{.identities = ann_, .session = session, .body = std::move(body)}};
  }
  io::Request Get(const std::string& path, model::SessionId session = {}) const {
    return {.body = model::Query{.identities = ann_, .session = session, .body = model::Get{path}}};
  }
  Reason ReasonOf(io::Request request) { return Call(1, std::move(request)).value().error.reason; }
  void Grant(const std::string& top, model::NamespaceRole role) {
    ASSERT_EQ(ReasonOf(Command(model::SetNamespaceRole{top, {ann_[1], role}, true})), Reason::kOk);
  }
  // With Ann as a writer.
  void Create(const std::string& top, model::NamespaceLimits limits = {}) {
    ASSERT_EQ(ReasonOf(Command(model::CreateNamespace{top, limits})), Reason::kOk);
    Grant(top, model::NamespaceRole::kWrite);
  }
  io::Request Open() const { return Command(model::OpenSession{600'000, kToken}); }
  model::SessionId Opened() {
    return std::get<model::SessionResult>(Call(1, Open()).value().result).session;
  }
  std::shared_ptr<WatchRecorder> PostWatch(SingleWatch open) {
    const auto recorder = std::make_shared<WatchRecorder>();
    open.stream = ++last_stream_;
    open.outbox = recorder;
    if (open.identities.empty()) open.identities = ann_;
    OpenWatch(servers_.at(1).get(), std::move(open));
    return recorder;
  }
  std::shared_ptr<WatchRecorder> Watch(SingleWatch open) {
    auto recorder = PostWatch(std::move(open));
    schedule_.RunFor(seconds(2));
    return recorder;
  }
  // Sends `count` copies of the request on one lane, and counts those that succeed.
  std::shared_ptr<int> Flood(uint64_t id, const io::Request& request, int count) {
    const auto calls =
        std::make_shared<Calls>(servers_.at(id).get(), /*waits_when_overloaded=*/true);
    auto done = std::make_shared<int>(0);
    ++last_lane_;
    for (int i = 0; i < count; ++i) {
      calls->Send(request, last_lane_, [done](const Reply& reply) { *done += reply.ok(); });
    }
    return done;
  }
  // Reads `path` a thousand times a second. Each read must be answered at once.
  void ReadSteadily(const std::string& path, int ms) {
    for (int i = 0; i < ms; ++i) {
      const auto answer = Ask(1, Get(path));
      schedule_.RunFor(milliseconds(1));
      ASSERT_TRUE(*answer);
    }
  }
  model::NamespaceGauges Gauges() {
    schedule_.RunFor(seconds(2));
    return servers_.at(1)->gauges().namespaces->front();
  }
  model::Revision Applied() { return ReplicaOf(1).machine().applied(); }

  const std::vector<model::Identity> ann_ = {{"ip", "10.0.0.7"}, {"digest", "ann:hash"}};
  const std::vector<model::Identity> eve_ = {{"digest", "eve:hash"}};
  model::StreamId last_stream_;
  model::LaneId last_lane_;
};

TEST_F(NamespacesTest, ReadsAndWatchesJoinOnceUpToTheLimit) {
  StartOne();
  Create("/a", {.sessions_max = 2});
  const model::SessionId reader = Opened(), watcher = Opened(), late = Opened();
  const model::Revision before = Applied();
  Ask(1, Get("/a", reader));
  Ask(1, Get("/a/missing", reader));
  EXPECT_EQ(ReasonOf(Get("/a", reader)), Reason::kOk);
  EXPECT_EQ(ReasonOf(Get("/a", reader)), Reason::kOk);
  EXPECT_TRUE(Watch({.session = watcher, .targets = {{"/a"}}})->started);
  EXPECT_EQ(Applied(), before + 2);
  EXPECT_EQ(ReasonOf(Get("/a", late)), Reason::kQuotaExceeded);
  EXPECT_EQ(Watch({.session = late, .targets = {{"/a"}}})->ended, Reason::kQuotaExceeded);
  EXPECT_EQ(Gauges().sessions, 2);
  EXPECT_EQ(Gauges().refused, 2u);
}

TEST_F(NamespacesTest, WatchesAreRefusedCountedAndRevoked) {
  StartOne();
  Create("/a", {.watches_max = 1});
  EXPECT_EQ(Watch({.identities = eve_, .targets = {{"/a/x"}}})->ended, Reason::kPermissionDenied);
  const auto first = Watch({.targets = {{"/a/x"}}});
  EXPECT_EQ(Watch({.targets = {{"/a/y"}}})->ended, Reason::kQuotaExceeded);
  EXPECT_EQ(Watch({.targets = {{"/a"}}, .send_initial = true})->ended, Reason::kQuotaExceeded);
  EXPECT_EQ(Gauges().watches, 1);
  Grant("/a", model::NamespaceRole::kNone);
  EXPECT_EQ(first->ended, Reason::kPermissionDenied);
  EXPECT_EQ(Gauges().watches, 0);
}

TEST_F(NamespacesTest, InitialStateShowsOutsidersOnlyTheNameOfTheTop) {
  StartOne();
  Create("/a");
  ASSERT_EQ(ReasonOf(Command(model::Set{"/a", "secret"})), Reason::kOk);
  using Kind = model::WatchTarget::Kind;
  // The second state is too large for memory, and is scanned.
  for (const size_t children : {size_t{1}, 2 * model::kWalkInTurnNodesMax}) {
    model::Transaction many;
    many.then_operations.assign(children, model::Create{.path = "/a/n", .sequential = true});
    ASSERT_EQ(ReasonOf(Command(many)), Reason::kOk);
    const auto watch =
        Watch({.identities = eve_,
               .targets = {{"/", Kind::kSubtree, true}, {"/", Kind::kChildren, false}},
               .send_initial = true});
    EXPECT_FALSE(
        Watch({.identities = eve_, .targets = {{"/", Kind::kChildren, true}}, .send_initial = true})
            ->started);
    ASSERT_TRUE(watch->started);
    std::erase_if(watch->nodes, [](const auto& node) { return !node.path.starts_with("/a"); });
    ASSERT_EQ(watch->nodes.size(), 1u);
    EXPECT_EQ(watch->nodes[0].data, std::nullopt);
    EXPECT_EQ(watch->nodes[0].stat, model::Stat());
  }
}

TEST_F(NamespacesTest, RateHoldsForAllServersTogetherAndStarvesNone) {
  StartThree();
  Create("/a", {.writes_per_second = 50});
  Create("/b");
  std::vector<std::shared_ptr<int>> done;
  for (uint64_t id = 1; id <= 3; ++id) {
    done.push_back(Flood(id, Command(model::Set{"/a", "x"}), 600));
    schedule_.RunFor(milliseconds(7));
  }
  schedule_.RunFor(seconds(5));
  const std::vector<int> early = {*done[0], *done[1], *done[2]};
  schedule_.RunFor(seconds(10));
  int sum = 0;
  for (size_t i = 0; i < 3; ++i) {
    EXPECT_GT(*done[i] - early[i], 50) << i;
    sum += *done[i] - early[i];
  }
  EXPECT_NEAR(sum, 500, 10);

  const auto other = Ask(1, Command(model::Set{"/b", "x"}));
  const auto session = Ask(1, Open());
  schedule_.RunFor(milliseconds(100));
  EXPECT_TRUE(*other && (*other)->ok());
  EXPECT_TRUE(*session && (*session)->ok());
  EXPECT_GT(Gauges().throttled, 500u);
}

TEST_F(NamespacesTest, WaitingWritesEndAtTheirDeadlineWithTheirLaneOrWithTheServer) {
  StartOne();
  Create("/a", {.write_bytes_per_second = 1});
  ASSERT_EQ(ReasonOf(Command(model::Set{"/a", std::string(1'000, 'x')})), Reason::kOk);
  const model::Revision before = Applied();
  const Reply late = Call(1, Command(model::Set{"/a", "x"})).value();
  EXPECT_EQ(late.error.reason, Reason::kTimeout);
  EXPECT_FALSE(late.error.maybe_applied);

  Flood(1, Command(model::Set{"/a", "x"}), 3);
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(servers_.at(1)->gauges().pending_requests, 3u);
  servers_.at(1)->Post(io::LaneClosed{last_lane_});
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(servers_.at(1)->gauges().pending_requests, 0u);

  const auto stopped = Ask(1, Command(model::Set{"/a", "x"}));
  servers_.at(1)->Post(io::Shutdown{});
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(stopped->value().error.reason, Reason::kNoLeader);
  EXPECT_EQ(Applied(), before);
}

TEST_F(NamespacesTest, FloodOfReadsOrWatchesWaitsWhileAnotherNamespaceIsActive) {
  StartOne();
  Create("/a");
  Create("/b");
  ReadSteadily("/b", 300);
  const auto done = Flood(1, Get("/a"), 2'000);
  ReadSteadily("/b", 100);
  EXPECT_NEAR(*done, 600, 20);  // the burst, and a tenth of the allowance of 4,000
  ReadSteadily("/b", 375);
  EXPECT_EQ(*done, 2'000);

  std::shared_ptr<WatchRecorder> last;
  for (int i = 0; i < 300; ++i) last = PostWatch({.targets = {{"/a"}}});
  servers_.at(1)->Post(io::WatchClose{last_stream_ - 1});
  ReadSteadily("/b", 50);
  EXPECT_FALSE(last->started);
  ReadSteadily("/b", 200);
  EXPECT_TRUE(last->started);
  EXPECT_EQ(servers_.at(1)->gauges().watches, 299u);
}

TEST_F(NamespacesTest, SessionsAreLimitedExceptForAdministrators) {
  options_.sessions_max = 4;
  options_.sessions_per_address_max = 2;
  options_.sessions_per_identity_max = 1;
  StartOne();
  const auto from = [this](const std::string& address) {
    io::Request request = Open();
    std::get<model::Command>(request.body).identities = {{"ip", address}};
    return request;
  };
  const model::SessionId first = Opened();
  EXPECT_EQ(ReasonOf(Open()), Reason::kQuotaExceeded);
  EXPECT_EQ(ReasonOf(Command(model::IdentifySession{}, first)), Reason::kOk);
  // Those that are not applied yet count too.
  const auto second = Ask(1, from("10.0.0.8"));
  Ask(1, from("10.0.0.8"));
  EXPECT_EQ(ReasonOf(from("10.0.0.8")), Reason::kQuotaExceeded);
  EXPECT_EQ(ReasonOf(from("10.0.0.9")), Reason::kOk);
  EXPECT_EQ(ReasonOf(from("10.0.0.10")), Reason::kQuotaExceeded);
  const model::SessionId anonymous = std::get<model::SessionResult>(second->value().result).session;
  EXPECT_EQ(ReasonOf(Command(model::IdentifySession{}, anonymous)), Reason::kQuotaExceeded);

  EXPECT_EQ(ReasonOf(Command(model::ExpireSessions{{first}})), Reason::kOk);
  EXPECT_EQ(ReasonOf(Command(model::ExpireSessions{{first}})), Reason::kSessionExpired);
  EXPECT_EQ(ReasonOf(Open()), Reason::kOk);
  io::Request administrator = Open();
  administrator.by_administrator = true;
  EXPECT_EQ(ReasonOf(administrator), Reason::kOk);
}

TEST_F(NamespacesTest, WithoutMemoryOnlyAnAdministratorGetsASessionAndNobodyWaits) {
  StartOne();
  servers_.at(1)->SetTreeBytesMax(1);
  io::Request large = Open();
  std::get<model::Command>(large.body).identities = {{"x509", std::string(model::kMiB, 'x')}};
  std::shared_ptr<int> opened;
  for (int i = 0; i < 20; ++i) {
    opened = Flood(1, large, 1);
    schedule_.RunFor(milliseconds(100));
  }
  EXPECT_EQ(*opened, 0);
  EXPECT_EQ(servers_.at(1)->gauges().pending_requests, 0u);
  io::Request request = Open();
  EXPECT_EQ(ReasonOf(request), Reason::kOverloaded);
  request.by_administrator = true;
  EXPECT_EQ(ReasonOf(request), Reason::kOk);
}

TEST_F(NamespacesTest, InspectionCountsRequestsAndWatchesButNoHeartbeats) {
  StartOne();
  const model::SessionId session = Opened();
  KeepAlive(1, Opened());
  ReasonOf(Get("/", session));
  ReasonOf(Command(model::Set{"/", "x"}, session));
  Watch({.session = session, .targets = {{"/x"}}});
  const Reply activity = Call(1, {.body = io::InspectActivity{}}).value();
  EXPECT_EQ(std::get<model::SessionActivity>(activity.result).sessions,
            (std::vector<model::SessionActivity::Row>{{session, 2, 1}}));
  const Reply watches = Call(1, {.body = io::InspectWatches{{.path = "/x"}}}).value();
  EXPECT_EQ(std::get<model::InspectedWatches>(watches.result).watches.at(0).session, session);
  EXPECT_EQ(ReasonOf({.body = io::InspectWatches{{.path = "x"}}}), Reason::kInvalidPath);
}

}  // namespace
}  // namespace pando::sim
