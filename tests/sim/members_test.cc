// Scenarios with several servers, step by step: who may be a member, and what happens when a server
// runs out of space.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "model/limits.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

class MembersTest : public EnsembleTest {
 protected:
  model::Revision LastOf(uint64_t id) { return ReplicaOf(id).raft().last_index(); }
  model::Reason WriteReason(uint64_t id) {
    const std::optional<Reply> reply = Write(id, "x");
    return reply ? reply->error.reason : model::Reason::kTimeout;
  }
};

// --- Membership --------------------------------------------------------------------------------

// Otherwise the loss of a joiner's log would go unnoticed, because its channel is older than its
// membership.
TEST_F(MembersTest, LeaderKnowsStartCountOfJoiner) {
  StartThree();
  MakeJoiner(4);
  // Start counts follow the clock.
  const auto start = std::chrono::duration_cast<milliseconds>(schedule_.now().since_start).count();
  Start(4);
  schedule_.RunFor(seconds(5));
  const raft::Progress* progress = ReplicaOf(leader_).raft().FindProgress(ServerId(4));
  ASSERT_NE(progress, nullptr);
  EXPECT_EQ(progress->match(), LastOf(leader_));
  EXPECT_EQ(progress->start, model::StartCount(static_cast<uint64_t>(start)));
}

// The leader hands over first, and its successor has yet to find out who is down.
TEST_F(MembersTest, LeaderIsNotRemovedWhileAnotherVoterIsDown) {
  StartThree();
  servers_.at(other_)->Kill();
  schedule_.RunFor(seconds(2));
  EXPECT_EQ(Administer(follower_, io::RemoveMember{ServerId(leader_)})->error.reason,
            model::Reason::kBehind);
  EXPECT_TRUE(Write(follower_, "a")->ok());
}

// etcd 21178: a server that has lost its data must not return under the same id, with an empty log
// and the right to vote again.
TEST_F(MembersTest, WipedMemberStops) {
  options_.self_repair = false;
  StartThree();
  servers_.at(follower_)->Kill();
  servers_.at(follower_)->Wipe();
  Start(follower_);
  schedule_.RunFor(seconds(5));
  EXPECT_NE(servers_.at(follower_)->stop_reason().find("data of this one is gone"),
            std::string::npos)
      << servers_.at(follower_)->stop_reason();
  EXPECT_TRUE(Write(leader_, "a")->ok());
}

// A server that joins again without its data connects while there is no leader, and no follower may
// refuse it.
TEST_F(MembersTest, NewLeaderRefusesConnectedWipedMember) {
  options_.self_repair = false;
  StartThree();
  MakeJoiner(4);
  Start(4);
  schedule_.RunFor(seconds(3));
  ASSERT_NE(ReplicaOf(leader_).raft().membership().Find(ServerId(4)), nullptr);
  for (const uint64_t id : {uint64_t{4}, leader_, other_}) servers_.at(id)->Kill();
  servers_.at(4)->Wipe();
  Start(4);
  schedule_.RunFor(seconds(2));
  ASSERT_FALSE(HasReported(4, "WRONG_STORAGE"));
  Start(leader_);
  schedule_.RunFor(seconds(3));
  EXPECT_TRUE(HasReported(4, "WRONG_STORAGE"));
}

// A server of another cluster answers at a member's address (NuRaft 504, 640).
TEST_F(MembersTest, RefusesServerOfAnotherCluster) {
  options_.self_repair = false;
  FormWithoutCommand();
  StartThree();
  servers_.at(follower_)->Kill();
  options_.initial = {ServerId(follower_)};
  options_.id = ServerId(follower_);
  // Actions in the schedule still refer to the old server.
  const std::unique_ptr<SimServer> before = std::move(servers_[follower_]);
  servers_[follower_] = std::make_unique<SimServer>(&schedule_, base::Rng(77), options_);
  Start(follower_);
  schedule_.RunFor(seconds(10));
  EXPECT_TRUE(HasReported(leader_, "refuses this one: WRONG_CLUSTER"));
  EXPECT_EQ(servers_[follower_]->stop_reason(), "");
  EXPECT_NE(servers_[follower_]->cluster(), ReplicaOf(leader_).machine().cluster());
  EXPECT_TRUE(Write(leader_, "a")->ok());
}

