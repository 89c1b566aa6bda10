// What a client can ask of a single server, through the real replica, and the server's limits.
#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "gtest/gtest.h"
#include "model/limits.h"
#include "replica/sessions/session_end_pace.h"
#include "sim/sim_server.h"
#include "sim/single_watch.h"
#include "sim/testing/calls.h"

namespace pando::sim {
namespace {

using model::Reason;
using model::Reply;
using std::chrono::milliseconds;
using std::chrono::seconds;

// Records everything that a stream is sent.
struct Recorder : WatchReceiver {
  bool TryWrite(model::StreamBatch batch) override {
    for (const model::StreamBatch::Selected& selected : batch.selected) {
      events.push_back(batch.batch->changes[selected.change].path);
    }
    revision = batch.revision;
    return true;
  }
  bool TryWriteInitial(model::WalkResult part) override {
    EXPECT_FALSE(initial_done);
    for (model::WalkResult::Node& node : part.nodes) initial.push_back(std::move(node));
    return true;
  }
  void WriteInitialDone(model::Revision at, model::WalkResult rest) override {
    TryWriteInitial(std::move(rest));
    initial_revision = at;
    initial_done = true;
  }
  void End(model::Error error) override { ended = std::move(error); }

  std::vector<std::string> events;
  model::Revision revision;
  std::vector<model::WalkResult::Node> initial;
  std::optional<model::Revision> initial_revision;
  bool initial_done = false;
  std::optional<model::Error> ended;
};

// Accepts a whole scan and counts its records.
struct Collector : io::ScanSink {
  io::TakeResult Take(model::Revision, const std::vector<model::RecordWrite>& some) override {
    records += some.size();
    return io::TakeResult::kAccepted;
  }
  void Finish(model::Revision, absl::Status result) override { status = std::move(result); }
  size_t records = 0;
  std::optional<absl::Status> status;
};

// A lane whose client sends more than it reads: writes to one node, and reads that must see exactly
// the writes before them.
class SlowReader : public io::ReplySink, public std::enable_shared_from_this<SlowReader> {
 public:
  static constexpr size_t kDataBytes = 500;
  static constexpr model::LaneId kLane{2};

  SlowReader(Schedule* schedule, SimServer* server, uint64_t seed)
      : schedule_(schedule), server_(server), rng_(seed) {}

  void Send(size_t count) {
    io::RequestBatch batch{.sink = shared_from_this(), .lane = kLane};
    while (count-- > 0) {
      io::Request& request = batch.requests.emplace_back();
      const uint64_t kind = rng_.Below(10);
      if (kind < 2) {
        written_ = absl::StrCat(++last_, std::string(kDataBytes, 'x'));
        request.body = model::Command{.body = model::Set{"/", written_}};
        expected_.emplace_back();
      } else if (kind < 4) {
        request.body =
            model::Command{.body = model::Transaction{.then_operations = {model::Get{"/"}}}};
        expected_.push_back(written_);
      } else {
        request.body = model::Query{.body = model::Get{"/"}};
        expected_.push_back(written_);
      }
    }
    server_->Post(std::move(batch));
  }

  void Deliver(std::vector<io::Completion> completions) override {
    for (const io::Completion& completion : completions) {
      const std::optional<std::string> expected = std::move(expected_.front());
      expected_.pop_front();
      unread_ += model::BytesOf(completion.reply);
      unread_max_ = std::max(unread_max_, unread_);
      if (expected) {
        EXPECT_EQ(DataOf(completion.reply), *expected);
      }
      if (!completion.lane_full) continue;
      ++pauses_;
      schedule_->After(milliseconds(rng_.Between(1, 50)), [self = shared_from_this()] {
        self->unread_ = 0;
        self->server_->Post(io::LaneDrained{kLane});
      });
    }
  }

  size_t unanswered() const { return expected_.size(); }
  size_t unread_max() const { return unread_max_; }
  size_t pauses() const { return pauses_; }

 private:
  static std::string DataOf(const Reply& reply) {
    if (const auto* transaction = std::get_if<model::TransactionResult>(&reply.result)) {
      return transaction->results.at(0).data.Copy().value_or("");
    }
    return std::get<model::OperationResult>(reply.result).data.Copy().value_or("");
  }

