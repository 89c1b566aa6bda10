#include "data_dir/restore.h"

#include <string>

#include "data_dir/offline_check.h"
#include "data_dir/testing/stopped_server_fixture.h"

namespace pando::server {
namespace {

using testing::HasSubstr;

// Each test has the file "backup" of an ensemble with /app, and with a session that owns /lock. The
// data directory is then "new", which does not exist.
class OfflineRestoreTest : public StoppedServerFixture {
 protected:
  OfflineRestoreTest() {
    Found();
    Append(model::OpenSession{.timeout_ms = 10'000, .token_hash = std::string(32, 't')});
    Append(model::Create{.path = "/lock", .kind = model::NodeKind::kEphemeral},
           model::SessionId(last_.value()));
    Stop();
    Write("backup", BackUp().out);
    config_.restore_file = Path("backup");
    config_.data_dir = Path("new");
  }

  Outcome Restore() const { return RunCommand(RestoreDataDir); }
  const machine::Machine& machine() const { return *server_->recovered.machine; }
};

TEST_F(OfflineRestoreTest, NewEnsembleHasTheNodesButNoSessionsOrMembers) {
  const Outcome restored = Restore();
  ASSERT_EQ(restored.status, 0) << restored.err;
  EXPECT_THAT(restored.out, HasSubstr("left out 1 sessions with 1 ephemeral nodes"));
  EXPECT_THAT(RunCommand(CheckDataDir).out, testing::StartsWith("intact"));
  Start();
  EXPECT_EQ(DataOf(machine(), "/app"), "first value");
  EXPECT_EQ(DataOf(machine(), "/lock"), "(missing)");
  EXPECT_EQ(machine().counts().sessions, 0U);
  EXPECT_TRUE(machine().membership().members.empty());
  EXPECT_TRUE(machine().is_restored());
  EXPECT_GT(machine().applied().value(), model::kRestoreRevisionGap);
  EXPECT_EQ(server_->last_entry, machine().applied());
}

TEST_F(OfflineRestoreTest, EachServerGetsTheSameStateAndItsOwnStorageId) {
  ASSERT_EQ(Restore().status, 0);
  Start();
  const uint64_t digest = machine().digest();
  const store::Identity first = server_->data_dir->identity();
  Stop();
  config_.id = model::ServerId(2);
  config_.data_dir = Path("second");
  ASSERT_EQ(Restore().status, 0);
  Start();
  EXPECT_EQ(machine().digest(), digest);
  EXPECT_NE(server_->data_dir->identity().storage, first.storage);
}

TEST_F(OfflineRestoreTest, RevisionsBeginAboveThoseOfTheReplacedEnsemble) {
  config_.restore_above = model::Revision(model::kRestoreRevisionMax + 1);
  EXPECT_TRUE(IsRefused(Restore(), "is too high to be restored"));
  config_.restore_above = model::Revision(model::kRestoreRevisionMax);
  ASSERT_EQ(Restore().status, 0);
  Start();
  EXPECT_GT(machine().applied(), config_.restore_above);
}

TEST_F(OfflineRestoreTest, AgreedMembersAreStoredWithTheirStorageIds) {
  const model::Membership members{
      {{.id = model::ServerId(1), .storage = model::StorageId(71), .peer_address = "a:1"},
       {.id = model::ServerId(2), .storage = model::StorageId(72), .peer_address = "b:1"}}};
  const uint64_t digest = RestoreMember(config_, members).value()->digest();
  Start();
  EXPECT_EQ(machine().digest(), digest);
  EXPECT_TRUE(machine().membership() == members);
  EXPECT_EQ(server_->data_dir->identity().storage, model::StorageId(71));
}

TEST_F(OfflineRestoreTest, RestoredServerCannotJoinAnExistingEnsemble) {
  ASSERT_EQ(Restore().status, 0);
  config_.join = {{"host", 2}};
  EXPECT_TRUE(Fails(OpenDataDir(config_, {.record = &damage_}).status(),
                    absl::StatusCode::kFailedPrecondition, "was restored from a backup"));
}

TEST_F(OfflineRestoreTest, DirectoryWithContentsIsRefusedAndKept) {
  const auto before = FilesBelow("data");
  config_.data_dir = Path("data");
  EXPECT_TRUE(IsRefused(Restore(), "is not an empty folder: it holds CURRENT"));
  EXPECT_TRUE(FilesBelow("data") == before);
  EXPECT_TRUE(Fails(CheckCanRestoreTo(Path("backup")), absl::StatusCode::kFailedPrecondition,
                    "it is a file"));
  EXPECT_EQ(CheckCanRestoreTo(Path("new")), absl::OkStatus());
  EXPECT_FALSE(Exists("new"));
}

TEST_F(OfflineRestoreTest, DamagedBackupLeavesNothingBehind) {
  const std::string intact = Read("backup");
  std::string flipped = intact;
  flipped.at(flipped.find("first value")) ^= 1;
  for (const std::string& bytes : {flipped, intact.substr(0, intact.size() - 1)}) {
    Write("backup", bytes);
    EXPECT_TRUE(IsRefused(Restore(), Path("backup") + " is damaged or incomplete"));
    EXPECT_FALSE(Exists("new"));
  }
  Write("new/lost+found/");
  EXPECT_EQ(Restore().status, 1);
  EXPECT_EQ(NamesIn("new"), Names{"lost+found"});
  Write("backup", intact);
  EXPECT_EQ(Restore().status, 0);
}

TEST_F(OfflineRestoreTest, WhatIsNoBackupIsNamed) {
  Write("zk/version-2/snapshot.1");
  for (const auto& [file, reason] : {std::pair{Path("data"), "is a folder, not a backup"},
                                     {Path("zk"), "is ZooKeeper's, not a backup"},
                                     {Path("zk/version-2/snapshot.1"), "is ZooKeeper's"},
                                     {"-", "is not a regular file"},
                                     {Path("missing"), "No such file"}}) {
    config_.restore_file = file;
    EXPECT_TRUE(IsRefused(Restore(), reason)) << file;
    EXPECT_FALSE(Exists("new"));
  }
}

}  // namespace
}  // namespace pando::server
