#include "store/set_aside.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "sim/sim_disk.h"
#include "store/data_dir.h"
#include "store/exchange.h"
#include "store/snapshot_file.h"

namespace pando::store {
namespace {

using ::testing::ElementsAre;

class SetAsideTest : public ::testing::Test {
 protected:
  static constexpr const char* kFiles[] = {"identity", "CURRENT",     "peers",
                                           "wal/a",    "snapshots/a", "state-1/a"};

  void Put(const std::string& path, const std::string& text) {
    if (const size_t slash = path.rfind('/'); slash != std::string::npos) {
      ASSERT_EQ(disk_->MakeDir(path.substr(0, slash)), absl::OkStatus());
    }
    ASSERT_EQ(io::ReplaceFile(disk_.get(), path, text), absl::OkStatus());
    ASSERT_EQ(disk_->SyncDir("."), absl::OkStatus());
  }
  void PutData(const std::string& text) {
    for (const char* path : kFiles) Put(path, text);
  }
  // True if all files of the data are in `dir`, with `text`.
  bool HasData(const std::string& dir, const std::string& text) {
    for (const char* path : kFiles) {
      if (io::ReadFile(disk_.get(), dir + path).value_or("") != text) return false;
    }
    return true;
  }
  absl::Status PutDataBack() {
    PANDO_RETURN_IF_ERROR(RunExchange(disk_.get(), {kDiscardedDir, kDamagedDir}));
    return disk_->DeleteTree(kScratchDir);
  }
  std::vector<std::string> Names(const std::string& dir = ".") { return disk_->List(dir).value(); }

