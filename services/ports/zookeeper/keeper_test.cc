#include "zookeeper/keeper.h"

#include <gtest/gtest.h>

namespace pando::zookeeper {
namespace {

using jute::Opcode;

TEST(Keeper, RecognizesKeeperRequests) {
  EXPECT_TRUE(IsKeeperExtension(jute::Create{.type = Opcode::kCreateIfNotExists}));
  EXPECT_TRUE(IsKeeperExtension(jute::Read{.type = Opcode::kFilteredList}));
  EXPECT_TRUE(IsKeeperExtension(jute::CheckNotExists{}));
  EXPECT_TRUE(IsKeeperExtension(jute::RemoveRecursive{}));
  EXPECT_TRUE(IsKeeperExtension(jute::Multi{{jute::Delete{}, jute::RemoveRecursive{}}}));
  EXPECT_FALSE(IsKeeperExtension(jute::Multi{{jute::Delete{}, jute::Create{}}}));
  EXPECT_FALSE(IsKeeperExtension(jute::Create{}));
  EXPECT_FALSE(IsKeeperExtension(jute::Read{}));
  EXPECT_FALSE(IsKeeperExtension(jute::Ping{}));
}

TEST(Keeper, RecognizesPartsThatZooKeeperLacks) {
  EXPECT_TRUE(IsKeeperExtension(jute::Multi{{jute::Delete{.type = Opcode::kTryRemove}}}));
  EXPECT_TRUE(IsKeeperExtension(jute::Multi{{jute::Check{.stat = model::Stat()}}}));
  EXPECT_TRUE(IsKeeperExtension(jute::MultiRead{{{.type = Opcode::kExists}}}));
  EXPECT_FALSE(IsKeeperExtension(jute::MultiRead{{{}, {.type = Opcode::kGetChildren}}}));
}

TEST(Keeper, ServesFeatureDetectionNodes) {
  EXPECT_EQ(KeeperNode(jute::Read{.path = "/keeper/api_version"}), "2");
  EXPECT_EQ(KeeperNode(jute::Read{.path = "/keeper/feature_flags"}), "\xfe\xe0");
  EXPECT_TRUE(ReadsKeeperNode(jute::Read{.path = "/keeper/feature_flags"}));
  EXPECT_TRUE(ReadsKeeperNode(jute::Read{.type = Opcode::kExists, .path = "/keeper/api_version"}));
  EXPECT_FALSE(ReadsKeeperNode(jute::Read{.path = "/keeper"}));
  EXPECT_FALSE(
      ReadsKeeperNode(jute::Read{.type = Opcode::kGetChildren, .path = "/keeper/api_version"}));
  EXPECT_FALSE(ReadsKeeperNode(jute::Sync{"/keeper/api_version"}));
}

}  // namespace
}  // namespace pando::zookeeper