TEST_F(MembersTest, AServerWithoutACertificateJoinsOnlyAfterACommand) {
  StartThree();
  options_.has_certificate = false;
  for (const uint64_t id : {4U, 5U}) {
    MakeJoiner(id);
    Start(id);
  }
  schedule_.RunFor(seconds(5));
  EXPECT_EQ(ReplicaOf(leader_).raft().membership().members.size(), 3U);
  EXPECT_FALSE(ReplicaOf(4).machine().cluster());
  EXPECT_TRUE(HasReported(4, "`pando member add 4 sim:4`"));

  ASSERT_TRUE(
      Administer(leader_, io::AddMember{{.id = ServerId(4), .peer_address = "sim:4"}})->ok());
  EXPECT_FALSE(Administer(leader_, io::PromoteMember{ServerId(5)})->ok());
  schedule_.RunFor(seconds(5));
  for (const uint64_t id : {4U, 5U}) EXPECT_EQ(servers_.at(id)->gauges().not_serving, "") << id;
}

TEST_F(MembersTest, AnAddedMemberIsNotGivenToAServerAtAnotherAddress) {
  StartThree();
  ASSERT_TRUE(
      Administer(leader_, io::AddMember{{.id = ServerId(4), .peer_address = "sim:4"}})->ok());
  options_.has_certificate = false;
  options_.host = ServerId(100);
  MakeJoiner(4);
  Start(4);
  schedule_.RunFor(seconds(5));
  EXPECT_FALSE(ReplicaOf(leader_).raft().membership().Find(ServerId(4))->storage);
  EXPECT_FALSE(ReplicaOf(4).machine().cluster());
}

// The server may not have the entry yet that raised the version, or not on disk. The version is
// never lowered again.
TEST_F(MembersTest, OutdatedBinaryStops) {
  StartThree();
  options_.machine_version_max = model::kNewestVersion - 1;
  MakeJoiner(4);
  Start(4);
  schedule_.RunFor(seconds(5));
  EXPECT_NE(servers_.at(4)->stop_reason().find("TOO_OLD: the ensemble runs version"),
            std::string::npos)
      << servers_.at(4)->stop_reason();
}

// Any server that sends a Hello is called back, and may then send anything.
TEST_F(MembersTest, IgnoresRefusalFromNonMember) {
  StartThree();
  servers_.at(follower_)->Post(
      io::PeerRefused{ServerId(77), io::Refusal::kLogLost, "your log is gone"});
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(servers_.at(follower_)->stop_reason(), "");
  servers_.at(follower_)->Post(
      io::PeerRefused{ServerId(leader_), io::Refusal::kLogLost, "your log is gone"});
  schedule_.RunFor(seconds(1));
  EXPECT_NE(servers_.at(follower_)->stop_reason(), "");
}

// Two servers have the same id by mistake. The real member's messages must still get through: it
// may be the leader.
TEST_F(MembersTest, DuplicateIdDoesNotReplaceMemberChannel) {
  StartThree();
  const model::Term term = ReplicaOf(leader_).raft().term();
  servers_.at(follower_)->Post(io::PeerOpened{
      .channel = io::ChannelId(1'000'000),
      .hello = {.id = ServerId(leader_),
                .storage = model::StorageId(4711),
                .start = model::StartCount(1),
                .joins = true,
                .self = {.id = ServerId(leader_), .version_max = model::kNewestVersion}}});
  schedule_.RunFor(seconds(5));
  EXPECT_EQ(ReplicaOf(follower_).raft().leader(), ServerId(leader_));
  EXPECT_EQ(ReplicaOf(leader_).raft().role(), raft::Role::kLeader);
  EXPECT_EQ(ReplicaOf(follower_).raft().term(), term);
}

