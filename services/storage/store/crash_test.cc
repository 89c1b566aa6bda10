// Power cuts and kill -9 at random moments: while windows are stored, while a snapshot is taken,
// and while a start recovers. Everything that a start has read must survive the next crash.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "store/data_dir.h"
#include "store/snapshot_file.h"
#include "store/state.h"
#include "store/testing/crash_disk.h"
#include "store/testing/window.h"

namespace pando::store {
namespace {

constexpr uint64_t kSeeds = 400;
constexpr int kCutsPerSeed = 4;

// One data dir over several starts, each ended by a cut.
class CrashingDir {
 public:
  explicit CrashingDir(uint64_t seed) : rng_(seed) {
    // Small, so that a few windows cause new tables and compactions.
    options_.tree.write_buffer_bytes = 64 << 10;
    options_.changes.bytes_max = 128 << 10;  // likewise segments and trimming
    options_.changes.wall_clock = [] { return base::WallTime{1'000'000}; };
    history_[0] = {};
  }

  // Starts, stores windows, and is cut at a random operation of the disk.
  void RunUntilCut() {
    disk_.CutAfter(rng_.Between(1, 150));
    if (Open()) {
      while (StoreWindowOrSnapshot()) {
      }
    }
    state_ = State();
    EXPECT_TRUE(disk_.cut());
    ++cuts_;
    if (rng_.Chance(300)) {
      disk_.Restart();
      ++kills_;
      // Start once more on what the killed process wrote, then lose power, perhaps during that
      // start.
      if (rng_.Chance(500)) disk_.CutAfter(rng_.Between(1, 40));
      if (Open()) ++kept_;
      state_ = State();
    }
    disk_.LosePower(rng_.Next());
  }

  // Checks that the last cut left everything intact.
  void Finish() {
    EXPECT_TRUE(Open());
    state_ = State();
  }
  uint64_t cuts() const { return cuts_; }
  uint64_t kills() const { return kills_; }
  uint64_t kept() const { return kept_; }
  uint64_t snapshots() const { return snapshots_; }

 private:
  // Returns false if the power was cut; any other error fails the test.
  bool Succeeded(const absl::Status& status) {
    if (status.ok()) return true;
    EXPECT_TRUE(disk_.cut()) << status;
    return false;
  }

  bool Open() {
    absl::StatusOr<DataDir> dir =
        DataDir::Open(&disk_, model::ServerId(1), model::StorageId(rng_.Next() | 1));
    if (!Succeeded(dir.status())) return false;
    if (!dir->current()) {
      EXPECT_EQ(stored_, 0u) << "CURRENT is lost";
      if (!Succeeded(dir->DeleteOtherStates())) return false;
    }
    const Current current = dir->current().value_or(Current{1, std::nullopt});
    absl::StatusOr<State> state = dir->current()
                                      ? OpenState(&disk_, current.state_dir(), options_)
                                      : CreateState(&disk_, current.state_dir(), R(0), options_);
    if (!Succeeded(state.status())) return false;
    if (!dir->current() && !Succeeded(dir->SetCurrent(current))) return false;
    state_ = *std::move(state);
    return CheckTree() && CheckChanges() && CheckSnapshots();
  }

  bool CheckTree() {
    const io::StateMark mark = state_.tree->mark();
    EXPECT_GE(mark.revision.value(), stored_) << "a stored window is lost";
    EXPECT_TRUE(history_.contains(mark.revision.value())) << "revision " << mark.revision;
    Records records;
    const absl::Status loaded =
        state_.tree->Load([&](std::string_view key, std::string_view value) -> absl::Status {
          records.emplace(key, value);
          return absl::OkStatus();
        });
    if (!Succeeded(loaded)) return false;
    EXPECT_EQ(records, history_[mark.revision.value()]) << "revision " << mark.revision;
    EXPECT_EQ(mark.digest, DigestOf(records));
    // Revisions above this one are gone, and everything up to it must survive from here on.
    stored_ = mark.revision.value();
    revision_ = stored_;
    deferred_.clear();
    history_.erase(history_.upper_bound(stored_), history_.end());
    batches_.erase(batches_.upper_bound(stored_), batches_.end());
    return true;
  }

  bool CheckChanges() {
    const ChangeLog& changes = *state_.changes;
    EXPECT_EQ(changes.last().value(), stored_);
    const ChangeLog::Found reading = state_.changes->Read(changes.oldest(), SIZE_MAX);
    if (disk_.cut()) return false;
    EXPECT_EQ(reading.kept->oldest(), changes.oldest()) << "damage in what was synced";
    auto want = batches_.lower_bound(reading.kept->oldest().value());
    for (const auto& batch : reading.batches) {
      if (want == batches_.end() || want->first != batch->revision.value()) {
        ADD_FAILURE() << "change " << batch->revision << " is unexpected";
        return false;
      }
      EXPECT_EQ(batch->changes[0].data, want->second->changes[0].data);
      ++want;
    }
    EXPECT_EQ(want, batches_.end()) << "the change log ends too early";
    EXPECT_LE(changes.bytes(), options_.changes.bytes_max + (64 << 10));
    // Only trimming may remove changes: the log never starts anew.
    EXPECT_LE(changes.oldest().value(), oldest_max_ + 1) << "changes are lost";
    return true;
  }

