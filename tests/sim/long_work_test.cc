// Leadership, sessions and other clients do not depend on what a request costs.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

using testing::HasSubstr;

class LongWorkTest : public EnsembleTest {
 protected:
  static constexpr size_t kLongCost = 50;

  void SetUp() override {
    options_.long_job_cost = kLongCost;
    options_.unstored_bytes_max = 2'500'000;
    StartThree();
    term_ = ReplicaOf(leader_).raft().term();
  }

  static io::Request RequestOf(model::CommandBody body) {
    model::Command command;
    command.body = std::move(body);
    return {.body = std::move(command)};
  }
  static io::Request RequestOf(model::Query query) { return {.body = std::move(query)}; }
  // Creates /big, with so many children that listing it is a job for the worker.
  static io::Request LongCommand() {
    model::Transaction transaction;
    transaction.then_operations.emplace_back(model::Create{.path = "/big"});
    for (size_t i = 0; i < 2 * kLongCost; ++i) {
      transaction.then_operations.emplace_back(model::Create{.path = absl::StrCat("/big/", i)});
    }
    return RequestOf(std::move(transaction));
  }
  static io::Request LongQuery() { return RequestOf(model::Query{.body = model::List{"/big"}}); }
  static io::Request ShortQuery() { return RequestOf(model::Query{.body = model::Get{"/"}}); }

  void JobsTake(base::Duration time) {
    for (const auto& [id, server] : servers_) server->SetJobDelay(time, time);
  }
  std::string NotServing(uint64_t id) { return servers_.at(id)->gauges().not_serving; }

  model::Term term_;
};

TEST_F(LongWorkTest, ALongCommandCostsNoTermAndNoSession) {
  const model::SessionId at_leader = OpenSession(leader_);
  const model::SessionId at_follower = OpenSession(follower_);
  JobsTake(seconds(8));  // longer than the sessions' timeout
  const model::Revision before = ReplicaOf(leader_).machine().applied();
  Ask(leader_, LongCommand());
  for (int second = 0; second < 7; ++second) {
    schedule_.RunFor(seconds(1));
    EXPECT_TRUE(KeepAlive(leader_, at_leader)->ok());
    EXPECT_TRUE(KeepAlive(follower_, at_follower)->ok());
    ASSERT_EQ(ReplicaOf(leader_).machine().applied(), before);
  }
  schedule_.RunFor(seconds(2));
  for (const auto& [id, server] : servers_) {
    EXPECT_TRUE(server->replica().machine().Has("/big/0"));
    EXPECT_EQ(server->gauges().sessions, 2u);
    EXPECT_EQ(server->gauges().term, term_);
    EXPECT_EQ(NotServing(id), "");
  }
}

TEST_F(LongWorkTest, BusyServersElectALeader) {
  JobsTake(seconds(8));
  Ask(leader_, LongCommand());
  schedule_.RunFor(seconds(1));
  servers_.at(leader_)->Kill();
  schedule_.RunFor(seconds(1));
  EXPECT_FALSE(ReplicaOf(follower_).machine().Has("/big"));
  EXPECT_GT(ReplicaOf(follower_).raft().term(), term_);
  EXPECT_TRUE(ReplicaOf(follower_).raft().leader());
}

TEST_F(LongWorkTest, AStalledLeaderHandsOverAndSaysWhy) {
  servers_.at(leader_)->SetJobDelay(seconds(20), seconds(20));
  Ask(leader_, LongCommand());
  schedule_.RunFor(options_.stall_timeout - seconds(1));
  EXPECT_EQ(Leader(), leader_);
  const auto waiting = Ask(leader_, ShortQuery());
  schedule_.RunFor(seconds(2));
  EXPECT_NE(Leader(), leader_);
  EXPECT_THAT(NotServing(leader_), HasSubstr("--stall-timeout"));
  ASSERT_TRUE(*waiting);
  EXPECT_EQ((*waiting)->error.reason, model::Reason::kNoLeader);
  EXPECT_TRUE(Call(leader_, {.body = io::GetStatus{}})->ok());
  EXPECT_TRUE(Write(follower_, "goes on")->ok());

  schedule_.RunFor(seconds(11));
  EXPECT_EQ(NotServing(leader_), "");
  EXPECT_TRUE(Write(leader_, "is back")->ok());
}