// The leader returns before its failure is noticed, while its old channels still appear to be
// alive.
TEST_F(MembersTest, QuicklyRestartedLeaderIsReplaced) {
  StartThree();
  const model::Term term = ReplicaOf(leader_).raft().term();
  servers_.at(leader_)->LosePower();
  const base::Instant lost = schedule_.now();
  Start(leader_);
  uint64_t next = 0;
  while (next == 0) {
    schedule_.RunFor(milliseconds(1));
    ASSERT_LT(schedule_.now() - lost, seconds(5));
    for (const auto& [id, server] : servers_) {
      if (ReplicaOf(id).raft().role() == raft::Role::kLeader) next = id;
    }
  }
  EXPECT_GT(ReplicaOf(next).raft().term(), term);
  EXPECT_LT(schedule_.now() - lost, milliseconds(250));
}

// etcd 3699: while a server was cut off, a member was added that is now the leader. The server
// knows neither its address nor that it is a member.
TEST_F(MembersTest, ReturningMemberFollowsUnknownLeader) {
  StartThree();
  CutOff(follower_);
  MakeJoiner(4);
  network_.Block(ServerId(4), ServerId(follower_));
  network_.Block(ServerId(follower_), ServerId(4));
  Start(4);
  schedule_.RunFor(seconds(5));
  ASSERT_TRUE(Administer(leader_, io::PromoteMember{ServerId(4)})->ok());
  ASSERT_TRUE(Administer(leader_, io::TransferLeadership{ServerId(4)})->ok());
  ASSERT_EQ(Leader(), 4u);
  servers_.at(leader_)->Kill();
  network_.UnblockAll();
  schedule_.RunFor(seconds(5));
  EXPECT_EQ(ReplicaOf(follower_).raft().leader(), ServerId(4));
  EXPECT_TRUE(Write(follower_, "a")->ok());
}

// Raft thesis 4.2.3: a removed server that is not told would request votes for ever.
TEST_F(MembersTest, RemovedMemberIsNotified) {
  StartThree();
  CutOff(follower_);
  ASSERT_TRUE(Administer(leader_, io::RemoveMember{ServerId(follower_)})->ok());
  const model::Term term = ReplicaOf(leader_).raft().term();
  network_.UnblockAll();
  schedule_.RunFor(seconds(10));
  EXPECT_TRUE(HasReported(follower_, "NOT_A_MEMBER"));
  EXPECT_EQ(ReplicaOf(leader_).raft().term(), term);
  EXPECT_EQ(Leader(), leader_);
}

// A membership without a live majority could commit nothing, not even its own correction.
TEST_F(MembersTest, RejectsChangeWithoutLiveMajority) {
  StartThree();
  servers_.at(other_)->Kill();
  schedule_.RunFor(seconds(2));
  const std::optional<Reply> wrong = Administer(leader_, io::RemoveMember{ServerId(follower_)});
  ASSERT_TRUE(wrong);
  EXPECT_EQ(wrong->error.reason, model::Reason::kBehind);
  EXPECT_TRUE(Administer(leader_, io::RemoveMember{ServerId(other_)})->ok());
  EXPECT_TRUE(Write(leader_, "a")->ok());
}

// --- Space -------------------------------------------------------------------------------------

TEST_F(MembersTest, FullFollowerDoesNotBlockOthers) {
  StartThree();
  servers_.at(follower_)->SetDiskSpace(SimServer::DiskSpace::kFull);
  schedule_.RunFor(seconds(1));
  const model::Revision last = LastOf(follower_);
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(Write(leader_, "a")->ok());
  EXPECT_EQ(LastOf(follower_), last);
  servers_.at(follower_)->SetDiskSpace(SimServer::DiskSpace::kEnough);
  schedule_.RunFor(seconds(2));
  EXPECT_EQ(LastOf(follower_), LastOf(leader_));
}