  Schedule* const schedule_;
  SimServer* const server_;
  base::Rng rng_;
  uint64_t last_ = 0;
  std::optional<std::string> written_;               // the last data written; none: nothing yet
  std::deque<std::optional<std::string>> expected_;  // for each unanswered request
  size_t unread_ = 0;
  size_t unread_max_ = 0;
  size_t pauses_ = 0;
};

class RequestsTest : public testing::Test {
 protected:
  explicit RequestsTest(const SimServerOptions& options = Options())
      : server_(&schedule_, base::Rng(1), options) {
    Restart();
  }

  static SimServerOptions Options() {
    SimServerOptions options;
    options.value_bytes_max = 1'000;
    options.lane_unread_bytes_max = 10'000;
    return options;
  }
  void Restart() {
    if (server_.running()) server_.Kill();
    server_.Start();
    schedule_.RunFor(seconds(1));
    calls_ = std::make_shared<Calls>(&server_);
  }

  // Sends the request and waits in virtual time. Returns none if there is no reply.
  std::optional<Reply> Call(io::Request request, base::Duration patience = seconds(20)) {
    std::optional<Reply> answer;
    calls_->Send(std::move(request), {}, [&answer](const Reply& reply) { answer = reply; });
    const base::Instant end = schedule_.now() + patience;
    while (!answer && schedule_.now() < end && schedule_.Step(end)) {
    }
    return answer;
  }
  Reply Do(model::CommandBody body) {
    model::Command command;
    command.session = session_;
    command.body = std::move(body);
    io::Request request;
    request.token_hash = token_;
    request.deadline = schedule_.now() + seconds(10);
    request.body = std::move(command);
    return Call(std::move(request)).value();
  }
  io::Request Query(model::QueryBody body) {
    io::Request request;
    request.body = model::Query{.session = session_, .body = std::move(body)};
    request.token_hash = token_;
    return request;
  }
  static io::Request Write(model::CommandBody body) {
    io::Request request;
    request.body = model::Command{.body = std::move(body)};
    return request;
  }
  void SendInLane(io::Request request) {
    calls_->Send(std::move(request), model::LaneId(1),
                 [this](const Reply& reply) { lane_reasons_.push_back(reply.error.reason); });
  }
  bool Exists(const std::string& path) { return Call(Query(model::Get{path}))->ok(); }

  std::shared_ptr<Recorder> Watch(std::vector<model::WatchTarget> targets, bool send_initial,
                                  model::Revision start = {}) {
    auto recorder = std::make_shared<Recorder>();
    SingleWatch open;
    open.stream = model::StreamId(++last_stream_);
    open.outbox = recorder;
    open.identities = {{"world", "anyone"}};
    open.targets = std::move(targets);
    open.send_initial = send_initial;
    open.start_revision = start;
    OpenWatch(&server_, std::move(open));
    schedule_.RunFor(milliseconds(10));
    return recorder;
  }
  void OpenSession(int64_t timeout_ms) {
    token_ = std::string(32, 't');
    const Reply reply = Do(model::OpenSession{timeout_ms, token_});
    session_ = std::get<model::SessionResult>(reply.result).session;
  }

