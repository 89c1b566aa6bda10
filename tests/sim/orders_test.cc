// Scenarios with several servers, step by step: what happens to membership orders.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

class OrdersTest : public EnsembleTest {
 protected:
  auto Order(uint64_t asked, io::AdminOperation order, model::Revision config = {}) {
    io::Request request;
    request.body = io::Administer{.operation = std::move(order), .config = config};
    return Ask(asked, std::move(request));
  }
  // Creates the node that shows the members, and returns its revision.
  model::Revision CreateConfigNode() {
    for (const char* path : {"/zookeeper", "/zookeeper/config"}) {
      io::Request make;
      make.body =
          model::Command{.identities = {{"super", ""}}, .body = model::Create{.path = path}};
      EXPECT_TRUE(Call(leader_, std::move(make))->ok());
    }
    return ReplicaOf(leader_).machine().config_revision();
  }
  void StartFive() {
    Make(5);
    StartAll();
    leader_ = Leader();
    ASSERT_NE(leader_, 0u);
    schedule_.RunFor(seconds(1));
  }
  // Steps until server `id` knows of no leader.
  void AwaitNoLeader(uint64_t id) {
    const base::Instant end = schedule_.now() + seconds(10);
    while (ReplicaOf(id).raft().leader()) ASSERT_TRUE(schedule_.Step(end));
  }
};

// --- Routing to the leader ----------------------------------------------------------------------

// Messages sent without a channel are lost silently.
TEST_F(OrdersTest, ResendsOrderLostOnWayToLeader) {
  StartThree();
  const io::AdminOperation orders[] = {
      io::AddMember{{.id = ServerId(9), .peer_address = "nowhere:9"}},
      io::PromoteMember{ServerId(other_)},
      io::TransferLeadership{ServerId(other_)},
      io::TransferLeadership{},
      io::RemoveMember{ServerId(9)},
  };
  for (const io::AdminOperation& order : orders) {
    SCOPED_TRACE(testing::Message() << "order " << order.index());
    const uint64_t leader = Leader();
    const uint64_t asked = leader % 3 + 1;
    network_.Break(ServerId(asked), ServerId(leader));
    const std::optional<Reply> reply = Administer(asked, order);
    ASSERT_TRUE(reply);
    EXPECT_TRUE(reply->ok()) << reply->error.detail;
    const bool moves = std::holds_alternative<io::TransferLeadership>(order);
    EXPECT_EQ(Leader() != leader, moves);
    schedule_.RunFor(seconds(1));
  }
}

// The order may have been sent several times, but an unknown member cannot have been removed by it.
TEST_F(OrdersTest, ResentRemovalOfUnknownMemberFails) {
  StartThree();
  network_.Break(ServerId(follower_), ServerId(leader_));
  EXPECT_EQ(Administer(follower_, io::RemoveMember{ServerId(99)})->error.reason,
            model::Reason::kNoNode);
}

TEST_F(OrdersTest, RemovalOfUnknownMemberFailsAfterElection) {
  StartThree();
  servers_.at(leader_)->Kill();
  AwaitNoLeader(follower_);
  const auto answer = Order(follower_, io::RemoveMember{ServerId(99)});
  schedule_.RunFor(seconds(3));
  ASSERT_TRUE(*answer);
  EXPECT_EQ((*answer)->error.reason, model::Reason::kNoNode) << (*answer)->error.detail;
}

// The server led for a moment but had committed nothing, so it did not execute the order; then
// another server became the leader.
TEST_F(OrdersTest, RemovalOfUnknownMemberFailsAfterLeaderStepsDown) {
  StartThree();
  servers_.at(leader_)->Kill();
  const uint64_t next = Leader();
  ASSERT_NE(next, 0u);
  const auto answer = Order(next, io::RemoveMember{ServerId(99)});
  CutOff(next);
  Start(leader_);
  schedule_.RunFor(seconds(5) / 2);
  ASSERT_NE(ReplicaOf(next).raft().role(), raft::Role::kLeader);
  ASSERT_FALSE(*answer);
  network_.UnblockAll();
  schedule_.RunFor(seconds(5) / 2);
  ASSERT_TRUE(*answer);
  EXPECT_EQ((*answer)->error.reason, model::Reason::kNoNode) << (*answer)->error.detail;
}

// --- Effects ------------------------------------------------------------------------------------

// The leader executed the order and died before it replied.
TEST_F(OrdersTest, ResentRemovalSucceedsAfterLeaderFailure) {
  StartFive();
  const uint64_t asked = leader_ % 5 + 1;
  const uint64_t removed = asked % 5 + 1;
  const auto answer = Order(asked, io::RemoveMember{ServerId(removed)});
  network_.Block(ServerId(leader_), ServerId(asked));
  schedule_.RunFor(milliseconds(100));
  ASSERT_FALSE(*answer);
  ASSERT_EQ(ReplicaOf(leader_).machine().membership().Find(ServerId(removed)), nullptr);
  servers_.at(leader_)->Kill();
  network_.UnblockAll();
  schedule_.RunFor(seconds(2));
  ASSERT_TRUE(*answer);
  EXPECT_TRUE((*answer)->ok()) << (*answer)->error.detail;
  // A client that asks for the first time gets the error.
  EXPECT_EQ(Administer(asked, io::RemoveMember{ServerId(removed)})->error.reason,
            model::Reason::kNoNode);
}