  std::unique_ptr<sim::SimDisk> disk_ = std::make_unique<sim::SimDisk>();
};

TEST_F(SetAsideTest, MovesDataAndNothingElse) {
  PutData("old");
  Put("lock", "");
  Put("photos/a", "");
  ASSERT_EQ(SetDataAside(disk_.get(), "rot", /*may_return=*/false), absl::OkStatus());
  EXPECT_THAT(Names(), ElementsAre("damaged", "lock", "photos"));
  EXPECT_TRUE(HasData("damaged/", "old"));
  EXPECT_EQ(io::ReadFile(disk_.get(), "damaged/why").value(), "rot\n");
  EXPECT_THAT(FindSetAside(disk_.get())->data, ElementsAre("damaged"));
  EXPECT_FALSE(MayPutBack(disk_.get()).value());
  ASSERT_EQ(DeleteSetAside(disk_.get(), {"damaged"}), absl::OkStatus());
  EXPECT_THAT(Names(), ElementsAre("lock", "photos"));
}

TEST_F(SetAsideTest, KeepsAllEarlierDataAndDeletesOnlyWhatIsNamed) {
  for (const char* text : {"first", "second", "third"}) {
    PutData(text);
    ASSERT_EQ(SetDataAside(disk_.get(), text, /*may_return=*/true), absl::OkStatus());
  }
  EXPECT_THAT(FindSetAside(disk_.get())->data, ElementsAre("damaged", "damaged-2", "damaged-1"));
  EXPECT_TRUE(HasData("damaged/", "third"));
  EXPECT_TRUE(HasData("damaged-1/", "first"));
  ASSERT_EQ(DeleteSetAside(disk_.get(), {"damaged", "damaged-1"}), absl::OkStatus());
  EXPECT_THAT(Names(), ElementsAre("damaged-2"));
  EXPECT_TRUE(HasData("damaged-2/", "second"));
}

TEST_F(SetAsideTest, PutsDamagedDataBackInThePlaceOfItsSuccessor) {
  PutData("old");
  Put("damaged-tree/a", "old");
  ASSERT_EQ(SetDataAside(disk_.get(), "rot", /*may_return=*/true), absl::OkStatus());
  PutData("successor");
  Put("state-2/a", "successor");
  ASSERT_TRUE(MayPutBack(disk_.get()).value());
  ASSERT_EQ(PutDataBack(), absl::OkStatus());
  EXPECT_TRUE(HasData("", "old"));
  EXPECT_THAT(Names(), ElementsAre("CURRENT", "damaged-tree", "identity", "peers", "snapshots",
                                   "state-1", "wal"));
}

TEST_F(SetAsideTest, NothingIsPutBackOnceThatIsForbidden) {
  PutData("old");
  ASSERT_EQ(SetDataAside(disk_.get(), "rot", /*may_return=*/true), absl::OkStatus());
  ASSERT_EQ(ForbidPuttingBack(disk_.get()), absl::OkStatus());
  base::Rng rng(1);
  disk_ = disk_->Crash(&rng);
  EXPECT_FALSE(MayPutBack(disk_.get()).value());
}

TEST_F(SetAsideTest, IntactDataIsNotPutBackAfterEarlierDamage) {
  PutData("damaged");
  ASSERT_EQ(SetDataAside(disk_.get(), "rot", /*may_return=*/true), absl::OkStatus());
  PutData("intact");
  ASSERT_EQ(SetDataAside(disk_.get(), "an old copy", /*may_return=*/false), absl::OkStatus());
  EXPECT_FALSE(MayPutBack(disk_.get()).value());
  EXPECT_TRUE(HasData("damaged/", "intact"));
}

TEST_F(SetAsideTest, DataComesBackWhereverTheServerIsKilled) {
  bool killed = true;
  for (uint64_t steps = 0; killed; ++steps) {
    SCOPED_TRACE(absl::StrCat("killed after ", steps, " steps"));
    disk_ = std::make_unique<sim::SimDisk>();
    PutData("data");
    disk_->StopAfter(steps);
    absl::Status status = SetDataAside(disk_.get(), "rot", /*may_return=*/true);
    if (status.ok()) status = io::ReplaceFile(disk_.get(), "identity", "successor");
    if (status.ok()) status = disk_->MakeDir("wal");
    if (status.ok()) status = PutDataBack();
    killed = !status.ok();
    disk_ = disk_->Kill();
    ASSERT_EQ(FinishExchange(disk_.get()), absl::OkStatus());
    if (MayPutBack(disk_.get()).value()) {
      ASSERT_EQ(PutDataBack(), absl::OkStatus());
    }
    ASSERT_TRUE(HasData("", "data"));
    ASSERT_FALSE(MayPutBack(disk_.get()).value());
  }
}

TEST_F(SetAsideTest, KeepsDataThatWasMovedBack) {
  PutData("old");
  Put("damaged/why", "first");
  ASSERT_EQ(SetDataAside(disk_.get(), "second", /*may_return=*/false), absl::OkStatus());
  EXPECT_TRUE(HasData("damaged/", "old"));
}

// SimDisk may lose an entry that is being renamed, so only a kill must keep all of the data.
TEST_F(SetAsideTest, CrashLeavesAllDataInPlaceOrNone) {
  int resumed = 0;
  for (uint64_t seed = 0; seed < 1'000; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    base::Rng rng(seed);
    disk_ = std::make_unique<sim::SimDisk>();
    const bool has_older = rng.Chance(300);
    if (has_older) {
      PutData("older");
      ASSERT_EQ(SetDataAside(disk_.get(), "first", /*may_return=*/false), absl::OkStatus());
    }
    PutData("data");
    const bool loses_power = rng.Chance(500);
    disk_->StopAfter(rng.Below(30));
    for (absl::Status status = SetDataAside(disk_.get(), "rot", /*may_return=*/false); !status.ok();
         ++resumed) {
      ASSERT_TRUE(disk_->stopped()) << status;
      disk_ = loses_power ? disk_->Crash(&rng) : disk_->Kill();
      disk_->StopAfter(rng.Below(40));
      status = FinishExchange(disk_.get());
    }
    disk_ = disk_->Kill();
    if (has_older && !loses_power) {
      ASSERT_TRUE(HasData("damaged/", "older") || HasData("damaged-1/", "older"));
    }
    if (HasData("", "data")) continue;
    ASSERT_FALSE(FindSetAside(disk_.get())->data.empty());
    const auto dir = DataDir::Open(disk_.get(), model::ServerId(1), model::StorageId(7));
    ASSERT_EQ(dir.status(), absl::OkStatus());
    ASSERT_EQ(dir->identity().storage, model::StorageId(7));
    ASSERT_TRUE(loses_power || HasData("damaged/", "data"));
  }
  EXPECT_GT(resumed, 500);
}

TEST_F(SetAsideTest, KeepsOneRebuiltTree) {
  absl::StatusOr<DataDir> dir = DataDir::Open(disk_.get(), model::ServerId(1), model::StorageId(7));
  const std::string good = SnapshotPath(model::Revision(10));
  Put(good, "");
  Put(SnapshotPath(model::Revision(20)), "");
  Put("state-1/a", "");
  for (const uint64_t state : {uint64_t{2}, uint64_t{3}}) {
    Put(absl::StrCat("state-", state, "/a"), "");
    ASSERT_EQ(dir->SetCurrent({.state = state}), absl::OkStatus());
    ASSERT_EQ(SetTreeAside(disk_.get(), model::Revision(10)), absl::OkStatus());
    EXPECT_THAT(Names("damaged-tree"), ElementsAre("00000000000000000020.snapshot", "state-1"));
    EXPECT_THAT(Names(), ElementsAre("CURRENT", "damaged-tree", "identity", "snapshots",
                                     absl::StrCat("state-", state)));
    EXPECT_THAT(*ListSnapshots(disk_.get()), ElementsAre(model::Revision(10)));
  }
  EXPECT_TRUE(FindSetAside(disk_.get())->data.empty());
}

}  // namespace
}  // namespace pando::store
