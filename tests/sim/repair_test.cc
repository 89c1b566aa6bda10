// Servers that have lost their data come back without an operator, and learners become voters.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "model/lineage.h"
#include "model/machine_version.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

using testing::HasSubstr;

class RepairTest : public EnsembleTest {
 protected:
  SimServer& ServerOf(uint64_t id) { return *servers_.at(id); }
  std::string NotServing(uint64_t id) { return ServerOf(id).gauges().not_serving; }
  const model::Member* RowOf(uint64_t id) {
    return ReplicaOf(Leader()).machine().membership().Find(ServerId(id));
  }
  bool VotesWithItsDisk(uint64_t id) {
    const model::Member* row = RowOf(id);
    return row != nullptr && row->role == model::Member::Role::kVoter &&
           row->storage == ServerOf(id).storage() && NotServing(id).empty();
  }
  void WipeAndStart(uint64_t id) {
    ServerOf(id).Kill();
    ServerOf(id).Wipe();
    Start(id);
  }
  void WriteAndSettle(int writes) {
    for (int i = 0; i < writes; ++i) ASSERT_TRUE(Write(Leader(), absl::StrCat(i))->ok());
    schedule_.RunFor(seconds(2));
  }
  std::optional<Reply> Read(uint64_t id) {
    return Call(id, {.body = model::Query{.body = model::Get{"/"}}});
  }
  static io::AddMember NewVoter(uint64_t id) {
    return {{.id = ServerId(id), .peer_address = absl::StrCat("sim:", id), .becomes_voter = true}};
  }
};

TEST_F(RepairTest, AWipedServerComesBackAsAVoter) {
  StartThree();
  for (const uint64_t id : {follower_, leader_, other_}) {
    WriteAndSettle(3);
    WipeAndStart(id);
    schedule_.RunFor(seconds(3));
    ASSERT_TRUE(VotesWithItsDisk(id)) << NotServing(id);
    EXPECT_EQ(std::get<model::OperationResult>(Read(id)->result).data, "2");
  }
}

TEST_F(RepairTest, ItIsNotReadyBeforeItHasItsVote) {
  StartThree();
  WipeAndStart(follower_);
  const base::Instant end = schedule_.now() + seconds(3);
  while (!NotServing(follower_).empty()) ASSERT_TRUE(schedule_.Step(end));
  EXPECT_TRUE(VotesWithItsDisk(follower_));
}

TEST_F(RepairTest, TwoOfFiveComeBackAtOnce) {
  Make(5);
  StartAll();
  WriteAndSettle(3);
  const uint64_t leader = Leader();
  for (const uint64_t id : {leader, leader % 5 + 1}) WipeAndStart(id);
  schedule_.RunFor(seconds(4));
  for (const auto& [id, server] : servers_) EXPECT_TRUE(VotesWithItsDisk(id)) << id;
}

TEST_F(RepairTest, ALearnerComesBackAsALearner) {
  StartThree();
  MakeJoiner(4);
  Start(4);
  WriteAndSettle(1);
  WipeAndStart(4);
  schedule_.RunFor(seconds(3));
  EXPECT_EQ(RowOf(4)->storage, ServerOf(4).storage());
  EXPECT_EQ(RowOf(4)->role, model::Member::Role::kLearner);
  EXPECT_EQ(NotServing(4), "");
}

// Only the wiped server and the leader have the last write. The third must not be elected with the
// wiped one's vote.
TEST_F(RepairTest, WithoutAnIntactMajorityItWaitsAndSaysWhy) {
  StartThree();
  ServerOf(other_).Kill();
  ASSERT_TRUE(Write(leader_, "last")->ok());
  ServerOf(leader_).Kill();
  WipeAndStart(follower_);
  Start(other_);
  EXPECT_EQ(Leader(), 0u);
  EXPECT_THAT(NotServing(follower_), HasSubstr("majority of the voters with their data intact"));
  EXPECT_TRUE(HasReported(follower_, "majority of the voters with their data intact"));
  EXPECT_EQ(Read(follower_)->error.reason, model::Reason::kNoLeader);

  Start(leader_);
  schedule_.RunFor(seconds(4));
  ASSERT_TRUE(VotesWithItsDisk(follower_));
  EXPECT_EQ(std::get<model::OperationResult>(Read(follower_)->result).data, "last");
}

