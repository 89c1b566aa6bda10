// When a server serves, and what it does with requests when it cannot or has no room.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "sim/single_watch.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

class EndedStream : public WatchReceiver {
 public:
  bool TryWrite(model::StreamBatch /*batch*/) override { return true; }
  void End(model::Error error) override { ended = std::move(error); }

  std::optional<model::Error> ended;
};

class ServingTest : public EnsembleTest {
 protected:
  std::string NotServing(uint64_t id) { return servers_.at(id)->gauges().not_serving; }
  std::optional<Reply> Run(uint64_t id, model::CommandBody body) {
    model::Command command;
    command.body = std::move(body);
    return Call(id, {.body = std::move(command)});
  }
  model::Reason Read(uint64_t id) {
    return Call(id, {.body = model::Query{.body = model::Get{"/"}}})->error.reason;
  }
  std::shared_ptr<EndedStream> Watch(uint64_t id) {
    const auto stream = std::make_shared<EndedStream>();
    OpenWatch(
        servers_.at(id).get(),
        {.stream = model::StreamId(++streams_), .outbox = stream, .targets = {{.path = "/"}}});
    schedule_.RunFor(milliseconds(1));
    return stream;
  }
  void FillAllDisks(SimServer::DiskSpace space) {
    for (const uint64_t id : {follower_, other_, leader_}) {
      servers_.at(id)->SetDiskSpace(space);
      schedule_.RunFor(seconds(1));
    }
  }

  uint64_t streams_ = 0;
};

TEST_F(ServingTest, AFailoverInterruptsNothing) {
  StartThree();
  servers_.at(leader_)->LosePower();
  for (int i = 0; i < 300; ++i) {
    schedule_.RunFor(milliseconds(10));
    ASSERT_EQ(NotServing(follower_), "");
  }
  EXPECT_NE(Leader(), 0u);
}

TEST_F(ServingTest, WithoutAMajorityWritesAreRefusedAtOnceAndLocalReadsGoOn) {
  StartThree();
  servers_.at(follower_)->Kill();
  servers_.at(other_)->Kill();
  schedule_.RunFor(seconds(2));
  EXPECT_THAT(NotServing(leader_), testing::HasSubstr("no leader"));
  const base::Instant asked = schedule_.now();
  const model::Error error = Write(leader_, "x")->error;
  EXPECT_EQ(error.reason, model::Reason::kNoLeader);
  EXPECT_FALSE(error.maybe_applied);
  EXPECT_EQ(schedule_.now(), asked);
  EXPECT_EQ(Read(leader_), model::Reason::kOk);

  Start(follower_);
  schedule_.RunFor(seconds(3));
  EXPECT_EQ(NotServing(leader_), "");
}

TEST_F(ServingTest, AFollowerWithAFullDiskSendsItsClientsAway) {
  StartThree();
  const auto before = Watch(follower_);
  servers_.at(follower_)->SetDiskSpace(SimServer::DiskSpace::kFull);
  schedule_.RunFor(seconds(3));
  EXPECT_THAT(NotServing(follower_), testing::HasSubstr("disk is full"));
  EXPECT_EQ(Read(follower_), model::Reason::kNoLeader);
  EXPECT_EQ(Write(follower_, "x")->error.reason, model::Reason::kNoLeader);
  for (const auto& stream : {before, Watch(follower_)}) {
    ASSERT_TRUE(stream->ended);
    EXPECT_EQ(stream->ended->reason, model::Reason::kNoLeader);
  }
  EXPECT_TRUE(Write(leader_, "x")->ok());

  servers_.at(follower_)->SetDiskSpace(SimServer::DiskSpace::kEnough);
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(NotServing(follower_), "");
  EXPECT_TRUE(Write(follower_, "x")->ok());
}

TEST_F(ServingTest, AFollowerThatFallsBehindStopsServingUntilItHasCaughtUp) {
  StartThree();
  servers_.at(follower_)->SetDiskSpace(SimServer::DiskSpace::kExhausted);
  // Its disk takes nothing, but says that it has room.
  servers_.at(follower_)->Post(io::DiskSpace{.free_bytes = 1});
  ASSERT_TRUE(Write(leader_, std::string(300'000, 'x'))->ok());
  ASSERT_TRUE(Write(leader_, std::string(300'000, 'y'))->ok());
  ASSERT_TRUE(Write(leader_, std::string(300'000, 'z'))->ok());
  schedule_.RunFor(options_.stall_timeout - seconds(1));
  EXPECT_EQ(NotServing(follower_), "");
  schedule_.RunFor(seconds(2));
  EXPECT_THAT(NotServing(follower_), testing::HasSubstr("fallen behind"));
  EXPECT_EQ(Read(follower_), model::Reason::kNoLeader);

  servers_.at(follower_)->SetDiskSpace(SimServer::DiskSpace::kEnough);
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(NotServing(follower_), "");
}

TEST_F(ServingTest, WithAllDisksFullClientsConnectReadAndDelete) {
  StartThree();
  ASSERT_TRUE(Run(leader_, model::Create{.path = "/a"})->ok());
  FillAllDisks(SimServer::DiskSpace::kFull);
  // Even across an election.
  servers_.at(Leader())->Kill();
  schedule_.RunFor(seconds(3));
  for (const auto& [id, server] : servers_) {
    if (!server->running()) Start(id);
  }
  schedule_.RunFor(seconds(3));
  for (const auto& [id, server] : servers_) {
    EXPECT_EQ(NotServing(id), "");
    EXPECT_TRUE(OpenSession(id));
    EXPECT_EQ(Write(id, "x")->error.reason, model::Reason::kNoSpace);
  }
  EXPECT_TRUE(Run(Leader() % 3 + 1, model::Delete{"/a"})->ok());
}

TEST_F(ServingTest, WithoutAReserveEvenDeletesAreRefused) {
  StartThree();
  ASSERT_TRUE(Run(leader_, model::Create{.path = "/a"})->ok());
  FillAllDisks(SimServer::DiskSpace::kExhausted);
  EXPECT_EQ(Run(follower_, model::Delete{"/a"})->error.reason, model::Reason::kNoSpace);
  EXPECT_EQ(Read(follower_), model::Reason::kOk);
}

TEST_F(ServingTest, ALaneThatWaitsForRoomIsSlowedAndKeepsItsOrder) {
  options_.unstored_bytes_max = 100'000;
  options_.raft.uncommitted_bytes_max = 50'000;
  StartThree();
  for (const uint64_t id : {leader_, follower_}) {
    const auto calls =
        std::make_shared<Calls>(servers_.at(id).get(), /*waits_when_overloaded=*/true);
    std::vector<model::Revision> revisions;
    for (int i = 0; i < 100; ++i) {
      model::Command command;
      command.body = model::Set{"/", std::string(10'000, 'x')};
      calls->Send({.body = std::move(command)}, model::LaneId(1), [&](const Reply& reply) {
        EXPECT_TRUE(reply.ok()) << reply.error.detail;
        revisions.push_back(reply.revision);
      });
    }
    schedule_.RunFor(seconds(60));
    EXPECT_EQ(revisions.size(), 100u);
    EXPECT_TRUE(std::is_sorted(revisions.begin(), revisions.end()));
  }
}

TEST_F(ServingTest, ASuspendedLeaderPromisesNoLeaseWhenItResumes) {
  StartThree();
  const model::SessionId session = OpenSession(leader_);
  CutOff(leader_);
  servers_.at(leader_)->Pause(seconds(3));
  EXPECT_EQ(KeepAlive(leader_, session)->error.reason, model::Reason::kNoLeader);
}

}  // namespace
}  // namespace pando::sim
