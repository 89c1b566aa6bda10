#include "data_dir/set_aside_data.h"

#include <string>

#include "data_dir/offline_check.h"
#include "data_dir/testing/stopped_server_fixture.h"
#include "store/set_aside.h"
#include "store/snapshot_file.h"

namespace pando::server {
namespace {

using testing::HasSubstr;

class SetAsideDataTest : public StoppedServerFixture {
 protected:
  // Moves the data of a server of kCluster to data/damaged.
  void SetAside() {
    Found();
    Stop();
    ASSERT_EQ(store::SetDataAside(Disk("data").get(), "a test", /*may_return=*/false),
              absl::OkStatus());
    damage_.SetHasSetAside(true);
  }
  // Ends the repair of a server that now serves `cluster`, and returns the log.
  std::string EndRepair(model::ClusterId cluster) {
    return LogOf([&] { DeleteReplacedData(Disk("data").get(), cluster, &damage_); });
  }
};

TEST_F(SetAsideDataTest, ClusterIsReadFromTheIdentityOrATreeOrASnapshot) {
  Found();
  Stop();
  EXPECT_EQ(ReadClusterOf(Path("data")), kCluster);
  ASSERT_EQ(SaveBackup(Disk("data").get(), store::SnapshotPath(last_)).status(), absl::OkStatus());
  ASSERT_EQ(RunCommand(RecoverDataDir).status, 0);
  Write("data/identity", "damaged");
  std::filesystem::rename(Path("data/snapshots"), Path("snapshots"));
  EXPECT_EQ(ReadClusterOf(Path("data")), kCluster);
  Remove("data");
  Write("data/identity", "damaged");
  EXPECT_EQ(ReadClusterOf(Path("data")), model::ClusterId());
  std::filesystem::rename(Path("snapshots"), Path("data/snapshots"));
  EXPECT_EQ(ReadClusterOf(Path("data")), kCluster);
  EXPECT_EQ(ReadClusterOf(Path("missing")), model::ClusterId());
}

TEST_F(SetAsideDataTest, DataOfTheSameEnsembleIsDeleted) {
  SetAside();
  Write("data/damaged-tree/state-1/");
  Write("data/damaged-1/why", "this folder has no data");
  Write("data/before-recovery-7/wal/");
  EXPECT_THAT(EndRepair(kCluster), HasSubstr("repair complete"));
  for (const char* gone : {"data/damaged", "data/damaged-1", "data/damaged-tree"}) {
    EXPECT_FALSE(Exists(gone)) << gone;
  }
  EXPECT_TRUE(Exists("data/before-recovery-7/wal"));
  EXPECT_FALSE(damage_.summary().set_aside);
  EXPECT_TRUE(damage_.summary().kept.empty());
}

TEST_F(SetAsideDataTest, DataOfAnotherOrAnUnknownEnsembleIsKept) {
  SetAside();
  Write("data/damaged-1/wal/segment", "this may be the last copy");
  const auto before = FilesBelow("data");
  EXPECT_THAT(EndRepair(model::ClusterId(0xc2)), HasSubstr("it may be the last copy"));
  EXPECT_TRUE(FilesBelow("data") == before);
  const std::vector<KeptData> kept = damage_.summary().kept;
  ASSERT_EQ(kept.size(), 2U);
  EXPECT_EQ(kept[0].dir, Path("data/damaged"));
  EXPECT_THAT(kept[0].why, HasSubstr("it belongs to cluster 00000000000000c1"));
  EXPECT_EQ(kept[1].dir, Path("data/damaged-1"));
  EXPECT_EQ(kept[1].why, "it has no cluster id that can be read");
}

}  // namespace
}  // namespace pando::server
