#include "store/tree_db.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "store/testing/crash_disk.h"
#include "store/testing/window.h"

namespace pando::store {
namespace {

class TreeDbTest : public ::testing::Test {
 protected:
  void SetUp() override {
    absl::StatusOr<std::unique_ptr<TreeDb>> made = TreeDb::Create(&disk_, "tree", options_);
    ASSERT_TRUE(made.ok()) << made.status();
    tree_ = *std::move(made);
  }
  absl::Status Reopen() {
    tree_.reset();
    absl::StatusOr<std::unique_ptr<TreeDb>> opened = TreeDb::Open(&disk_, "tree", options_);
    if (!opened.ok()) return opened.status();
    tree_ = *std::move(opened);
    return absl::OkStatus();
  }
  absl::Status Write(std::vector<io::StoreWrite> window) {
    for (const io::StoreWrite& write : window) Apply(write.delta, &expected_);
    window.back().digest = DigestOf(expected_);
    return tree_->Write(window);
  }
  absl::Status Write(uint64_t revision, std::vector<model::RecordWrite> writes) {
    std::vector<io::StoreWrite> window;
    window.push_back(WriteOf(revision, std::move(writes)));
    return Write(std::move(window));
  }
  // Writes enough records to fill several tables.
  void WriteMany(uint64_t revision) {
    std::vector<model::RecordWrite> writes;
    for (int i = 0; i < 2000; ++i) {
      writes.push_back(
          {absl::StrCat("key-", i), std::string(500, static_cast<char>('a' + i % 26))});
    }
    ASSERT_TRUE(Write(revision, std::move(writes)).ok());
  }
  absl::StatusOr<Records> Load() {
    Records records;
    const absl::Status status =
        tree_->Load([&](std::string_view key, std::string_view value) -> absl::Status {
          EXPECT_TRUE(records.emplace(key, value).second);
          return absl::OkStatus();
        });
    if (!status.ok()) return status;
    return records;
  }
  std::vector<std::string> Files() { return *disk_.List("tree"); }
  std::vector<std::string> Tables() {
    std::vector<std::string> tables;
    for (const std::string& name : Files()) {
      if (name.ends_with(".ldb")) tables.push_back("tree/" + name);
    }
    return tables;
  }

