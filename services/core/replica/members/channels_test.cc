#include "replica/members/channels.h"

#include <utility>

#include "gtest/gtest.h"

namespace pando::replica {
namespace {

constexpr model::ServerId kPeer{2};
constexpr io::ChannelId kOld{10};
constexpr io::ChannelId kNew{11};

io::PeerHello Hello(uint64_t start, uint64_t storage = 7) {
  io::PeerHello hello;
  hello.id = kPeer;
  hello.storage = model::StorageId(storage);
  hello.start = model::StartCount(start);
  return hello;
}

TEST(Channels, NewChannelReplacesOlderOne) {
  Channels channels;
  EXPECT_TRUE(channels.Open(kOld, Hello(1)));
  EXPECT_TRUE(channels.Open(kNew, Hello(2)));
  EXPECT_EQ(channels.Find(kOld), nullptr);
  ASSERT_NE(channels.Find(kNew), nullptr);
  EXPECT_EQ(channels.Of(kPeer), channels.Find(kNew));
}

TEST(Channels, RejectsChannelOfEarlierStart) {
  Channels channels;
  EXPECT_TRUE(channels.Open(kNew, Hello(2)));
  EXPECT_FALSE(channels.Open(kOld, Hello(1)));
  EXPECT_NE(channels.Find(kNew), nullptr);
  EXPECT_EQ(channels.Find(kOld), nullptr);
}

// Start counts of different storage ids cannot be compared.
TEST(Channels, NewStorageIdRestartsStartCount) {
  Channels channels;
  EXPECT_TRUE(channels.Open(kOld, Hello(9, 7)));
  EXPECT_TRUE(channels.Open(kNew, Hello(1, 8)));
  EXPECT_EQ(channels.Of(kPeer)->storage, model::StorageId(8));
}

TEST(Channels, ClosingReplacedChannelKeepsPeer) {
  Channels channels;
  channels.Open(kOld, Hello(1));
  channels.Open(kNew, Hello(1));
  EXPECT_FALSE(channels.Close(kOld));
  EXPECT_NE(channels.Of(kPeer), nullptr);
  EXPECT_EQ(channels.Close(kNew), kPeer);
  EXPECT_EQ(channels.Of(kPeer), nullptr);
}

TEST(Channels, OlderChannelOfOneProcessCountsUntilANewerOneIsUsed) {
  Channels channels;
  channels.Open(kOld, Hello(1));
  channels.Open(kNew, Hello(1));
  channels.Heard(kOld, {});
  EXPECT_NE(channels.Find(kOld), nullptr);
  channels.Heard(kNew, {});
  EXPECT_EQ(channels.Find(kOld), nullptr);
  EXPECT_EQ(channels.Close(kNew), kPeer);
}

TEST(Channels, ClosingAnUnusedChannelKeepsTheOneInUse) {
  Channels channels;
  channels.Open(kOld, Hello(1));
  channels.Open(kNew, Hello(1));
  EXPECT_FALSE(channels.Close(kNew));
  EXPECT_NE(channels.Find(kOld), nullptr);
}

TEST(Channels, AdmittedPeerNoLongerJoins) {
  Channels channels;
  io::PeerHello hello = Hello(1, 8);
  hello.joins = true;
  channels.Open(kNew, std::move(hello));
  channels.LetIn(kPeer, model::StorageId(7));
  EXPECT_TRUE(channels.Of(kPeer)->joins);
  channels.LetIn(kPeer, model::StorageId(8));
  EXPECT_FALSE(channels.Of(kPeer)->joins);
}

}  // namespace
}  // namespace pando::replica
