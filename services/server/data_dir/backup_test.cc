#include "data_dir/backup.h"

#include <memory>
#include <string>

#include "data_dir/offline_check.h"
#include "data_dir/testing/stopped_server_fixture.h"
#include "store/snapshot_file.h"

namespace pando::server {
namespace {

using testing::HasSubstr;

class OfflineBackupTest : public StoppedServerFixture {
 protected:
  // Loads the backup that a command has printed, and verifies its digest.
  std::unique_ptr<machine::Machine> Load(const Outcome& backup) const {
    EXPECT_EQ(backup.status, 0) << backup.err;
    Write("printed/backup", backup.out);
    auto machine = std::make_unique<machine::Machine>();
    const store::SnapshotHeader header =
        store::ReadSnapshot(Disk("printed").get(), "backup", [&](auto key, auto value) {
          return machine->Load(key, value);
        }).value();
    EXPECT_EQ(header.cluster, kCluster);
    EXPECT_EQ(machine->FinishLoad(header.mark.revision, header.mark.digest), absl::OkStatus());
    return machine;
  }

  // Leaves a stopped server that has a snapshot and a stored tree of revision 3, and the entries 4
  // and 5 only in its log.
  void StoreTreeAndGoOn() {
    Found();
    Stop();
    ASSERT_EQ(SaveBackup(Disk("data").get(), store::SnapshotPath(last_)).value(), last_);
    ASSERT_EQ(RunCommand(RecoverDataDir).status, 0);
    Start();
    Append(model::Set{.path = "/app", .data = "second value"});
    Append(model::Create{.path = "/late", .data = "last value"});
    Stop();
  }
};

TEST_F(OfflineBackupTest, HasTheTreeAndTheLogAndChangesNoFile) {
  StoreTreeAndGoOn();
  const auto before = FilesBelow("data");
  const Outcome backup = BackUp();
  EXPECT_THAT(backup.err, HasSubstr("applied the log from revision 4 to 5"));
  const auto machine = Load(backup);
  EXPECT_EQ(machine->applied(), last_);
  EXPECT_EQ(DataOf(*machine, "/app"), "second value");
  EXPECT_EQ(DataOf(*machine, "/late"), "last value");
  EXPECT_TRUE(FilesBelow("data") == before);

  EXPECT_EQ(SaveBackup(Disk("data").get(), "saved/backup").value(), last_);
  EXPECT_TRUE(Read("data/saved/backup") == backup.out);
}

TEST_F(OfflineBackupTest, DamagedTreeIsReplacedByTheNewestSnapshot) {
  StoreTreeAndGoOn();
  const std::string intact = BackUp().out;
  Write("data/CURRENT", "damaged");
  const Outcome backup = BackUp();
  EXPECT_THAT(backup.err, HasSubstr("the tree is rebuilt from the newest snapshot and the log"));
  EXPECT_TRUE(backup.out == intact);
  EXPECT_TRUE(IsRefused(BackUp(BackupOf::kTree), "CURRENT: damaged or missing"));
}

TEST_F(OfflineBackupTest, DamagedLogLeavesOnlyTheTreeAndOnlyOnRequest) {
  StoreTreeAndGoOn();
  EXPECT_THAT(RunCommand(CheckDataDir).out, HasSubstr("at revision 3, log to revision 5"));
  Corrupt("data/wal", "second value");
  EXPECT_TRUE(IsRefused(RunCommand(CheckDataDir), "wal/"));
  EXPECT_TRUE(IsRefused(BackUp(), "save the tree up to revision 3"));
  const Outcome backup = BackUp(BackupOf::kTree);
  EXPECT_THAT(backup.err, HasSubstr("writes after revision 3 are not in the backup"));
  EXPECT_EQ(DataOf(*Load(backup), "/app"), "first value");
}

TEST_F(OfflineBackupTest, MissingLogIsNotTakenForAnEmptyOne) {
  StoreTreeAndGoOn();
  Remove("data/wal");
  EXPECT_TRUE(IsRefused(BackUp(), "the write-ahead log is missing"));
  EXPECT_TRUE(IsRefused(RunCommand(RecoverDataDir), "the write-ahead log is missing"));
}

TEST_F(OfflineBackupTest, OtherDirectoryIsRefusedAndGetsNoLockFile) {
  Write("data/");
  EXPECT_TRUE(IsRefused(BackUp(), "is not the data directory of a Pando server: it is empty"));
  Write("data/version-2/");
  EXPECT_TRUE(IsRefused(BackUp(), "holds data of ZooKeeper"));
  EXPECT_TRUE(IsRefused(RunCommand(RecoverDataDir), "holds data of ZooKeeper"));
  EXPECT_EQ(NamesIn("data"), Names{"version-2"});
}

TEST_F(OfflineBackupTest, RunningServerIsRefused) {
  Found();
  EXPECT_TRUE(IsRefused(BackUp(), "in use"));
  Stop();
  EXPECT_EQ(BackUp().status, 0);
}

TEST_F(OfflineBackupTest, ServerWithoutAnEnsembleIsRefused) {
  Start();
  Stop();
  EXPECT_TRUE(IsRefused(BackUp(), "has not stored anything as a member of an ensemble"));
}

TEST_F(OfflineBackupTest, LogOfANewerReleaseIsRefused) {
  Found();
  Append(model::SetMachineVersion{model::kNewestVersion + 1});
  Stop();
  EXPECT_TRUE(IsRefused(BackUp(), "log entry 4 needs state machine version"));
  Remove("data");
  Found();
  Append(model::EntryKind::kCommand, "\xff");
  Stop();
  EXPECT_TRUE(IsRefused(BackUp(), "log entry 4 has an unknown format"));
}

TEST_F(OfflineBackupTest, CompleteOneNeedsTheEndOfTheRepair) {
  const auto complete_backup_after = [&](void (*change)(model::Member*)) {
    Start();
    model::Membership members = Voters(3);
    change(members.members.data());
    AppendMembers(members);
    Stop();
    return BackUp(BackupOf::kAllAcknowledged);
  };
  Found();
  Stop();
  const Outcome old_storage =
      complete_backup_after([](model::Member* own) { own->storage = model::StorageId(9); });
  EXPECT_TRUE(IsRefused(old_storage, "has not finished its repair"));
  const Outcome learner = complete_backup_after([](model::Member* own) {
    own->role = model::Member::Role::kLearner;
    own->becomes_voter = true;
  });
  EXPECT_TRUE(IsRefused(learner, "has not finished its repair"));
  EXPECT_EQ(complete_backup_after([](model::Member*) {}).status, 0);
}

TEST_F(OfflineBackupTest, CompleteOneNeedsTheLastWriteUnlessNobodyElseCanHaveIt) {
  const auto break_last_write = [&](uint64_t voters) {
    Remove("data");
    Found(voters);
    Stop();
    Corrupt("data/wal", "first value");
  };
  break_last_write(3);
  EXPECT_TRUE(IsRefused(BackUp(BackupOf::kAllAcknowledged), "the last write to its log is broken"));
  EXPECT_EQ(DataOf(*Load(BackUp()), "/app"), "(missing)");
  break_last_write(1);
  EXPECT_EQ(BackUp(BackupOf::kAllAcknowledged).status, 0);
}

TEST_F(OfflineBackupTest, CondemnedDataIsSavedWithAWarningButIsNeverComplete) {
  Found();
  ASSERT_EQ(server_->data_dir->Condemn("its digest differs"), absl::OkStatus());
  Stop();
  const Outcome backup = BackUp();
  EXPECT_EQ(backup.status, 0);
  EXPECT_THAT(backup.err, HasSubstr("prefer a backup of another server"));
  EXPECT_TRUE(IsRefused(BackUp(BackupOf::kAllAcknowledged), "its digest differs"));
}

}  // namespace
}  // namespace pando::server