TEST_F(RepairTest, AFounderThatBeganAloneRejoinsTheGrownEnsembleOnceItHasTheId) {
  OmitClusterId();
  Make(1);
  StartAll();
  options_.joins_as_voter = true;
  for (const uint64_t id : {2U, 3U}) {
    MakeJoiner(id);
    Start(id);
  }
  schedule_.RunFor(seconds(3));
  WriteAndSettle(1);
  const model::ClusterId cluster = ReplicaOf(2).machine().cluster();
  WipeAndStart(1);
  schedule_.RunFor(seconds(4));
  EXPECT_THAT(NotServing(1), HasSubstr("start it with --cluster-id " + ClusterIdText(cluster)));
  EXPECT_THAT(Call(1, {.body = io::Bootstrap{}})->error.detail, HasSubstr("--cluster-id"));
  // It does not found an ensemble after a restart either, although nobody calls it then.
  ServerOf(1).Kill();
  CutOff(1);
  Start(1);
  schedule_.RunFor(seconds(2));
  EXPECT_THAT(NotServing(1), HasSubstr("Check that its volume is mounted"));
  network_.UnblockAll();
  ServerOf(1).SetCluster(cluster);
  WipeAndStart(1);
  schedule_.RunFor(seconds(4));
  EXPECT_EQ(ReplicaOf(1).machine().cluster(), cluster);
  for (const auto& [id, server] : servers_) EXPECT_TRUE(VotesWithItsDisk(id)) << id;
}

TEST_F(RepairTest, AnOldCopyIsSetAsideAndTheServerComesBack) {
  StartThree();
  const SimServer::Image old = ServerOf(follower_).TakeImage();
  WriteAndSettle(5);
  ServerOf(follower_).Kill();
  ServerOf(follower_).StartFrom(old);
  schedule_.RunFor(seconds(4));
  EXPECT_TRUE(HasReported(follower_, "sets its data aside"));
  EXPECT_NE(ServerOf(follower_).storage(), old.storage);
  EXPECT_TRUE(VotesWithItsDisk(follower_));
}

// A volume was not mounted at one start, and is again at the next.
TEST_F(RepairTest, TheDirectoryThatWasReplacedIsTakenBackToo) {
  StartThree();
  const SimServer::Image volume = ServerOf(follower_).TakeImage();
  WipeAndStart(follower_);
  schedule_.RunFor(seconds(3));
  WriteAndSettle(3);
  ServerOf(follower_).Kill();
  ServerOf(follower_).StartFrom(volume);
  schedule_.RunFor(seconds(4));
  EXPECT_TRUE(VotesWithItsDisk(follower_));
}

TEST_F(RepairTest, AServerWithTheSameFlagsElsewhereDisplacesNoMember) {
  StartThree();
  const model::Membership members = ReplicaOf(leader_).raft().membership();
  SimServerOptions options = options_;
  options.id = options.advertised_host = ServerId(follower_);
  options.host = ServerId(100);
  SimServer impostor(&schedule_, base::Rng(100), options);
  impostor.Start();
  schedule_.RunFor(seconds(3));
  ServerOf(follower_).Kill();
  schedule_.RunFor(seconds(10));
  Start(follower_);
  schedule_.RunFor(seconds(3));
  EXPECT_EQ(ReplicaOf(leader_).raft().membership(), members);
  EXPECT_TRUE(VotesWithItsDisk(follower_));
}

TEST_F(RepairTest, WithTheFlagOffAWipedServerStops) {
  options_.self_repair = false;
  StartThree();
  const model::Membership members = ReplicaOf(leader_).raft().membership();
  WipeAndStart(follower_);
  schedule_.RunFor(seconds(4));
  EXPECT_THAT(ServerOf(follower_).stop_reason(), HasSubstr("data of this one is gone"));
  EXPECT_EQ(ReplicaOf(leader_).raft().membership(), members);
}

// The server that recognises the old copy has just restarted, and has not applied its log yet.
class OldCopyAfterRestartTest : public RepairTest {
 protected:
  OldCopyAfterRestartTest() { options_.store.interval = seconds(600); }

  void RestartWithAnOldCopy() {
    const SimServer::Image old = ServerOf(follower_).TakeImage();
    WriteAndSettle(5);
    for (const auto& [id, server] : servers_) server->Kill();
    Start(leader_);
    ServerOf(follower_).StartFrom(old);
    schedule_.RunFor(seconds(3));
    Start(other_);
    schedule_.RunFor(seconds(5));
  }
};

TEST_F(OldCopyAfterRestartTest, ItRepairsItselfIfOnlyTheLogShowsTheVersion) {
  StartThree();
  RestartWithAnOldCopy();
  ASSERT_TRUE(ServerOf(follower_).running()) << ServerOf(follower_).stop_reason();
  ASSERT_TRUE(VotesWithItsDisk(follower_));
  EXPECT_EQ(std::get<model::OperationResult>(Read(follower_)->result).data, "4");
}

