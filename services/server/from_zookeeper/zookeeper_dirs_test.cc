#include "from_zookeeper/zookeeper_dirs.h"

#include <fstream>
#include <optional>
#include <string>
#include <string_view>

#include "codec/snapshot.h"
#include "data_dir/restore.h"
#include "from_zookeeper/testing/replaced_server_fixture.h"
#include "migration/snapshot_writer.h"
#include "takeover/encoding.h"

namespace pando::server {
namespace {

class ZooKeeperDirsTest : public ReplacedServerFixture {
 protected:
  using Converted = absl::StatusOr<std::optional<takeover::Position>>;

  static constexpr absl::StatusCode kRefused = absl::StatusCode::kFailedPrecondition;
  static constexpr char kSnapshot[] = "zk/version-2/snapshot.200000005";
  static constexpr char kFence[] = "zk/version-2/log.7fffffffffffffff";

  // Writes a snapshot with one session and the node /app. Without `config`, it lacks the node
  // /zookeeper/config, as in release 3.4.
  void WriteSnapshot(const std::optional<std::string>& config = "") {
    migration::DataTree tree;
    tree.Put("/app", {.data = "ten bytes!", .czxid = 0x200000005, .mzxid = 0x200000005});
    tree.OpenSession(0x0100000000000001, 30'000);
    if (config) {
      tree.AddPredefinedNodes();
      tree.Find("/zookeeper/config")->data = *config;
    }
    std::string bytes;
    const auto append = [&](std::string_view piece) {
      bytes += piece;
      return absl::OkStatus();
    };
    ASSERT_EQ(migration::WriteSnapshot(tree, append), absl::OkStatus());
    Write(kSnapshot, bytes);
    Write("logs/version-2/");
  }

  Converted Convert() {
    PANDO_RETURN_IF_ERROR(dirs_.List());
    Names warnings;
    return dirs_.Convert(&warnings);
  }
  absl::Status Save(uint64_t key, const std::string& bytes) const {
    return dirs_.SaveBackup(key, [&](const migration::Sink& sink) -> absl::Status {
      PANDO_RETURN_IF_ERROR(sink(bytes.substr(0, 9)));
      return sink(bytes.substr(9));
    });
  }
  static std::string EmptyBackup() {
    codec::SnapshotEncoder encoder({});
    encoder.Finish();
    return encoder.Take();
  }
  Names Backups() const { return NamesIn("zk/version-2/pando-takeover"); }

  ZooKeeperDirs dirs_{&config_};
};

TEST_F(ZooKeeperDirsTest, FenceIsInBothFoldersAndIsNoFileOfZooKeeper) {
  EXPECT_TRUE(dirs_.ReadFence().value() == takeover::Record());
  for (const takeover::Phase phase : {takeover::Phase::kFenced, takeover::Phase::kDone}) {
    ASSERT_EQ(dirs_.WriteFence(FenceIn(phase)), absl::OkStatus());
    EXPECT_TRUE(dirs_.ReadFence().value() == FenceIn(phase));
    EXPECT_EQ(Read("logs/version-2/log.7fffffffffffffff"), Read(kFence));
  }
  EXPECT_EQ(dirs_.List(), absl::OkStatus());
  EXPECT_FALSE(dirs_.has_files());
}

TEST_F(ZooKeeperDirsTest, FenceCountsOnlyOnceItIsAmongTheLogs) {
  Write("logs", "this file is in the way");
  EXPECT_FALSE(dirs_.WriteFence(FenceIn(takeover::Phase::kFenced)).ok());
  EXPECT_FALSE(Exists(kFence));
}

TEST_F(ZooKeeperDirsTest, DamagedFenceIsNotTakenForAMissingOne) {
  const std::string intact = takeover::EncodeFence(FenceIn(takeover::Phase::kFenced));
  for (const std::string& bytes : {intact.substr(0, intact.size() - 1), std::string()}) {
    Write(kFence, bytes);
    EXPECT_TRUE(Fails(dirs_.ReadFence().status(), absl::StatusCode::kDataLoss, Path(kFence)));
  }
}

TEST_F(ZooKeeperDirsTest, RecordOfWeightsFollowsTheConfiguration) {
  for (const bool has_weights : {false, true, true, false}) {
    replaced().has_weighted_quorums = has_weights;
    EXPECT_EQ(dirs_.RecordWeights(), absl::OkStatus());
    EXPECT_EQ(Exists("zk/version-2/pando-weights"), has_weights);
  }
}

TEST_F(ZooKeeperDirsTest, OneMissingFolderIsTakenForAMissingVolume) {
  Write(kSnapshot);
  EXPECT_TRUE(Fails(dirs_.List(), kRefused, Path("logs/version-2") + " is missing"));
  Remove("zk");
  Write("logs/version-2/log.1");
  EXPECT_TRUE(Fails(dirs_.List(), kRefused, Path("zk/version-2") + " is missing"));
}

TEST_F(ZooKeeperDirsTest, ChangedFilesShowARunningZooKeeper) {
  WriteSnapshot();
  for (const char* file :
       {"logs/version-2/log.200000006", kSnapshot, "zk/version-2/currentEpoch"}) {
    ASSERT_EQ(dirs_.List(), absl::OkStatus());
    EXPECT_EQ(dirs_.CheckStopped(), absl::OkStatus());
    Write(file, "3");
    EXPECT_TRUE(Fails(dirs_.CheckStopped(), kRefused, "a ZooKeeper is writing")) << file;
  }
}

TEST_F(ZooKeeperDirsTest, OpenLogShowsARunningZooKeeper) {
  WriteSnapshot();
  std::ofstream log(Path("logs/version-2/log.200000006"));
  ASSERT_EQ(dirs_.List(), absl::OkStatus());
  EXPECT_TRUE(Fails(dirs_.CheckStopped(), kRefused, "a ZooKeeper is writing"));
  log.close();
  EXPECT_EQ(dirs_.CheckStopped(), absl::OkStatus());
}

TEST_F(ZooKeeperDirsTest, ConvertedDataIsRestoredWithItsSessions) {
  WriteSnapshot();
  Write("zk/version-2/currentEpoch", "3");
  const std::string snapshot = Read(kSnapshot);
  const takeover::Position position = Convert().value().value();
  EXPECT_EQ(position.epoch, 3U);
  EXPECT_EQ(position.zxid, 0x200000005U);
  EXPECT_EQ(Read(kSnapshot), snapshot);

  config_.restore_file = dirs_.BackupPath(takeover::BackupKey(config_.id, position));
  const auto machine = RestoreMember(config_, Voters({1, 2, 3})).value();
  EXPECT_TRUE(machine->Has("/app"));
  EXPECT_EQ(machine->counts().sessions, 1U);
}

TEST_F(ZooKeeperDirsTest, ZooKeeperThatNeverHadDataHasNoPosition) {
  EXPECT_FALSE(Convert().value());
  WriteSnapshot();
  std::filesystem::rename(Path(kSnapshot), Path("zk/version-2/snapshot.200000005.bak"));
  EXPECT_FALSE(Convert().value());
  EXPECT_EQ(Backups(), Names{});
}

TEST_F(ZooKeeperDirsTest, DataOfRelease34NeedsTheNameOfTheRelease) {
  WriteSnapshot(std::nullopt);
  EXPECT_TRUE(Fails(Convert().status(), kRefused, "--zookeeper-release"));
  replaced().release = "3.4";
  EXPECT_EQ(Convert().status(), absl::OkStatus());
}

TEST_F(ZooKeeperDirsTest, VoterWithOtherVotersInItsDataNeedsConsent) {
  WriteSnapshot("server.1=a:1:2:participant\nserver.4=b:1:2:participant\nversion=100000000");
  EXPECT_TRUE(Fails(Convert().status(), kRefused, "ZooKeeper's data has the voters 1, 4"));
  replaced().accepted = {"voters"};
  EXPECT_EQ(Convert().status(), absl::OkStatus());
  replaced().accepted = {};
  replaced().servers[0].observer = true;
  EXPECT_EQ(Convert().status(), absl::OkStatus());
}

TEST_F(ZooKeeperDirsTest, IdleStandaloneZooKeeperIsNoticedOnlyByItsPort) {
  WriteSnapshot();
  replaced().servers.clear();
  replaced().client = {"host", 2181};
  config_.ports.zookeeper.listen.port = 2181;
  EXPECT_EQ(Convert().status(), absl::OkStatus());
  config_.ports.zookeeper.listen.port = 2182;
  EXPECT_TRUE(Fails(Convert().status(), kRefused, "cannot tell whether a ZooKeeper runs"));
  replaced().accepted = {"unverified-stop"};
  EXPECT_EQ(Convert().status(), absl::OkStatus());
}

TEST_F(ZooKeeperDirsTest, DataThatDoesNotFitLeavesNoBackup) {
  WriteSnapshot();
  config_.value_bytes_max = 9;
  EXPECT_TRUE(Fails(Convert().status(), kRefused, "--max-value-bytes"));
  config_.value_bytes_max = 10;
  config_.tree_bytes_max = 100;
  EXPECT_TRUE(Fails(Convert().status(), kRefused, "--max-tree-bytes"));
  config_.tree_bytes_max = model::kMiB;
  config_.disk_reserve_bytes = uint64_t{1} << 60;
  EXPECT_TRUE(Fails(Convert().status(), absl::StatusCode::kResourceExhausted, "--disk-reserve"));
  EXPECT_EQ(Backups(), Names{});
}

TEST_F(ZooKeeperDirsTest, OnlyAnIntactBackupGetsAName) {
  const std::string backup = EmptyBackup();
  Write("zk/version-2/pando-takeover/unfinished", std::string(1'000, 'x'));
  EXPECT_EQ(Save(0xa, backup), absl::OkStatus());
  for (const uint64_t key : {0xaU, 0xbU}) {
    EXPECT_EQ(Save(key, backup.substr(0, backup.size() - 1)).code(), absl::StatusCode::kDataLoss);
  }
  EXPECT_EQ(Backups(), Names{"a.backup"});
  EXPECT_EQ(Read("zk/version-2/pando-takeover/a.backup"), backup);
}

TEST_F(ZooKeeperDirsTest, OnlyTheChosenBackupStays) {
  WriteSnapshot();
  for (const uint64_t key : {1U, 2U, 3U}) ASSERT_EQ(Save(key, EmptyBackup()), absl::OkStatus());
  dirs_.DeleteBackupsExcept(2);
  EXPECT_EQ(Backups(), Names{"2.backup"});
  EXPECT_TRUE(Exists(kSnapshot));
}

TEST_F(ZooKeeperDirsTest, RehearsalWritesNothingToZooKeepersFolders) {
  WriteSnapshot();
  config_.rehearsal_dir = Path("rehearsal");
  ZooKeeperDirs rehearsal(&config_);
  ASSERT_EQ(rehearsal.List(), absl::OkStatus());
  Names warnings;
  EXPECT_EQ(rehearsal.Convert(&warnings).status(), absl::OkStatus());
  EXPECT_EQ(NamesIn("rehearsal").size(), 1U);
  EXPECT_EQ(NamesIn("zk/version-2"), Names{"snapshot.200000005"});
}

}  // namespace
}  // namespace pando::server
