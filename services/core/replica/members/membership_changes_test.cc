#include "replica/members/membership_changes.h"

#include <chrono>
#include <utility>
#include <vector>

#include "codec/command.h"
#include "gtest/gtest.h"
#include "model/machine_version.h"
#include "replica/testing/part_fixture.h"

namespace pando::replica {
namespace {

class MembershipChangesTest : public PartTest {
 protected:
  static constexpr model::ServerId kLearner{2};

  MembershipChangesTest() : PartTest(1, 1) { Lead(); }

  void Ask(io::AdminOperation operation, model::ServerId from = {}) {
    changes_.Execute(from, io::AdminRequest{1, std::move(operation), {}});
  }
  void CommitChange() {
    Commit();
    changes_.OnMembershipApplied(ctx_->raft.membership_index());
  }
  const model::Member& Learner() const { return *ctx_->raft.membership().Find(kLearner); }

  const model::Listing moved_ = {"elsewhere:7411", 3888, "elsewhere:2181"};
  std::vector<io::AdminReply> replies_;
  PeerDirectory peers_{*ctx_, {}};
  MembershipChanges changes_{*ctx_, peers_,
                             [this](const io::AdminReply& reply) { replies_.push_back(reply); }};
};

TEST_F(MembershipChangesTest, RepliesOnceTheChangeIsAppliedAndDoesNotRepeatIt) {
  Ask(io::AddMember{MemberOf(3)});
  Ask(io::AddMember{MemberOf(3)});
  EXPECT_TRUE(replies_.empty());
  CommitChange();
  ASSERT_EQ(replies_.size(), 2u);
  EXPECT_TRUE(replies_[1].error.ok());
  EXPECT_EQ(replies_[1].revision, replies_[0].revision);
  EXPECT_EQ(ctx_->raft.membership().members.back().role, model::Member::Role::kLearner);
}

TEST_F(MembershipChangesTest, ChangeOfNothingMakesAVersion) {
  const model::Revision before = ctx_->raft.membership_index();
  Ask(io::ChangeMember{.id = kLearner});
  EXPECT_GT(ctx_->raft.membership_index(), before);
}

TEST_F(MembershipChangesTest, OnlyVoterKeepsItsVote) {
  Ask(io::ChangeMember{.id = model::ServerId(1), .role = io::ChangeMember::Role::kLearner});
  ASSERT_EQ(replies_.size(), 1u);
  EXPECT_EQ(replies_[0].error.reason, model::Reason::kInvalidArgument);
}

TEST_F(MembershipChangesTest, RunningMemberIsStillReachedWhereItRuns) {
  peers_.OnOpened({io::ChannelId(1), HelloOf(2)});
  Ask(io::ChangeMember{.id = kLearner, .listing = moved_});
  changes_.FollowAnnouncements();
  EXPECT_EQ(Learner().listing, moved_);
  EXPECT_EQ(Learner().peer_address, "host2:7401");
}

TEST_F(MembershipChangesTest, ListingGoesIfTheMemberComesBackElsewhere) {
  Ask(io::ChangeMember{.id = kLearner, .listing = moved_});
  EXPECT_EQ(Learner().peer_address, moved_.peer_address);
  peers_.OnOpened({io::ChannelId(1), HelloOf(2)});
  changes_.FollowAnnouncements();
  EXPECT_TRUE(Learner().listing.empty());
  EXPECT_EQ(Learner().peer_address, "host2:7401");
}

TEST_F(MembershipChangesTest, RemovalIsLoggedOnlyInAVersionThatAllServersRead) {
  Ask(io::AddMember{MemberOf(3)});
  CommitChange();
  const auto remove_in = [this](uint32_t version, uint64_t id) {
    const model::Command raise{.body = model::SetMachineVersion{version}};
    ASSERT_TRUE(
        ctx_->raft.Propose(ctx_->now(), model::EntryKind::kCommand, codec::EncodeCommand(raise))
            .ok());
    Commit();
    Ask(io::RemoveMember{model::ServerId(id)});
    CommitChange();
  };
  remove_in(model::kRetiredStoragesVersion - 1, 2);
  remove_in(model::kRetiredStoragesVersion, 3);
  EXPECT_TRUE(peers_.WasRemoved(MemberOf(2)));
  const PeerDirectory restarted(*ctx_, {});
  EXPECT_FALSE(restarted.WasRemoved(MemberOf(2)));
  EXPECT_TRUE(restarted.WasRemoved(MemberOf(3)));
}

TEST_F(MembershipChangesTest, LearnerOfASuccessorGetsNoVoteFromItsFlags) {
  model::Member learner = MemberOf(3);
  learner.storage = {};
  Ask(io::AddMember{learner});
  CommitChange();
  io::PeerHello hello = HelloOf(3);
  hello.joins = hello.wants_vote = true;
  peers_.OnOpened({io::ChannelId(1), hello});
  changes_.FollowAnnouncements();
  EXPECT_EQ(ctx_->raft.membership().Find(learner.id)->storage, hello.storage);
  EXPECT_FALSE(ctx_->raft.membership().Find(learner.id)->becomes_voter);
}

TEST_F(MembershipChangesTest, RemovedServerGetsItsReplyBeforeItIsRefused) {
  peers_.OnOpened({io::ChannelId(1), HelloOf(2)});
  Ask(io::RemoveMember{kLearner}, kLearner);
  CommitChange();
  changes_.Tick();
  EXPECT_EQ(TakeSent<io::AdminReply>().size(), 1u);
  EXPECT_TRUE(network_.refused.empty());
  Pass(std::chrono::seconds(1));
  changes_.Tick();
  EXPECT_EQ(network_.refused.size(), 1u);
}

}  // namespace
}  // namespace pando::replica