TEST_F(RepairTest, RotInAppliedEntriesOfAMajorityStopsNothing) {
  StartThree();
  const model::Membership members = ReplicaOf(leader_).raft().membership();
  WriteAndSettle(20);
  for (const auto& [id, server] : servers_) {
    ASSERT_TRUE(server->DamageLog(SimServer::Entries::kApplied));
    server->Kill();
  }
  StartAll();
  schedule_.RunFor(seconds(3));
  EXPECT_EQ(ReplicaOf(Leader()).raft().membership(), members);
  for (const auto& [id, server] : servers_) EXPECT_TRUE(VotesWithItsDisk(id)) << id;
}

TEST_F(RepairTest, AFollowerThatNeedsRottenEntriesGetsASnapshot) {
  options_.raft.tail_bytes_max = 0;
  StartThree();
  ServerOf(other_).Kill();
  WriteAndSettle(100);
  ASSERT_TRUE(ServerOf(leader_).DamageLog(SimServer::Entries::kApplied));
  Start(other_);
  schedule_.RunFor(seconds(3));
  EXPECT_TRUE(HasReported(other_, "installed a snapshot"));
  EXPECT_EQ(NotServing(other_), "");
}

// --- Learners that become voters ----------------------------------------------------------------

TEST_F(RepairTest, AVoterThatIsAddedBeforeItRunsGetsItsVoteFromALaterLeader) {
  StartThree();
  ASSERT_TRUE(Administer(follower_, NewVoter(4))->ok());
  ServerOf(leader_).Kill();
  schedule_.RunFor(seconds(2));
  EXPECT_EQ(RowOf(4)->role, model::Member::Role::kLearner);
  Start(leader_);
  MakeJoiner(4);
  Start(4);
  schedule_.RunFor(seconds(3));
  EXPECT_TRUE(VotesWithItsDisk(4));
}

TEST_F(RepairTest, ARemovedServerIsTakenBackOnlyOnRequest) {
  StartThree();
  ASSERT_TRUE(Administer(leader_, io::RemoveMember{ServerId(follower_)})->ok());
  WriteAndSettle(3);
  ASSERT_EQ(RowOf(follower_), nullptr);
  ASSERT_TRUE(Administer(leader_, NewVoter(follower_))->ok());
  schedule_.RunFor(seconds(3));
  EXPECT_TRUE(VotesWithItsDisk(follower_));
  EXPECT_TRUE(Write(follower_, "x")->ok());
}

TEST_F(RepairTest, AFutureVotersPlaceIsNotFilledByAServerElsewhere) {
  StartThree();
  ASSERT_TRUE(Administer(leader_, io::RemoveMember{ServerId(follower_)})->ok());
  ServerOf(follower_).Kill();
  ASSERT_TRUE(Administer(leader_, NewVoter(follower_))->ok());
  SimServerOptions options = options_;
  options.id = ServerId(follower_);
  options.host = ServerId(100);
  SimServer impostor(&schedule_, base::Rng(100), options);
  impostor.Start();
  schedule_.RunFor(seconds(3));
  Start(follower_);
  schedule_.RunFor(seconds(5));
  EXPECT_TRUE(VotesWithItsDisk(follower_));
}

// An operator's script removes a server that has just repaired itself, and then promotes it.
TEST_F(RepairTest, APromotionTakesBackARemovedServerThatStillRuns) {
  StartThree();
  const io::PromoteMember promote{ServerId(follower_)};
  ASSERT_TRUE(Administer(leader_, io::RemoveMember{ServerId(follower_)})->ok());
  EXPECT_EQ(Administer(leader_, promote)->error.reason, model::Reason::kNoNode);
  schedule_.RunFor(seconds(3));
  EXPECT_TRUE(Administer(leader_, promote)->ok());
  EXPECT_TRUE(VotesWithItsDisk(follower_));
}

TEST_F(RepairTest, ALearnerThatIsDownIsNotPromoted) {
  StartThree();
  MakeJoiner(4);
  Start(4);
  WriteAndSettle(1);
  ServerOf(4).Kill();
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(Administer(leader_, io::PromoteMember{ServerId(4)})->error.reason,
            model::Reason::kBehind);
}

TEST_F(RepairTest, FutureVotersCountTowardsTheLimit) {
  StartThree();
  for (uint64_t id = 4; id <= model::kVotersMax; ++id) {
    ASSERT_TRUE(Administer(leader_, NewVoter(id))->ok());
  }
  EXPECT_THAT(Administer(leader_, NewVoter(model::kVotersMax + 1))->error.detail,
              HasSubstr("at most 9 voters"));
}

}  // namespace
}  // namespace pando::sim
