#include "data_dir/foreign_files.h"

#include <string>
#include <utility>

#include "data_dir/testing/folder_fixture.h"

namespace pando::server {
namespace {

using testing::HasSubstr;

class ForeignFilesTest : public FolderFixture {
 protected:
  // Makes the folder "data" anew, with these entries.
  void Fill(const Names& names) {
    Remove("data");
    for (const std::string& name : names) Write("data/" + name);
  }
  // Returns the log of a check that must pass.
  std::string Warnings() {
    return LogOf([&] { EXPECT_EQ(CheckForeignFiles(Disk("data").get()), absl::OkStatus()); });
  }
};

TEST_F(ForeignFilesTest, EntriesOfTheVolumeAndTheChartDoNotCount) {
  Fill({"lost+found/", ".nfs0001", "joins/", "removed/", "admin.auth"});
  EXPECT_EQ(ListContents(Disk("data").get()).value(), Names{});
  EXPECT_EQ(Warnings(), "");
  Write("data/notes");
  Write("data/identity");
  EXPECT_EQ(ListContents(Disk("data").get()).value(), (Names{"identity", "notes"}));
}

TEST_F(ForeignFilesTest, DirectoryOfAnotherProgramIsRefused) {
  for (const auto& [entry, program] : {std::pair{"version-2/", "ZooKeeper"},
                                       {"data/version-2/", "ZooKeeper"},
                                       {"snapshot.0", "ZooKeeper"},
                                       {"snapshot.1a.gz", "ZooKeeper"},
                                       {"log.100000001", "ZooKeeper"},
                                       {"member/wal/", "etcd"},
                                       {"PG_VERSION", "PostgreSQL"}}) {
    SCOPED_TRACE(entry);
    Fill({entry});
    const absl::Status status = CheckForeignFiles(Disk("data").get());
    EXPECT_TRUE(Fails(status, absl::StatusCode::kFailedPrecondition,
                      Path("data") + " holds data of " + program));
    EXPECT_EQ(status.message().find("--from-zookeeper") != std::string::npos,
              std::string(program) == "ZooKeeper");
  }
}

TEST_F(ForeignFilesTest, UnknownFilesAreNamedAtTheFirstStartOnly) {
  Fill({"log.1", "log.20260101", "member/", "snapshot.txt"});
  EXPECT_THAT(Warnings(), HasSubstr("found=\"log.1, log.20260101, member, snapshot.txt\""));
  Write("data/identity");
  EXPECT_EQ(Warnings(), "");
}

TEST_F(ForeignFilesTest, DirectoryThatIsPandosAlreadyIsOnlyWarnedOf) {
  for (const char* own : {"identity", "damaged/", "before-recovery-7/"}) {
    SCOPED_TRACE(own);
    Fill({own, "version-2/", "wal/"});
    EXPECT_THAT(Warnings(), HasSubstr("data of ZooKeeper (version-2)"));
  }
}

TEST_F(ForeignFilesTest, DescriptionHasFiveEscapedNames) {
  const auto disk = Disk("data");
  EXPECT_EQ(DescribeContents(disk.get(), {"a\n", "b", "c", "d", "e"}), "a\\n, b, c, d, e");
  EXPECT_EQ(DescribeContents(disk.get(), {"a", "b", "c", "d", "e", "f"}),
            "a, b, c, d, e and 1 more");
}

TEST_F(ForeignFilesTest, DeletionSparesAllThatIsNotPandosPresentData) {
  Fill({"identity", "CURRENT.new", "lock", "wal/1.wal", "state-2/tree/LOG", "snapshots/",
        "admin.auth", "before-recovery-7/identity", "lost+found/", "state-of-play"});
  EXPECT_EQ(EntriesOfPando(Path("data")).size(), 6U);
  DeleteEntriesOfPando(Path("data"));
  EXPECT_EQ(NamesIn("data"),
            (Names{"admin.auth", "before-recovery-7", "lost+found", "state-of-play"}));
  EXPECT_TRUE(EntriesOfPando(Path("missing")).empty());
}

}  // namespace
}  // namespace pando::server
