#include "from_zookeeper/way_back.h"

#include <optional>

#include "from_zookeeper/testing/replaced_server_fixture.h"
#include "takeover/encoding.h"

namespace pando::server {
namespace {

// Each test begins with the files that the way back has written for a state of epoch 5.
class WayBackTest : public ReplacedServerFixture {
 protected:
  static constexpr char kLiftedFence[] = "zk/replaced-2/fence.500000009";

  WayBackTest() {
    Write("zk/version-2/snapshot.500000009");
    Write("zk/version-2/acceptedEpoch", "512");
    Write("logs/version-2/");
    Write(kLiftedFence, takeover::EncodeFence(FenceIn(takeover::Phase::kDone)));
    Write("zk/replaced-2/pando/identity", "the data");
  }

  std::optional<UnusedWayBack> Find() const {
    return FindUnusedWayBack(config_, migration::ListDataDir(Path("zk"), Path("logs")).value());
  }
};

TEST_F(WayBackTest, DataReturnsAndTheStepCanBeRepeated) {
  Write("zk/replaced-1/fence.300000001", takeover::EncodeFence({.phase = takeover::Phase::kDone}));
  Write("zk/replaced-1/pando/identity", "the data of an earlier move");
  for (const std::string& moved : {Path("zk/replaced-2/pando"), std::string()}) {
    const std::optional<UnusedWayBack> found = Find();
    ASSERT_TRUE(found);
    EXPECT_TRUE(found->fence == FenceIn(takeover::Phase::kDone));
    EXPECT_EQ(found->moved_data_dir, moved);
    EXPECT_EQ(PutDataDirBack(*found, config_.data_dir), absl::OkStatus());
    EXPECT_EQ(Read("zk/pando/identity"), "the data");
  }
}

TEST_F(WayBackTest, DataIsAlsoFoundAmongTheLogsButMustExist) {
  Remove("zk/replaced-2/pando/identity");
  EXPECT_FALSE(Find());
  Write("logs/replaced-2/pando/identity");
  EXPECT_EQ(Find().value_or(UnusedWayBack()).moved_data_dir, Path("logs/replaced-2/pando"));
}

TEST_F(WayBackTest, AnyTraceOfZooKeeperMakesItFinal) {
  for (const char* file : {"logs/version-2/log.50000000a", "zk/version-2/snapshot.50000000a"}) {
    ASSERT_TRUE(Find());
    Write(file);
    EXPECT_FALSE(Find()) << file;
    Remove(file);
  }
  Write("zk/version-2/acceptedEpoch", "513");
  EXPECT_FALSE(Find());
  Remove("zk/version-2/acceptedEpoch");
  EXPECT_FALSE(Find());
}

TEST_F(WayBackTest, FenceMustBeThatOfACompleteTakeover) {
  Write(kLiftedFence, takeover::EncodeFence(FenceIn(takeover::Phase::kDecided)));
  EXPECT_FALSE(Find());
  Write(kLiftedFence, "damaged");
  EXPECT_FALSE(Find());
}

TEST_F(WayBackTest, StandaloneZooKeeperMayHaveServedWithoutATrace) {
  replaced().servers.resize(1);
  EXPECT_FALSE(Find());
}

TEST_F(WayBackTest, DataDoesNotReplaceOtherFiles) {
  Write("zk/pando/notes", "the operator's");
  EXPECT_TRUE(Fails(PutDataDirBack(Find().value(), config_.data_dir),
                    absl::StatusCode::kFailedPrecondition, "cannot move"));
  EXPECT_EQ(Read("zk/pando/notes"), "the operator's");
  EXPECT_EQ(Read("zk/replaced-2/pando/identity"), "the data");
}

}  // namespace
}  // namespace pando::server