// All stores lag alike, so no other leader would do better.
TEST_F(LongWorkTest, ALeaderStaysWhileItsStoreWorksOffLongCommands) {
  SimServer& leader = *servers_.at(leader_);
  leader.store()->SetFull(true);
  const model::Revision before = leader.gauges().applied;
  for (int i = 0; i < 20; ++i) Ask(leader_, RequestOf(model::Set{"/", std::string(50'000, 'x')}));
  schedule_.RunFor(seconds(1));
  // It stores one entry every other second, and lags all the time.
  for (uint64_t stored = 1; stored <= 6; ++stored) {
    leader.Post(io::Stored{.revision = before + stored, .oldest_change = model::Revision(1)});
    schedule_.RunFor(seconds(2));
    ASSERT_TRUE(leader.gauges().overloaded);
  }
  EXPECT_EQ(leader.gauges().term, term_);
}

TEST_F(LongWorkTest, OthersWaitForOneLongReadAndNotForAll) {
  ASSERT_TRUE(Call(leader_, LongCommand())->ok());
  JobsTake(milliseconds(100));
  std::vector<std::shared_ptr<std::optional<Reply>>> lists(40);
  for (auto& list : lists) list = Ask(leader_, LongQuery());
  schedule_.RunFor(milliseconds(10));
  const base::Instant started = schedule_.now();
  EXPECT_TRUE(Call(leader_, ShortQuery())->ok());
  EXPECT_TRUE(Write(leader_, "x")->ok());
  EXPECT_LE(schedule_.now() - started, milliseconds(400));

  schedule_.RunFor(seconds(4));
  for (const auto& list : lists) EXPECT_TRUE(*list && (*list)->ok());
  EXPECT_EQ(ReplicaOf(leader_).raft().term(), term_);
}

TEST_F(LongWorkTest, ALongReadDoesNotSeeTheWriteBehindItInItsLane) {
  ASSERT_TRUE(Call(leader_, LongCommand())->ok());
  JobsTake(milliseconds(100));
  for (int i = 0; i < 5; ++i) Ask(leader_, LongQuery());
  const auto calls = std::make_shared<Calls>(servers_.at(leader_).get());
  std::vector<size_t> children;
  for (int i = 0; i < 3; ++i) {
    calls->Send(LongQuery(), model::LaneId(1), [&children](const Reply& reply) {
      children.push_back(std::get<model::NamesResult>(reply.result).names.size());
    });
    calls->Send(RequestOf(model::Delete{absl::StrCat("/big/", i)}), model::LaneId(1),
                [](const Reply& reply) { EXPECT_TRUE(reply.ok()); });
  }
  schedule_.RunFor(seconds(2));
  EXPECT_THAT(children, testing::ElementsAre(100, 99, 98));
}

TEST_F(LongWorkTest, ALongQueueOfShortReadsIsWorkedOffInManyTurns) {
  const model::SessionId session = OpenSession(leader_);
  JobsTake(seconds(1));  // on so slow a machine, a turn's budget lasts for a few requests
  SimServer& server = *servers_.at(leader_);
  const auto calls = std::make_shared<Calls>(&server);
  size_t answered = 0;
  for (int i = 0; i < 10'000; ++i) {
    calls->Send(ShortQuery(), model::LaneId(1), [&answered](const Reply&) { ++answered; });
  }
  EXPECT_TRUE(KeepAlive(leader_, session)->ok());
  EXPECT_LT(answered, 1'000u);
  EXPECT_GT(server.replica().backlog().requests, 9'000u);
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(answered, 10'000u);
}

}  // namespace
}  // namespace pando::sim