  Schedule schedule_;
  SimServer server_;
  std::shared_ptr<Calls> calls_;
  model::SessionId session_;
  std::string token_;
  uint64_t last_stream_ = 0;
  std::vector<Reason> lane_reasons_;  // replies to the lane, in order
};

// A server that refuses writes after only a few bytes that are not stored.
class SmallStoreTest : public RequestsTest {
 protected:
  SmallStoreTest() : RequestsTest(Options()) {}
  static SimServerOptions Options() {
    SimServerOptions options = RequestsTest::Options();
    options.unstored_bytes_max = 100'000;
    return options;
  }
};

constexpr auto kSubtree = model::WatchTarget::Kind::kSubtree;
constexpr auto kChildren = model::WatchTarget::Kind::kChildren;
constexpr auto kNode = model::WatchTarget::Kind::kNode;

// --- Writes and reads -------------------------------------------------------------------------

TEST_F(RequestsTest, AcknowledgedWriteSurvivesRestart) {
  EXPECT_TRUE(Do(model::Create{.path = "/a", .data = "x"}).ok());
  EXPECT_TRUE(Exists("/a"));
  Restart();
  EXPECT_TRUE(Exists("/a"));
}

// Even if all of them are committed at once.
TEST_F(RequestsTest, LaneReadSeesOnlyEarlierWrites) {
  SendInLane(Write(model::Create{.path = "/a"}));
  SendInLane(Query(model::Get{"/a"}));
  SendInLane(Query(model::Get{"/b"}));
  SendInLane(Write(model::Create{.path = "/b"}));
  SendInLane(Query(model::Get{"/b"}));
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(lane_reasons_, (std::vector<Reason>{Reason::kOk, Reason::kOk, Reason::kNoNode,
                                                Reason::kOk, Reason::kOk}));
}

TEST_F(RequestsTest, LimitsUnreadRepliesOfSlowReader) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    const auto reader = std::make_shared<SlowReader>(&schedule_, &server_, seed);
    for (int i = 0; i < 10; ++i) {
      reader->Send(500);
      schedule_.RunFor(milliseconds(5));
    }
    schedule_.RunFor(seconds(60));
    ASSERT_EQ(reader->unanswered(), 0u) << seed;
    EXPECT_GT(reader->pauses(), 50u);
    EXPECT_LT(reader->unread_max(),
              10'000 + (model::kLaneReadsAheadMax + 2) * (SlowReader::kDataBytes + 10));
    server_.Post(io::LaneClosed{SlowReader::kLane});
  }
}

// Even if all of them were held back because the store lagged.
TEST_F(SmallStoreTest, LaneReadSeesOnlyEarlierWrites) {
  server_.store()->SetFull(true);
  model::Transaction much;
  for (int i = 0; i < 200; ++i) {
    much.then_operations.push_back(
        model::Create{.path = "/n", .data = std::string(1'000, 'x'), .sequential = true});
  }
  SendInLane(Write(much));
  SendInLane(Write(model::Create{.path = "/a"}));
  SendInLane(Query(model::Get{"/b"}));
  SendInLane(Write(model::Create{.path = "/b"}));
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(lane_reasons_, std::vector<Reason>{Reason::kOk});
  server_.store()->SetFull(false);
  schedule_.RunFor(seconds(5));
  EXPECT_EQ(lane_reasons_,
            (std::vector<Reason>{Reason::kOk, Reason::kOk, Reason::kNoNode, Reason::kOk}));
}

TEST_F(RequestsTest, RejectsOversizedDataBeforeLogging) {
  const model::Revision before = server_.gauges().applied;
  EXPECT_TRUE(Do(model::Create{.path = "/a", .data = std::string(1'000, 'x')}).ok());
  EXPECT_EQ(Do(model::Set{"/a", std::string(1'001, 'x')}).error.reason, Reason::kTooLarge);
  model::Transaction transaction;
  transaction.else_operations = {model::Set{"/a", std::string(1'001, 'x')}};
  EXPECT_EQ(Do(transaction).error.reason, Reason::kTooLarge);
  EXPECT_EQ(server_.gauges().applied, before + 1);
}

TEST_F(RequestsTest, ServesLinearizableReadsAndRejectsFutureRevision) {
  io::Request read = Query(model::Get{"/"});
  read.consistency = io::Consistency::kLinearizable;
  EXPECT_TRUE(Call(std::move(read))->ok());
  io::Request ahead = Query(model::Get{"/"});
  ahead.min_revision = server_.gauges().applied + 100;
  EXPECT_EQ(Call(std::move(ahead))->error.reason, Reason::kInvalidArgument);
}

TEST_F(RequestsTest, FullStoreRejectsWritesUntilItRecovers) {
  server_.store()->SetFull(true);
  // Each value is limited to 1,000 bytes, so write many nodes at once to reach the limit of
  // unstored data.
  model::Transaction many;
  for (int j = 0; j < 200; ++j) {
    const std::string path = absl::StrCat("/", j);
    ASSERT_TRUE(Do(model::Create{.path = path}).ok());
    many.then_operations.emplace_back(model::Set{path, std::string(1'000, 'x')});
  }
  bool refused = false;
  for (int i = 0; i < 40'000 && !refused; ++i) {
    refused = Do(many).error.reason == Reason::kOverloaded;
  }
  EXPECT_TRUE(refused);
  EXPECT_TRUE(Exists("/"));
  server_.store()->SetFull(false);
  schedule_.RunFor(seconds(5));
  EXPECT_TRUE(Do(model::Set{"/", "y"}).ok());
}

TEST_F(RequestsTest, FullDiskRejectsWritesButServesReads) {
  server_.Post(io::DiskSpace{0});
  EXPECT_EQ(Do(model::Create{.path = "/a"}).error.reason, Reason::kNoSpace);
  EXPECT_TRUE(Exists("/"));
  server_.Post(io::DiskSpace{uint64_t{1} << 30});
  EXPECT_TRUE(Do(model::Create{.path = "/a"}).ok());
}

TEST_F(RequestsTest, StatusReportsLeader) {
  io::Request request;
  request.body = io::GetStatus{};
  const Reply reply = *Call(std::move(request));
  const auto& status = std::get<model::EnsembleStatus>(reply.result);
  EXPECT_EQ(status.leader, model::ServerId(1));
  EXPECT_TRUE(bool{status.cluster});
  ASSERT_EQ(status.members.size(), 1u);
  EXPECT_EQ(status.members[0].role, model::EnsembleStatus::Role::kLeader);
  EXPECT_TRUE(status.members[0].reachable);
}

TEST_F(RequestsTest, AnswersSmallWalksAndScansLargeOnes) {
  const auto walk = [&](std::shared_ptr<Collector> sink) {
    io::Request request;
    request.body = io::LargeWalk{.walk = {.path = "/"}, .sink = std::move(sink)};
    return *Call(std::move(request));
  };
  Do(model::Create{.path = "/a"});
  Reply reply = walk(std::make_shared<Collector>());
  EXPECT_EQ(std::get<model::WalkResult>(reply.result).nodes.size(), 2u);
  model::Transaction many;
  for (size_t i = 0; i < model::kWalkInTurnNodesMax; ++i) {
    many.then_operations.push_back(model::Create{.path = "/n", .sequential = true});
  }
  ASSERT_TRUE(Do(many).ok());
  auto sink = std::make_shared<Collector>();
  reply = walk(sink);
  EXPECT_TRUE(reply.ok());
  EXPECT_TRUE(std::holds_alternative<std::monostate>(reply.result));
  schedule_.RunFor(seconds(10));
  EXPECT_EQ(sink->status, absl::OkStatus());
  EXPECT_EQ(sink->records, model::kWalkInTurnNodesMax + 3);  // "/", its directory, and "/a"
}

TEST_F(RequestsTest, BackupContainsAllRecords) {
  Do(model::Create{.path = "/a"});
  OpenSession(60'000);
  auto sink = std::make_shared<Collector>();
  io::Request request;
  request.body = io::TakeBackup{sink};
  const Reply reply = *Call(std::move(request));
  EXPECT_TRUE(reply.ok());
  EXPECT_TRUE(std::holds_alternative<std::monostate>(reply.result));
  schedule_.RunFor(seconds(10));
  EXPECT_EQ(sink->status, absl::OkStatus());
  // "/", its directory and "/a"; the session; this server's last applied number; and the ensemble's
  // id, members, stamp, version and lease grace.
  EXPECT_EQ(sink->records, 3u + 1 + 1 + 5);
}

// --- Sessions ---------------------------------------------------------------------------------

TEST_F(RequestsTest, SilentSessionExpiresWithItsEphemerals) {
  OpenSession(2'000);
  EXPECT_TRUE(Do(model::Create{.path = "/e", .kind = model::NodeKind::kEphemeral}).ok());
  for (int i = 0; i < 6; ++i) {
    schedule_.RunFor(seconds(1));
    io::Request keep_alive;
    keep_alive.token_hash = token_;
    keep_alive.body = io::KeepAlive{session_};
    const Reply reply = *Call(std::move(keep_alive));
    EXPECT_EQ(std::get<model::SessionResult>(reply.result).time_left_ms, 2'000);
  }
  schedule_.RunFor(milliseconds(2'300));
  EXPECT_EQ(Do(model::Set{"/", "x"}).error.reason, Reason::kSessionExpired);
  session_ = {};
  EXPECT_FALSE(Exists("/e"));
}

class LargeSessionsTest : public RequestsTest {
 protected:
  // Opens a session whose end takes the whole budget of SessionEndPace.
  model::SessionId OpenLargeSession() {
    constexpr uint64_t kNodesAtOnce = 2'500;
    session_ = {};
    OpenSession(60'000);
    model::Transaction create;
    create.then_operations.assign(
        kNodesAtOnce,
        model::Create{.path = "/e", .kind = model::NodeKind::kEphemeral, .sequential = true});
    for (uint64_t nodes = 0; nodes < replica::SessionEndPace::kCostMax; nodes += kNodesAtOnce) {
      EXPECT_TRUE(Do(create).ok());
    }
    return std::exchange(session_, {});
  }
  void RunUntilSessionsAre(uint64_t count) {
    const base::Instant end = schedule_.now() + seconds(200);
    while (server_.gauges().sessions > count && schedule_.Step(end)) {
    }
    ASSERT_EQ(server_.gauges().sessions, count);
  }
};

TEST_F(LargeSessionsTest, WritePassesTheCloseThatWaits) {
  std::vector<std::string> order;
  const auto send = [&](const char* name, model::CommandBody body, model::LaneId lane) {
    io::Request request = Write(std::move(body));
    if (std::string_view(name) == "third close")
      request.deadline = schedule_.now() + milliseconds(2);
    calls_->Send(std::move(request), lane, [&order, name](const Reply& reply) {
      EXPECT_TRUE(reply.ok()) << name;
      order.emplace_back(name);
    });
  };
  const model::SessionId sessions[] = {OpenLargeSession(), OpenLargeSession(), OpenLargeSession()};
  send("first close", model::CloseSession{sessions[0]}, {});
  send("second close", model::CloseSession{sessions[1]}, model::LaneId(1));
  send("write behind it", model::Set{"/", "x"}, model::LaneId(1));
  send("third close", model::CloseSession{sessions[2]}, {});
  send("other write", model::Set{"/", "y"}, model::LaneId(2));
  schedule_.RunFor(seconds(10));
  EXPECT_EQ(order, (std::vector<std::string>{"first close", "other write", "second close",
                                             "write behind it", "third close"}));
  EXPECT_EQ(std::get<model::OperationResult>(Call(Query(model::Get{"/"}))->result).data, "x");
}

TEST_F(LargeSessionsTest, ExpiryWaitsUntilTheOneBeforeIsStored) {
  OpenLargeSession();
  OpenLargeSession();
  OpenSession(60'000);
  Restart();  // All sessions now expire at the same moment. The small one does not wait.
  RunUntilSessionsAre(1);
  const model::Revision first = server_.gauges().applied;
  RunUntilSessionsAre(0);
  EXPECT_GE(server_.gauges().stored, first);
}

TEST_F(LargeSessionsTest, QuotasDoNotMakeSmallSessionsExpireOneByOne) {
  constexpr size_t kNodes = 600;
  model::Transaction set_quotas;
  for (size_t i = 0; i < kNodes; ++i) {
    const std::string top = (i % 2 == 0 ? "/other/" : "/other/deeper/") + std::to_string(i);
    set_quotas.then_operations.emplace_back(model::Create{
        .path = "/zookeeper/quota" + top + "/zookeeper_limits", .create_parents = true});
  }
  ASSERT_TRUE(Do(set_quotas).ok());
  model::Transaction create;
  create.then_operations.assign(
      kNodes, model::Create{.path = "/e", .kind = model::NodeKind::kEphemeral, .sequential = true});
  for (int i = 0; i < 3; ++i) {
    OpenSession(60'000);
    ASSERT_TRUE(Do(create).ok());
    session_ = {};
  }
  Restart();  // All sessions now expire at the same moment.
  schedule_.RunFor(seconds(10));
  const model::Revision before = server_.gauges().applied;
  RunUntilSessionsAre(0);
  EXPECT_EQ(server_.gauges().applied, before + 1) << "One command ends all three sessions.";
}

TEST_F(RequestsTest, RestartRenewsSessions) {
  OpenSession(2'000);
  Do(model::Create{.path = "/e", .kind = model::NodeKind::kEphemeral});
  schedule_.RunFor(milliseconds(1'500));
  Restart();  // takes a second
  EXPECT_TRUE(Exists("/e"));
  schedule_.RunFor(milliseconds(3'500));
  session_ = {};
  EXPECT_FALSE(Exists("/e"));
}

TEST_F(RequestsTest, PauseExpiresNoSession) {
  OpenSession(2'000);
  server_.Pause(seconds(60));
  schedule_.RunFor(milliseconds(60'500));
  EXPECT_EQ(server_.gauges().sessions, 1u);
}

TEST_F(RequestsTest, WrongTokenDoesNotRenewSession) {
  OpenSession(2'000);
  token_ = std::string(32, 'x');
  EXPECT_EQ(Do(model::Set{"/", "x"}).error.reason, Reason::kUnauthenticated);
  EXPECT_EQ(Call(Query(model::Get{"/"}))->error.reason, Reason::kUnauthenticated);
  schedule_.RunFor(seconds(1));
  Do(model::Set{"/", "x"});
  schedule_.RunFor(milliseconds(1'300));
  EXPECT_EQ(server_.gauges().sessions, 0u);
}

TEST_F(RequestsTest, OldAttachmentDoesNotRenewSession) {
  OpenSession(2'000);
  const Reply moved = Do(model::ReattachSession{session_, 2'000});
  const auto ask = [&](model::Attachment attachment) {
    io::Request request = Query(model::GetRevision{});
    std::get<model::Query>(request.body).attachment = attachment;
    return Call(std::move(request))->error.reason;
  };
  EXPECT_EQ(ask(std::get<model::SessionResult>(moved.result).attachment), Reason::kOk);
  EXPECT_EQ(ask(model::Attachment(1)), Reason::kSessionMoved);
  for (int i = 0; i < 4; ++i) {
    schedule_.RunFor(seconds(1));
    ask(model::Attachment(1));
  }
  EXPECT_EQ(server_.gauges().sessions, 0u);
}

TEST_F(RequestsTest, TtlNodesAndContainersAreReaped) {
  Do(model::Create{.path = "/ttl", .kind = model::NodeKind::kTtl, .ttl_ms = 3'000});
  Do(model::Create{.path = "/c", .kind = model::NodeKind::kContainer});
  Do(model::Create{.path = "/c/x"});
  Do(model::Delete{.path = "/c/x"});
  schedule_.RunFor(milliseconds(2'000));
  EXPECT_TRUE(Exists("/ttl"));
  schedule_.RunFor(milliseconds(3'000));
  EXPECT_FALSE(Exists("/ttl"));
  schedule_.RunFor(milliseconds(53'000));
  EXPECT_TRUE(Exists("/c"));
  schedule_.RunFor(milliseconds(3'000));
  EXPECT_FALSE(Exists("/c"));
}

// --- Watches ----------------------------------------------------------------------------------

TEST_F(RequestsTest, WatchSendsInitialStateThenChanges) {
  Do(model::Create{.path = "/a/b/c", .data = "x", .create_parents = true});
  Do(model::Create{.path = "/z"});
  const auto stream = Watch({{.path = "/a", .kind = kSubtree},
                             {.path = "/a/b/c", .kind = kNode, .with_data = true},
                             {.path = "/", .kind = kChildren}},
                            true);
  ASSERT_TRUE(stream->initial_done);
  std::vector<std::string> paths;
  for (const auto& node : stream->initial) paths.push_back(node.path);
  EXPECT_EQ(paths, (std::vector<std::string>{"/a", "/a/b", "/a/b/c", "/z"}));
  EXPECT_EQ(stream->initial[2].data, "x");
  EXPECT_EQ(stream->initial[0].stat.children_count, 1);
  Do(model::Set{"/a/b", "y"});
  Do(model::Create{.path = "/y"});
  Do(model::Create{.path = "/z/unseen"});
  EXPECT_EQ(stream->events, (std::vector<std::string>{"/a/b", "/y"}));
}

TEST_F(RequestsTest, WatchMissesNoChangeDuringInitialScan) {
  model::Transaction many;
  for (size_t i = 0; i < 2 * model::kWalkInTurnNodesMax; ++i) {
    many.then_operations.push_back(model::Create{.path = "/n", .data = "d", .sequential = true});
  }
  ASSERT_TRUE(Do(many).ok());
  const auto stream = Watch({{.path = "/", .kind = kSubtree, .with_data = true}}, true);
  EXPECT_FALSE(stream->initial_done);
  std::vector<std::string> expected;
  for (int i = 0; !stream->initial_done && i < 1'000; ++i) {
    const std::string path = "/during-" + std::to_string(i);
    const model::Revision revision = Do(model::Create{.path = path}).revision;
    if (!stream->initial_revision || revision > *stream->initial_revision) expected.push_back(path);
  }
  ASSERT_TRUE(stream->initial_done);
  schedule_.RunFor(seconds(1));
  size_t created_during = 0;
  for (const auto& node : stream->initial) created_during += node.path.rfind("/during-", 0) == 0;
  EXPECT_EQ(stream->initial.size(), 1 + 2 * model::kWalkInTurnNodesMax + created_during);
  // A change made while the state was read is either in the state or among the events, never both.
  std::vector<std::string> after(expected.end() - static_cast<long>(stream->events.size()),
                                 expected.end());
  EXPECT_EQ(stream->events, after);
  EXPECT_EQ(server_.replica().machine().counts().nodes,
            stream->initial.size() + stream->events.size());
}

TEST_F(RequestsTest, WatchResumesFromKeptRevision) {
  const model::Revision first = Do(model::Create{.path = "/a"}).revision;
  Do(model::Set{"/a", "1"});
  Restart();
  Do(model::Set{"/a", "2"});
  const auto stream = Watch({{.path = "/a", .kind = kNode}}, false, first);
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(stream->events, (std::vector<std::string>{"/a", "/a", "/a"}));
}

TEST_F(RequestsTest, GaugesExcludeInternalWatches) {
  Watch({{.path = "/", .kind = kSubtree}}, false);
  const auto recorder = std::make_shared<Recorder>();
  SingleWatch own;
  own.stream = model::StreamId(1'000);
  own.outbox = recorder;
  own.identities = {{"super", ""}};
  own.targets = {{.path = "/", .kind = kSubtree}};
  own.purpose = model::StreamPurpose::kInternal;
  own.is_in_open = true;
  OpenWatch(&server_, own);
  Do(model::Create{.path = "/a"});
  EXPECT_FALSE(recorder->events.empty());
  EXPECT_EQ(server_.gauges().streams, 1u);
  EXPECT_EQ(server_.gauges().watches, 1u);
  server_.Post(io::WatchClose{own.stream});
  schedule_.RunFor(milliseconds(10));
  EXPECT_EQ(server_.gauges().streams, 1u);
  EXPECT_EQ(server_.gauges().watches, 1u);
}

TEST_F(RequestsTest, InvalidTargetsEndStream) {
  EXPECT_EQ(Watch({}, false)->ended->reason, Reason::kInvalidArgument);
  EXPECT_EQ(Watch({{.path = "a"}}, false)->ended->reason, Reason::kInvalidPath);
}

TEST_F(RequestsTest, ShutdownEndsStreamsAndAnswersRequests) {
  const auto stream = Watch({{.path = "/", .kind = kSubtree}}, false);
  std::optional<Reply> pending;
  io::Request request;
  request.body = model::Command{.body = model::Create{.path = "/last"}};
  calls_->Send(std::move(request), {}, [&](const Reply& reply) { pending = reply; });
  server_.Post(io::Shutdown{});
  schedule_.RunFor(seconds(1));
  EXPECT_TRUE(pending && pending->ok());
  ASSERT_TRUE(stream->ended);
  EXPECT_TRUE(stream->ended->ok());
  EXPECT_TRUE(server_.replica().finished());
  EXPECT_EQ(Do(model::Create{.path = "/late"}).error.reason, Reason::kNoLeader);
}

}  // namespace
}  // namespace pando::sim