  CrashDisk disk_;
  TreeDbOptions options_;
  std::unique_ptr<TreeDb> tree_;
  Records expected_;
};

TEST_F(TreeDbTest, StartsEmptyAtRevisionZero) {
  EXPECT_EQ(tree_->mark(), io::StateMark());
  EXPECT_EQ(*Load(), Records());
  ASSERT_TRUE(Reopen().ok());
  EXPECT_EQ(tree_->mark(), io::StateMark());
}

TEST_F(TreeDbTest, KeepsRecordsAndMark) {
  ASSERT_TRUE(Write(3, {{"a", "1"}, {"b", ""}, {std::string("\0x", 2), "2"}}).ok());
  ASSERT_TRUE(Write(9, {{"a", std::nullopt}, {"c", "3"}}).ok());
  EXPECT_EQ(expected_, (Records{{"b", ""}, {std::string("\0x", 2), "2"}, {"c", "3"}}));
  const io::StateMark mark{R(9), model::Term(1), DigestOf(expected_)};
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(*Load(), expected_);
    EXPECT_EQ(tree_->mark(), mark);
    ASSERT_TRUE(Reopen().ok());
  }
}

TEST_F(TreeDbTest, LastWriteOfKeyWins) {
  base::Rng rng(7);
  uint64_t revision = 0;
  for (int i = 0; i < 20; ++i) {
    std::vector<io::StoreWrite> window;
    for (int j = 0; j < 30; ++j) {
      std::vector<model::RecordWrite> writes;
      for (int k = 0; k < 3; ++k) {
        std::optional<std::string> value;
        if (rng.Chance(700)) value = absl::StrCat(rng.Next());
        writes.push_back({absl::StrCat("key-", rng.Below(10)), std::move(value)});
      }
      window.push_back(WriteOf(++revision, std::move(writes)));
    }
    ASSERT_TRUE(Write(std::move(window)).ok());
    ASSERT_EQ(*Load(), expected_);
  }
}

TEST_F(TreeDbTest, ReaderErrorEndsLoad) {
  ASSERT_TRUE(Write(1, {{"a", "1"}, {"b", "2"}}).ok());
  int seen = 0;
  const absl::Status status = tree_->Load([&](std::string_view, std::string_view) -> absl::Status {
    ++seen;
    return absl::CancelledError("enough");
  });
  EXPECT_TRUE(absl::IsCancelled(status));
  EXPECT_EQ(seen, 1);
}

TEST_F(TreeDbTest, ViewStaysAtItsRevision) {
  ASSERT_TRUE(Write(1, {{"a", "1"}, {"b", "2"}, {"c", "3"}}).ok());
  absl::StatusOr<std::unique_ptr<TreeDb::View>> view = tree_->TakeView();
  ASSERT_TRUE(view.ok());
  ASSERT_TRUE(Write(2, {{"a", "9"}, {"b", std::nullopt}, {"d", "4"}}).ok());
  EXPECT_EQ((*view)->mark().revision, R(1));
  std::vector<model::RecordWrite> records;
  size_t bytes = 0;
  (*view)->Seek("", "");
  EXPECT_EQ(*(*view)->Next(SIZE_MAX, &bytes, &records), true);
  EXPECT_EQ(records, (std::vector<model::RecordWrite>{{"a", "1"}, {"b", "2"}, {"c", "3"}}));
  records.clear();
  bytes = 0;
  (*view)->Seek("b", "c");
  EXPECT_EQ(*(*view)->Next(SIZE_MAX, &bytes, &records), true);
  EXPECT_EQ(records, (std::vector<model::RecordWrite>{{"b", "2"}}));
}

TEST_F(TreeDbTest, ChunkHoldsAtLeastOneRecord) {
  ASSERT_TRUE(Write(1, {{"a", "1"}, {"b", "2"}, {"c", "3"}}).ok());
  const size_t one = model::RecordWrite{"a", "1"}.bytes();
  absl::StatusOr<std::unique_ptr<TreeDb::View>> view = tree_->TakeView();
  ASSERT_TRUE(view.ok());
  (*view)->Seek("", "");
  std::vector<model::RecordWrite> records;
  size_t bytes = 0;
  EXPECT_EQ(*(*view)->Next(2 * one, &bytes, &records), false);
  EXPECT_EQ(records.size(), 2u);
  EXPECT_EQ(bytes, 2 * one);
  EXPECT_EQ(*(*view)->Next(3 * one - 1, &bytes, &records), false);
  EXPECT_EQ(records.size(), 2u) << "one byte beyond";
  records.clear();
  bytes = 0;
  EXPECT_EQ(*(*view)->Next(1, &bytes, &records), true);
  EXPECT_EQ(records.size(), 1u) << "larger than a chunk";
}

TEST_F(TreeDbTest, RecycledRecordsKeepNeitherTheirContentsNorLargeBuffers) {
  const std::string large(100'000, 'x');
  ASSERT_TRUE(Write(1, {{"a long first key", "first"}, {"b", large}, {"c", "3"}, {"d", ""}}).ok());
  const std::unique_ptr<TreeDb::View> view = tree_->TakeView().value();
  std::vector<model::RecordWrite> records;
  size_t bytes = 0;
  view->Seek("a", "c");
  ASSERT_TRUE(view->Next(SIZE_MAX, &bytes, &records).value());
  view->Recycle(&records);
  view->Seek("c", "");
  ASSERT_TRUE(view->Next(SIZE_MAX, &bytes, &records).value());
  EXPECT_EQ(records, (std::vector<model::RecordWrite>{{"c", "3"}, {"d", ""}}));
  for (const model::RecordWrite& record : records) EXPECT_LT(record.value->capacity(), 1000U);
}

TEST_F(TreeDbTest, ReportsTableWithFlippedByte) {
  WriteMany(1);
  ASSERT_TRUE(Reopen().ok());  // moves the contents of the log into a table
  const std::vector<std::string> tables = Tables();
  ASSERT_FALSE(tables.empty());
  const uint64_t size = *(*disk_.Open(tables[0], io::OpenMode::kRead))->Size();
  int refused = 0;
  for (uint64_t offset = 1; offset < size; offset += size / 57) {
    SCOPED_TRACE(absl::StrCat(tables[0], " at ", offset));
    disk_.Flip(tables[0], offset);
    absl::Status status = Reopen();
    if (status.ok()) status = Load().status();
    // LevelDB does not verify the index, so records may be missing without an error. Comparing
    // digests would reveal that.
    if (status.ok()) status = tree_->CheckTables();
    EXPECT_TRUE(absl::IsDataLoss(status)) << status;
    EXPECT_NE(status.message().find(tables[0]), absl::string_view::npos) << status;
    ++refused;
    disk_.Flip(tables[0], offset);
  }
  EXPECT_GE(refused, 57);
  ASSERT_TRUE(Reopen().ok());
  EXPECT_EQ(*Load(), expected_);
}

TEST_F(TreeDbTest, ViewReportsDamagedTable) {
  WriteMany(1);
  ASSERT_TRUE(Reopen().ok());
  const std::string table = Tables().at(0);
  const uint64_t size = *(*disk_.Open(table, io::OpenMode::kRead))->Size();
  for (const uint64_t offset : {size / 10, size / 3, size / 2}) {
    for (const size_t chunk_bytes : {size_t{5000}, SIZE_MAX}) {
      disk_.Flip(table, offset);
      ASSERT_TRUE(Reopen().ok());
      absl::StatusOr<std::unique_ptr<TreeDb::View>> view = tree_->TakeView();
      ASSERT_TRUE(view.ok()) << view.status();
      (*view)->Seek("key-", "key-9");
      absl::StatusOr<bool> through = false;
      while (through.ok() && !*through) {
        size_t bytes = 0;
        std::vector<model::RecordWrite> records;
        through = (*view)->Next(chunk_bytes, &bytes, &records);
      }
      EXPECT_TRUE(absl::IsDataLoss(through.status())) << offset;
      EXPECT_NE(through.status().message().find(table), absl::string_view::npos);
      view->reset();
      disk_.Flip(table, offset);
    }
  }
}

TEST_F(TreeDbTest, LoadReportsDamageInsteadOfReaderError) {
  WriteMany(1);
  ASSERT_TRUE(Reopen().ok());
  const std::string table = Tables().at(0);
  disk_.Flip(table, *(*disk_.Open(table, io::OpenMode::kRead))->Size() / 2);
  ASSERT_TRUE(Reopen().ok());
  // Like a reader that refuses a record because the one before it is missing.
  auto next = expected_.begin();
  const absl::Status status =
      tree_->Load([&](std::string_view key, std::string_view) -> absl::Status {
        return key == next++->first ? absl::OkStatus() : absl::DataLossError("out of place");
      });
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_NE(status.message().find(table), absl::string_view::npos) << status;
}

TEST_F(TreeDbTest, CheckTablesSucceedsDuringCompaction) {
  options_.write_buffer_bytes = 64 << 10;
  ASSERT_TRUE(Reopen().ok());
  for (uint64_t revision = 1; revision <= 60; ++revision) {
    std::vector<model::RecordWrite> writes;
    for (int i = 0; i < 60; ++i) {
      writes.push_back({absl::StrCat("key-", revision % 7, "-", i), std::string(1000, 'x')});
    }
    ASSERT_TRUE(Write(revision, std::move(writes)).ok());
    const absl::Status status = tree_->CheckTables();
    ASSERT_TRUE(status.ok()) << revision << ": " << status;
  }
}

// With long keys, an append to the manifest spans several blocks of the disk.
TEST_F(TreeDbTest, PowerCutNeverTearsManifest) {
  options_.write_buffer_bytes = 64 << 10;
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    base::Rng rng(seed);
    CrashDisk disk;
    absl::StatusOr<std::unique_ptr<TreeDb>> tree = TreeDb::Create(&disk, "tree", options_);
    ASSERT_TRUE(tree.ok()) << tree.status();
    ASSERT_TRUE(disk.SyncDir(".").ok());
    disk.CutAfter(rng.Between(100, 300));
    uint64_t revision = 0;
    absl::Status written;
    while (written.ok()) {
      std::vector<model::RecordWrite> writes;
      for (int i = 0; i < 4; ++i) {
        std::string key = absl::StrCat("key-", rng.Below(50));
        key.resize(3000, 'x');
        writes.push_back({std::move(key), std::string(rng.Below(8000), 'v')});
      }
      std::vector<io::StoreWrite> window;
      window.push_back(WriteOf(++revision, std::move(writes)));
      written = (*tree)->Write(window);
    }
    tree->reset();
    ASSERT_TRUE(disk.cut()) << written;
    disk.LosePower(rng.Next());
    tree = TreeDb::Open(&disk, "tree", options_);
    ASSERT_TRUE(tree.ok()) << "seed " << seed << ": " << tree.status();
    EXPECT_GE((*tree)->mark().revision, R(revision - 1));
  }
}

TEST_F(TreeDbTest, BatchThatFillsTheWriteBufferIsWrittenOnce) {
  options_.write_buffer_bytes = 64 << 10;
  ASSERT_TRUE(Reopen().ok());
  const uint64_t before = disk_.written_bytes();
  ASSERT_TRUE(Write(1, {{"a", std::string(500'000, 'x')}}).ok());
  ASSERT_TRUE(Write(2, {{"b", "2"}}).ok());
  ASSERT_TRUE(Reopen().ok());
  EXPECT_LT(disk_.written_bytes() - before, 510'000U);
  EXPECT_EQ(*Load(), expected_);
}

TEST_F(TreeDbTest, PowerCutKeepsEveryWrittenBatchWholeWhateverItsSize) {
  options_.write_buffer_bytes = 64 << 10;
  for (uint64_t seed = 1; seed <= 150; ++seed) {
    SCOPED_TRACE(seed);
    base::Rng rng(seed);
    ASSERT_TRUE(Reopen().ok());
    ASSERT_TRUE(disk_.SyncDir(".").ok());
    disk_.CutAfter(seed);
    uint64_t revision = tree_->mark().revision.value();
    Records written;
    absl::Status status;
    while (status.ok()) {
      written = expected_;
      const std::string value(rng.Chance(500) ? 40'000 : 100, static_cast<char>(++revision));
      status = Write(revision, {{absl::StrCat("a", rng.Below(3)), value}, {"b", value}});
    }
    tree_.reset();
    ASSERT_TRUE(disk_.cut()) << status;
    disk_.LosePower(rng.Next());
    ASSERT_TRUE(Reopen().ok());
    if (tree_->mark().revision != R(revision)) {
      ASSERT_EQ(tree_->mark().revision, R(revision - 1));
      expected_ = written;
    }
    ASSERT_TRUE(*Load() == expected_);
  }
}

TEST_F(TreeDbTest, LargeBatchIsWrittenAgainIfItsTableDidNotFit) {
  options_.write_buffer_bytes = 64 << 10;
  ASSERT_TRUE(Reopen().ok());
  ASSERT_TRUE(Write(1, {{"a", "1"}}).ok());
  const std::string large(100'000, 'x');
  disk_.FailNextSync(".ldb");
  EXPECT_TRUE(absl::IsResourceExhausted(Write(2, {{"b", large}})));
  EXPECT_EQ(tree_->mark().revision, R(1));
  ASSERT_TRUE(Write(2, {{"b", large}}).ok());
  tree_.reset();
  disk_.LosePower(1);
  ASSERT_TRUE(Reopen().ok());
  EXPECT_TRUE(*Load() == expected_);
}

TEST_F(TreeDbTest, ReportsMissingTable) {
  WriteMany(1);
  ASSERT_TRUE(Reopen().ok());
  const std::string table = Tables().at(0);
  tree_.reset();
  ASSERT_TRUE(disk_.Delete(table).ok());
  absl::Status status = Reopen();
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_NE(status.message().find(table), absl::string_view::npos) << status;
}

TEST_F(TreeDbTest, MissingCurrentFileIsDataLoss) {
  WriteMany(1);
  tree_.reset();
  ASSERT_TRUE(disk_.Delete("tree/CURRENT").ok());
  const absl::Status status = Reopen();
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_NE(status.message().find("tree/CURRENT"), absl::string_view::npos) << status;
}

TEST_F(TreeDbTest, ReportsManifestWithFlippedByte) {
  WriteMany(1);
  ASSERT_TRUE(Reopen().ok());
  tree_.reset();
  std::string manifest;
  for (const std::string& name : Files()) {
    if (name.starts_with("MANIFEST-") && !name.ends_with(".synced")) manifest = "tree/" + name;
  }
  disk_.Flip(manifest, 20);
  const absl::Status status = Reopen();
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_NE(status.message().find(manifest), absl::string_view::npos) << status;
}

TEST_F(TreeDbTest, RecoversAfterFullDisk) {
  ASSERT_TRUE(Write(1, {{"a", "1"}}).ok());
  disk_.SetFull(true);
  std::vector<io::StoreWrite> window;
  window.push_back(WriteOf(2, {{"a", "2"}, {"b", std::string(400'000, 'x')}}));
  for (int i = 0; i < 3; ++i) {
    const absl::Status status = tree_->Write(window);
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
    EXPECT_EQ(tree_->mark().revision, R(1));
    EXPECT_EQ(tree_->TakeView().value()->mark().revision, R(1));
    EXPECT_EQ(*Load(), (Records{{"a", "1"}}));
  }
  disk_.SetFull(false);
  ASSERT_TRUE(tree_->Write(window).ok());
  Apply(window[0].delta, &expected_);
  EXPECT_EQ(tree_->mark().revision, R(2));
  EXPECT_EQ(*Load(), expected_);
  ASSERT_TRUE(Reopen().ok());
  EXPECT_EQ(*Load(), expected_);
  EXPECT_EQ(tree_->mark().revision, R(2));
}

TEST_F(TreeDbTest, RetryOnFullDiskDoesNotEndViews) {
  ASSERT_TRUE(Write(1, {{"a", "1"}}).ok());
  disk_.SetFull(true);
  disk_.SetFreeBytes(0);
  std::vector<io::StoreWrite> window;
  window.push_back(WriteOf(2, {{"b", "2"}}));
  for (int i = 0; i < 3; ++i) {
    const std::unique_ptr<TreeDb::View> view = tree_->TakeView().value();
    EXPECT_TRUE(absl::IsResourceExhausted(tree_->Write(window)));
    EXPECT_FALSE(view->stale());
  }
}

TEST_F(TreeDbTest, OpensReadOnlyOnFullDiskAndWritesLater) {
  ASSERT_TRUE(Write(1, {{"a", "1"}}).ok());
  tree_.reset();
  disk_.SetFull(true);
  const uint64_t operations = disk_.operations();
  tree_ = TreeDb::OpenReadOnly(&disk_, "tree", options_).value();
  EXPECT_EQ(*Load(), expected_);
  EXPECT_EQ(disk_.operations(), operations);
  EXPECT_TRUE(absl::IsResourceExhausted(Write(2, {{"b", "2"}})));
  disk_.SetFull(false);
  ASSERT_TRUE(Write(2, {{"b", "2"}}).ok());
  ASSERT_TRUE(Reopen().ok());
  EXPECT_EQ(*Load(), expected_);
}

TEST_F(TreeDbTest, RecoversAfterCompactionOnFullDisk) {
  options_.write_buffer_bytes = 64 << 10;
  ASSERT_TRUE(Reopen().ok());
  uint64_t revision = 0;
  int full = 0;
  for (int i = 0; i < 60; ++i) {
    disk_.SetFull(i % 3 == 1);
    std::vector<model::RecordWrite> writes;
    for (int j = 0; j < 30; ++j) {
      writes.push_back({absl::StrCat("key-", i % 7, "-", j), std::string(1000, 'x')});
    }
    std::vector<io::StoreWrite> window;
    window.push_back(WriteOf(++revision, std::move(writes)));
    Apply(window[0].delta, &expected_);
    absl::Status status = tree_->Write(window);
    while (absl::IsResourceExhausted(status)) {
      ++full;
      disk_.SetFull(false);
      status = tree_->Write(window);
    }
    ASSERT_TRUE(status.ok()) << status;
  }
  EXPECT_GT(full, 10);
  EXPECT_EQ(*Load(), expected_);
  ASSERT_TRUE(Reopen().ok());
  EXPECT_EQ(*Load(), expected_);
  EXPECT_EQ(tree_->mark().revision, R(60));
}

TEST_F(TreeDbTest, RecoversAfterSyncOnFullDisk) {
  ASSERT_TRUE(Write(1, {{"a", "1"}}).ok());
  disk_.FailNextSync(".log");
  std::vector<io::StoreWrite> window;
  window.push_back(WriteOf(2, {{"a", "2"}}));
  EXPECT_TRUE(absl::IsResourceExhausted(tree_->Write(window)));
  ASSERT_TRUE(tree_->Write(window).ok());
  tree_.reset();
  disk_.LosePower(1);
  ASSERT_TRUE(Reopen().ok());
  EXPECT_EQ(*Load(), (Records{{"a", "2"}}));
}

}  // namespace
}  // namespace pando::store