  bool CheckSnapshots() {
    const absl::StatusOr<model::Revision> newest = NewestSnapshot(&disk_);
    if (!Succeeded(newest.status())) return false;
    EXPECT_GE(newest->value(), snapshot_) << "a snapshot is lost";
    snapshot_ = newest->value();
    if (!*newest) return true;
    const absl::StatusOr<SnapshotHeader> header = ReadSnapshot(&disk_, SnapshotPath(*newest), {});
    if (!Succeeded(header.status())) return false;
    EXPECT_EQ(header->mark.revision, *newest);
    return true;
  }

  bool StoreWindowOrSnapshot() {
    if (rng_.Chance(60) && !TakeSnapshot()) return false;
    const bool defers = rng_.Chance(deferred_.empty() ? 100 : 800);
    std::vector<io::StoreWrite> window = std::exchange(deferred_, {});
    Records records = history_[revision_];
    for (uint64_t i = rng_.Between(1, 6); i > 0; --i) {
      revision_ += rng_.Between(1, 2);
      std::vector<model::RecordWrite> writes;
      for (uint64_t j = rng_.Between(0, 3); j > 0; --j) {
        std::optional<std::string> value;
        if (rng_.Chance(800)) value = absl::StrCat(rng_.Next(), std::string(rng_.Below(4000), 'v'));
        writes.push_back({absl::StrCat("k", rng_.Below(30)), std::move(value)});
      }
      window.push_back(WriteOf(revision_, std::move(writes)));
      io::StoreWrite& write = window.back();
      Apply(write.delta, &records);
      write.digest = DigestOf(records);
      history_[revision_] = records;
      if (rng_.Chance(200)) {
        write.changes = nullptr;
        continue;
      }
      // With random data, so that it cannot be mistaken for a batch from an earlier start.
      auto batch = std::make_shared<model::ChangeBatch>(*write.changes);
      batch->changes[0].data = absl::StrCat(rng_.Next(), std::string(rng_.Below(2000), 'c'));
      batches_[revision_] = batch;
      write.changes = batch;
    }
    const absl::Status status = defers ? StoreChanges(state_, window) : StoreWindow(state_, window);
    // The change log may have been trimmed before the cut hit the tree.
    oldest_max_ = std::max(oldest_max_, state_.changes->oldest().value());
    if (!Succeeded(status)) return false;
    if (defers) {
      for (io::StoreWrite& write : window) write.changes = nullptr;
      deferred_ = std::move(window);
    } else {
      stored_ = revision_;
    }
    return true;
  }

  bool TakeSnapshot() {
    if (stored_ == 0) return true;
    absl::StatusOr<std::unique_ptr<SnapshotWriter>> writer = SnapshotWriter::Create(
        &disk_, SnapshotPath(R(stored_)), {model::ClusterId(7), state_.tree->mark()});
    if (!Succeeded(writer.status())) return false;
    for (const auto& [key, value] : history_[stored_]) {
      if (!Succeeded((*writer)->Add(key, value))) return false;
    }
    if (!Succeeded((*writer)->Finish()) || !Succeeded(DeleteOldSnapshots(&disk_))) return false;
    snapshot_ = stored_;
    ++snapshots_;
    return true;
  }

  base::Rng rng_;
  CrashDisk disk_;
  StateOptions options_;
  State state_;
  std::vector<io::StoreWrite> deferred_;
  std::map<uint64_t, Records> history_;
  std::map<uint64_t, std::shared_ptr<const model::ChangeBatch>> batches_;
  uint64_t revision_ = 0;  // of the last write
  uint64_t stored_ = 0;    // must survive
  uint64_t snapshot_ = 0;  // must survive
  uint64_t oldest_max_ = 1;
  uint64_t cuts_ = 0;
  uint64_t kills_ = 0;
  uint64_t kept_ = 0;
  uint64_t snapshots_ = 0;
};

TEST(Crash, EveryCutLeavesConsistentRevision) {
  uint64_t cuts = 0, kills = 0, kept = 0, snapshots = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    CrashingDir dir(seed);
    for (int cut = 0; cut < kCutsPerSeed; ++cut) dir.RunUntilCut();
    dir.Finish();
    cuts += dir.cuts();
    kills += dir.kills();
    kept += dir.kept();
    snapshots += dir.snapshots();
    if (::testing::Test::HasFailure()) break;
  }
  RecordProperty("cuts", static_cast<int>(cuts));
  EXPECT_GE(cuts, 1000u);
  EXPECT_GE(kills, 200u);
  EXPECT_GE(kept, 100u);
  EXPECT_GE(snapshots, 100u);
}

}  // namespace
}  // namespace pando::store
