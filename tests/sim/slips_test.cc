// Slips of an operator: mistyped lists of members, old copies of a data dir, and clones.
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

class SlipTest : public EnsembleTest {
 protected:
  SimServer& ServerOf(uint64_t id) { return *servers_.at(id); }
  void Remake(uint64_t id, SimServerOptions options) {
    options.id = ServerId(id);
    servers_[id] = std::make_unique<SimServer>(&schedule_, base::Rng(id), std::move(options));
  }
  void WriteAndSettle(uint64_t id, int writes) {
    for (int i = 0; i < writes; ++i) ASSERT_TRUE(Write(id, "x")->ok());
    schedule_.RunFor(seconds(2));
  }
  // Starts a second process on a copy of the server's data, at another address.
  std::unique_ptr<SimServer> Clone(uint64_t id) {
    SimServerOptions options = options_;
    options.id = ServerId(id);
    options.host = ServerId(100);
    auto clone = std::make_unique<SimServer>(&schedule_, base::Rng(100), options);
    clone->StartFrom(ServerOf(id).TakeImage());
    return clone;
  }
};

TEST_F(SlipTest, AFormingServerNamesThoseThatAreMissing) {
  FormWithoutCommand();
  Make(3);
  Start(1);
  Start(2);
  schedule_.RunFor(seconds(5));
  EXPECT_THAT(ServerOf(1).gauges().not_serving, testing::EndsWith("for server 3 at sim:3"));
  EXPECT_TRUE(HasReported(1, "waiting for server 3 at sim:3"));
}

TEST_F(SlipTest, AMistypedListStopsNobodyAndCanBeCorrected) {
  FormWithoutCommand();
  Make(3);
  SimServerOptions wrong = options_;
  wrong.mistyped[ServerId(1)] = "sin:1";
  Remake(2, wrong);
  Remake(3, wrong);
  StartAll();
  schedule_.RunFor(seconds(5));
  for (const auto& [id, server] : servers_) ASSERT_TRUE(server->running()) << server->stop_reason();
  EXPECT_TRUE(HasReported(
      2, "server 1 has 1=sim:1,2=sim:2,3=sim:3, and this server has 1=sin:1,2=sim:2,3=sim:3"));

  for (const uint64_t id : {2U, 3U}) {
    ServerOf(id).Kill();
    ServerOf(id).CorrectInitialList();
    Start(id);
  }
  ASSERT_NE(Leader(), 0u);
  EXPECT_TRUE(Write(1, "x")->ok());
}

TEST_F(SlipTest, AnEnsembleThatFormedWithoutAServerDoesNotStopIt) {
  FormWithoutCommand();
  Make(3);
  SimServerOptions wrong = options_;
  wrong.initial = {ServerId(2), ServerId(3)};
  Remake(2, wrong);
  Remake(3, wrong);
  Start(2);
  Start(3);
  ASSERT_NE(Leader(), 0u);
  Start(1);
  schedule_.RunFor(seconds(5));
  ASSERT_TRUE(ServerOf(1).running()) << ServerOf(1).stop_reason();
  EXPECT_TRUE(HasReported(1, "has 2=sim:2,3=sim:3, and this server has 1=sim:1,2=sim:2,3=sim:3"));
}

TEST_F(SlipTest, TheDirectoryOfALoneFounderRefusesALargerList) {
  FormWithoutCommand();
  Make(1);
  Start(1);
  WriteAndSettle(1, 1);
  const SimServer::Image alone = ServerOf(1).TakeImage();
  ServerOf(1).Kill();
  Start(1);
  EXPECT_FALSE(HasReported(1, "--initial-cluster"));
  ServerOf(1).Kill();

  const std::unique_ptr<SimServer> planned_turns = std::move(servers_.at(1));
  Make(3);
  ServerOf(1).StartFrom(alone);
  EXPECT_THAT(ServerOf(1).stop_reason(),
              testing::HasSubstr("--initial-cluster is 1=sim:1,2=sim:2,3=sim:3"));
}

TEST_F(SlipTest, AnOldCopyIsStoppedEvenAfterAllOthersHaveRestarted) {
  options_.self_repair = false;
  StartThree();
  const SimServer::Image old = ServerOf(follower_).TakeImage();
  WriteAndSettle(leader_, 5);
  for (const auto& [id, server] : servers_) server->Kill();
  Start(leader_);
  Start(other_);
  ServerOf(follower_).StartFrom(old);
  schedule_.RunFor(seconds(2));
  EXPECT_THAT(ServerOf(follower_).stop_reason(), testing::HasSubstr("old copy"));
  EXPECT_TRUE(Write(leader_, "x")->ok());
}

// Nobody who runs knows of the writes, so the old copy and a server that missed them form a
// majority. The one that has the writes must neither crash them nor serve another history.
class OutvotedTest : public SlipTest, public testing::WithParamInterface<std::tuple<int, bool>> {};

TEST_P(OutvotedTest, TheServerWithTheLostWritesStopsAndTheOthersGoOn) {
  const auto [later_writes, old_copy_leads] = GetParam();
  StartThree();
  const SimServer::Image old = ServerOf(follower_).TakeImage();
  ServerOf(other_).Kill();
  WriteAndSettle(leader_, 10);
  ServerOf(leader_).Kill();
  ServerOf(follower_).Kill();
  ServerOf(follower_).StartFrom(old);
  Start(other_);
  ASSERT_NE(Leader(), 0u);
  const ServerId next(old_copy_leads ? follower_ : other_);
  ASSERT_TRUE(Administer(other_, io::TransferLeadership{next})->ok());
  WriteAndSettle(other_, later_writes);

  Start(leader_);
  schedule_.RunFor(seconds(3));
  EXPECT_THAT(ServerOf(leader_).stop_reason(), testing::HasSubstr("--from-data-dir"));
  ASSERT_TRUE(ServerOf(follower_).running()) << ServerOf(follower_).stop_reason();
  EXPECT_TRUE(Write(follower_, "x")->ok());
  EXPECT_TRUE(Write(other_, "x")->ok());
}
INSTANTIATE_TEST_SUITE_P(ShorterAndLongerLogs, OutvotedTest,
                         testing::Combine(testing::Values(0, 30), testing::Bool()));

TEST_F(SlipTest, ACloneIsStoppedAndTheMemberStays) {
  StartThree();
  const model::Membership members = ReplicaOf(leader_).raft().membership();
  std::vector<std::unique_ptr<SimServer>> clones;
  for (const uint64_t id : {follower_, leader_}) {
    clones.push_back(Clone(id));
    schedule_.RunFor(seconds(3));
    EXPECT_THAT(clones.back()->stop_reason(), testing::HasSubstr("stop the copy"));
    EXPECT_EQ(Leader(), leader_);
    EXPECT_EQ(ReplicaOf(leader_).raft().membership(), members);
    EXPECT_TRUE(Write(id, "x")->ok());
  }
}

TEST_F(SlipTest, ASuspendedMemberWhoseCopyTookItsPlaceStopsWhenItResumes) {
  StartThree();
  ServerOf(follower_).Pause(seconds(5));
  schedule_.RunFor(seconds(2));
  const std::unique_ptr<SimServer> clone = Clone(follower_);
  schedule_.RunFor(seconds(8));
  EXPECT_FALSE(ServerOf(follower_).running());
  EXPECT_TRUE(clone->running());
  EXPECT_TRUE(Write(leader_, "x")->ok());
}

}  // namespace
}  // namespace pando::sim
