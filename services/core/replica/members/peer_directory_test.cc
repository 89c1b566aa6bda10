#include "replica/members/peer_directory.h"

#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "replica/testing/part_fixture.h"

namespace pando::replica {
namespace {

class PeerDirectoryTest : public PartTest {
 protected:
  PeerDirectoryTest() : PartTest(1, 1) {}

  static io::PeerHello MovedHello() {
    io::PeerHello hello = HelloOf(2);
    hello.self.peer_address = "moved:7401";
    return hello;
  }
  // Returns the address at which server 2 is called.
  std::string CalledAddress() {
    peers_.Invalidate();
    peers_.UpdatePeers();
    return network_.wanted.at(0).address;
  }

  PeerDirectory peers_{*ctx_, {}};
};

TEST_F(PeerDirectoryTest, ConnectsToTheMembersAndToThoseWhoCall) {
  peers_.UpdatePeers();
  ASSERT_EQ(network_.wanted.size(), 1u);
  EXPECT_EQ(network_.wanted[0].address, "host2:7401");
  peers_.OnOpened({io::ChannelId(1), HelloOf(7)});
  peers_.UpdatePeers();
  ASSERT_EQ(network_.wanted.size(), 2u);
  EXPECT_EQ(network_.wanted[1].address, "host7:7401");
  peers_.OnClosed({io::ChannelId(1)});
  peers_.UpdatePeers();
  EXPECT_EQ(network_.wanted.size(), 1u);
}

TEST_F(PeerDirectoryTest, ConnectsToAMovedMemberBeforeTheLogHasItsAddress) {
  peers_.OnOpened({io::ChannelId(1), MovedHello()});
  EXPECT_EQ(CalledAddress(), "moved:7401");
  Lead();
  EXPECT_EQ(CalledAddress(), "moved:7401");
  peers_.OnClosed({io::ChannelId(1)});
  EXPECT_EQ(CalledAddress(), "host2:7401");
}

TEST_F(PeerDirectoryTest, ConnectsToANewServerWithAMembersIdOnlyIfItLeads) {
  io::PeerHello hello = MovedHello();
  hello.storage = model::StorageId(999);
  peers_.OnOpened({io::ChannelId(1), hello});
  EXPECT_EQ(CalledAddress(), "host2:7401");
  Follow(2);
  EXPECT_EQ(CalledAddress(), "moved:7401");
}

TEST_F(PeerDirectoryTest, OnlyAFollowerConnectsToWhatMayBeAMembersSuccessor) {
  io::PeerHello hello = MovedHello();
  hello.storage = model::StorageId(999);
  hello.cluster = model::ClusterId(7);
  peers_.OnAnswered({hello.id, hello.cluster});
  peers_.OnOpened({io::ChannelId(1), hello});
  EXPECT_EQ(CalledAddress(), "moved:7401");
  Lead();
  EXPECT_EQ(CalledAddress(), "host2:7401");
}

TEST_F(PeerDirectoryTest, NewLeaderRefusesEveryChannelOfAStranger) {
  peers_.OnOpened({io::ChannelId(1), HelloOf(7)});
  peers_.OnOpened({io::ChannelId(2), HelloOf(7)});
  EXPECT_TRUE(network_.refused.empty());
  Lead();
  peers_.RecheckChannels();
  const std::vector<std::pair<io::ChannelId, io::Refusal>> refused = {
      {io::ChannelId(1), io::Refusal::kNotAMember}, {io::ChannelId(2), io::Refusal::kNotAMember}};
  EXPECT_EQ(network_.refused, refused);
  EXPECT_EQ(peers_.channels().Of(model::ServerId(7)), nullptr);
}

TEST_F(PeerDirectoryTest, LeaderRefusesAMemberWithAnotherDataDirectory) {
  Lead();
  io::PeerHello hello = HelloOf(2);
  hello.storage = model::StorageId(9);
  peers_.OnOpened({io::ChannelId(1), hello});
  ASSERT_EQ(network_.refused.size(), 1u);
  EXPECT_EQ(network_.refused[0].second, io::Refusal::kWrongStorage);
}

TEST_F(PeerDirectoryTest, JoinersAreThoseWhoAskWithACertificateAndAreNoMembers) {
  for (const uint64_t id : {2u, 7u, 8u, 9u}) {
    io::PeerHello hello = HelloOf(id);
    hello.joins = id != 8;
    hello.has_certificate = id != 9;
    peers_.OnOpened({io::ChannelId(id), hello});
  }
  EXPECT_EQ(peers_.Joiners(), std::vector<model::Member>{MemberOf(7)});
}

TEST_F(PeerDirectoryTest, OnlyAMemberCanStopThisServer) {
  peers_.OnRefused({model::ServerId(7), io::Refusal::kLogLost, "old copy"});
  EXPECT_FALSE(ctx_->stopped());
  peers_.OnRefused({model::ServerId(2), io::Refusal::kLogLost, "old copy"});
  EXPECT_TRUE(ctx_->stopped());
}

}  // namespace
}  // namespace pando::replica