TEST_F(MembersTest, FullMajorityRejectsWritesUntilSpaceIsFreed) {
  StartThree();
  servers_.at(follower_)->SetDiskSpace(SimServer::DiskSpace::kFull);
  servers_.at(other_)->SetDiskSpace(SimServer::DiskSpace::kFull);
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(WriteReason(leader_), model::Reason::kNoSpace);
  EXPECT_EQ(WriteReason(follower_), model::Reason::kNoSpace);
  servers_.at(other_)->SetDiskSpace(SimServer::DiskSpace::kEnough);
  schedule_.RunFor(seconds(2));
  EXPECT_TRUE(Write(leader_, "a")->ok());
  // The write could be committed, but this server could not apply it, and so not answer.
  EXPECT_EQ(WriteReason(follower_), model::Reason::kNoSpace);
  servers_.at(follower_)->SetDiskSpace(SimServer::DiskSpace::kEnough);
  schedule_.RunFor(seconds(2));
  EXPECT_TRUE(Write(follower_, "b")->ok());
}

// Committed entries would accumulate there, and in its log too if it accepted more.
TEST_F(MembersTest, FollowerWithLaggingStoreStopsApplying) {
  options_.unstored_bytes_max = 100'000;
  options_.stall_timeout = seconds(60);
  StartThree();
  servers_.at(follower_)->store()->SetFull(true);
  const auto write_on = [this] {
    for (int i = 0; i < 10; ++i) {
      // The store gets it three times: as a record, as a change, and as the value that it replaces.
      ASSERT_TRUE(Write(leader_, std::string(13'400, 'x'))->ok());
      schedule_.RunFor(milliseconds(600));  // lets the other stores keep up
    }
  };
  write_on();
  const model::Revision last = LastOf(follower_);
  const model::Revision applied = ReplicaOf(follower_).machine().applied();
  write_on();
  EXPECT_EQ(LastOf(follower_), last);
  EXPECT_EQ(ReplicaOf(follower_).machine().applied(), applied);
  EXPECT_EQ(WriteReason(follower_), model::Reason::kOverloaded);
  servers_.at(follower_)->store()->SetFull(false);
  schedule_.RunFor(seconds(3));
  EXPECT_EQ(ReplicaOf(follower_).machine().applied(), LastOf(leader_));
}

// The writes are kept although their callers have given up, because a leader may have received
// them.
TEST_F(MembersTest, IsolatedFollowerLimitsPendingWrites) {
  StartThree();
  CutOff(follower_);
  constexpr size_t kData = 1 * model::kMiB;
  constexpr size_t kKept = 2 * model::kUncommittedBytesMax / kData;
  std::vector<std::shared_ptr<std::optional<Reply>>> answers;
  for (size_t i = 0; i < kKept + 10; ++i) {
    io::Request request;
    request.body = model::Command{.body = model::Set{"/", std::string(kData, 'x')}};
    answers.push_back(Ask(follower_, std::move(request)));
  }
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(std::count_if(answers.begin(), answers.end(),
                          [](const auto& answer) { return answer->has_value(); }),
            10);
  EXPECT_EQ(answers.back()->value().error.reason, model::Reason::kOverloaded);
  schedule_.RunFor(seconds(5));
  EXPECT_EQ(servers_.at(follower_)->gauges().pending_commands, kKept);
  network_.UnblockAll();
  schedule_.RunFor(seconds(10));
  EXPECT_EQ(WriteReason(follower_), model::Reason::kOk);
}

TEST_F(MembersTest, LeaderWithLaggingStoreTransfersLeadership) {
  options_.unstored_bytes_max = 100'000;
  StartThree();
  servers_.at(leader_)->store()->SetFull(true);
  const std::string large(20'000, 'x');
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(Write(follower_, large)->ok());
  EXPECT_EQ(WriteReason(follower_), model::Reason::kOverloaded);
  EXPECT_EQ(Leader(), leader_);
  schedule_.RunFor(seconds(7));
  EXPECT_TRUE(HasReported(leader_, "hands over the leadership, because its disk does not keep up"));
  EXPECT_NE(Leader(), leader_);
  EXPECT_TRUE(Write(follower_, "a")->ok());
}

}  // namespace
}  // namespace pando::sim