// The leader hands over. The next one has not committed an entry of its term yet when it is asked.
TEST_F(OrdersTest, LeaderCanBeRemoved) {
  StartThree();
  const std::optional<Reply> reply = Administer(follower_, io::RemoveMember{ServerId(leader_)});
  ASSERT_TRUE(reply);
  EXPECT_TRUE(reply->ok()) << reply->error.detail;
  EXPECT_EQ(ReplicaOf(follower_).machine().membership().Find(ServerId(leader_)), nullptr);
}

TEST_F(OrdersTest, ServerThatIsAskedToRemoveItselfAnswers) {
  StartFive();
  for (const uint64_t asked : {leader_ % 5 + 1, leader_}) {
    const std::optional<Reply> reply = Administer(asked, io::RemoveMember{ServerId(asked)});
    ASSERT_TRUE(reply);
    ASSERT_TRUE(reply->ok()) << reply->error.detail;
    EXPECT_EQ(std::get<model::Membership>(reply->result).members,
              ReplicaOf(Leader()).machine().membership().members);
    EXPECT_EQ(reply->revision, ReplicaOf(Leader()).raft().membership_index());
  }
}

TEST_F(OrdersTest, LeaderCanBecomeALearnerAndAVoterAgain) {
  StartThree();
  io::ChangeMember change{.id = ServerId(leader_), .role = io::ChangeMember::Role::kLearner};
  ASSERT_TRUE(Administer(leader_, change)->ok());
  EXPECT_EQ(ReplicaOf(leader_).raft().role(), raft::Role::kLearner);
  EXPECT_TRUE(Write(leader_, "x")->ok());
  change.role = io::ChangeMember::Role::kVoter;
  ASSERT_TRUE(Administer(leader_, change)->ok());
  EXPECT_EQ(ReplicaOf(leader_).raft().role(), raft::Role::kFollower);
}

TEST_F(OrdersTest, RejectsOrderForAnotherConfiguration) {
  StartThree();
  const model::Revision config = CreateConfigNode();
  ASSERT_TRUE(config);
  for (const uint64_t id : {leader_, follower_}) {
    const auto answer = Order(other_, io::RemoveMember{ServerId(id)}, config + 1);
    schedule_.RunFor(seconds(1));
    ASSERT_TRUE(*answer);
    EXPECT_EQ((*answer)->error.reason, model::Reason::kBadVersion) << (*answer)->error.detail;
  }
  EXPECT_EQ(Leader(), leader_);
  EXPECT_EQ(ReplicaOf(leader_).machine().membership().members.size(), 3u);
}

// The next leader undoes the change that removed the member.
TEST_F(OrdersTest, DoesNotReportUncommittedRemoval) {
  StartFive();
  CutOff(leader_);
  const uint64_t removed = leader_ % 5 + 1;
  const auto proposed = Order(leader_, io::RemoveMember{ServerId(removed)});
  const auto repeated = Order(leader_, io::RemoveMember{ServerId(removed)});
  schedule_.RunFor(milliseconds(100));
  ASSERT_EQ(ReplicaOf(leader_).raft().membership().Find(ServerId(removed)), nullptr);
  EXPECT_FALSE(*repeated) << (*repeated)->error.detail;
  schedule_.RunFor(seconds(2));
  network_.UnblockAll();
  schedule_.RunFor(seconds(5));
  // The order was sent again to the new leader.
  ASSERT_TRUE(*proposed && *repeated);
  EXPECT_TRUE((*repeated)->ok()) << (*repeated)->error.detail;
  EXPECT_EQ(ReplicaOf(Leader()).machine().membership().Find(ServerId(removed)), nullptr);
}

// The caller may not know of the change in progress. If the order removed the leader, it would hand
// over before any later check could refuse the order.
TEST_F(OrdersTest, RejectsConditionalOrderDuringMembershipChange) {
  StartThree();
  const model::Revision config = CreateConfigNode();
  ASSERT_TRUE(config);
  CutOff(leader_);
  const auto changing = Order(leader_, io::RemoveMember{ServerId(other_)});
  schedule_.RunFor(milliseconds(50));
  ASSERT_FALSE(*changing);
  for (const uint64_t id : {leader_, follower_}) {
    const auto answer = Order(leader_, io::RemoveMember{ServerId(id)}, config);
    schedule_.RunFor(milliseconds(10));
    ASSERT_TRUE(*answer) << "of server " << id;
    EXPECT_EQ((*answer)->error.reason, model::Reason::kConfigInProgress);
    EXPECT_EQ((*answer)->error.detail, "the membership is being changed");
  }
}

}  // namespace
}  // namespace pando::sim
