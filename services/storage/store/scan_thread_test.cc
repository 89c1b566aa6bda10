// Time limits of scans and of reads of changes, and snapshots on a disk without room. What a scan
// reads is tested by store_contract_test.cc.
#include "store/scan_thread.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "model/limits.h"
#include "store/snapshot_file.h"
#include "store/testing/crash_disk.h"
#include "store/testing/window.h"

namespace pando::store {
namespace {

using Files = std::vector<std::string>;

class ScanThreadTest : public ::testing::Test {
 protected:
  // Calls `take` for each chunk that is offered to it.
  class Sink final : public io::ScanSink {
   public:
    Sink(ScanThreadTest* test, std::function<io::TakeResult()> take)
        : test_(test), take_(std::move(take)) {}
    io::TakeResult Take(model::Revision, const std::vector<model::RecordWrite>&) override {
      return take_();
    }
    void Finish(model::Revision, absl::Status status) override {
      test_->Change([&] { test_->finished_ = std::move(status); });
    }

   private:
    ScanThreadTest* const test_;
    const std::function<io::TakeResult()> take_;
  };

  // A state of four chunks.
  void SetUp() override {
    state_options_.changes.wall_clock = [] { return base::WallTime{1'000'000}; };
    state_ = *CreateState(&disk_, "state-1", R(0), state_options_);
    std::vector<io::StoreWrite> window;
    window.push_back(WriteOf(1, {}));
    for (const char* key : {"a", "b", "c", "d"}) {
      window.back().delta.Add(key, std::string(200'000, 'x'));
    }
    ASSERT_TRUE(StoreWindow(state_, window).ok());
  }
  void Start() {
    options_.clock = [this] {
      const base::MutexLock lock(&mutex_);
      return now_ = now_ + std::chrono::milliseconds(1);  // a snapshot is written at a limited rate
    };
    scans_ = std::make_unique<ScanThread>(
        &disk_, state_, R(0), options_,
        [this](io::Event event) {
          Change([&] {
            snapshots_ += std::holds_alternative<io::SnapshotTaken>(event) ? 1 : 0;
            if (auto* read = std::get_if<io::ChangesRead>(&event)) changes_read_ = std::move(*read);
          });
        },
        catch_up_);
  }
  void StartWithSnapshots() {
    options_.at_once = true;
    options_.retry = base::Duration(0);
    // Asked for at the start of each attempt.
    options_.cluster = [this] {
      const Files files = disk_.List(kSnapshotDir).value_or(Files{"no folder"});
      Change([&] { attempts_.push_back(files); });
      return model::ClusterId(3);
    };
    Start();
  }
  absl::Status Scan(std::function<io::TakeResult()> take) {
    scans_->Start({.ranges = {}, .sink = std::make_shared<Sink>(this, std::move(take))}, R(1));
    Await([this] { return finished_.has_value(); });
    return finished_.value_or(absl::UnknownError("the scan does not end"));
  }
  // Returns once the thread has tried in vain to read the changes, which it does before a scan.
  void AskForUnreadableChanges() {
    Start();
    disk_.FailReads(1'000'000);
    scans_->ReadChanges(R(1), /*bytes_max=*/1'000);
    Scan([] { return io::TakeResult::kAccepted; }).IgnoreError();
    Change([this] { EXPECT_FALSE(changes_read_.has_value()); });
  }
  size_t AwaitChanges() {
    Await([this] { return changes_read_.has_value(); });
    return changes_read_ ? changes_read_->batches.size() : 0;
  }

  template <class Step>
  void Change(const Step& change) {
    const base::MutexLock lock(&mutex_);
    change();
    changed_.NotifyAll();
  }
  void AdvanceClock(base::Duration time) {
    Change([&] { now_ = now_ + time; });
  }
  template <class Done>
  void Await(const Done& done) {
    const base::MutexLock lock(&mutex_);
    for (int i = 0; !done() && i < 3000; ++i) {
      changed_.WaitFor(&mutex_, std::chrono::milliseconds(10));
    }
    EXPECT_TRUE(done());
  }

  CrashDisk disk_;
  StateOptions state_options_;
  SnapshotOptions options_;
  std::function<model::Revision()> catch_up_;
  State state_;
  base::Mutex mutex_;
  base::CondVar changed_;
  base::Instant now_{std::chrono::hours(100)};
  std::optional<absl::Status> finished_;
  std::vector<Files> attempts_;  // the files in snapshots/ when each began
  int snapshots_ = 0;
  std::optional<io::ChangesRead> changes_read_;
  std::unique_ptr<ScanThread> scans_;  // last: uses all members above
};

TEST_F(ScanThreadTest, WatchWaitsUntilTheChangeLogCanBeRead) {
  AskForUnreadableChanges();
  disk_.FailReads(0);
  EXPECT_EQ(AwaitChanges(), 1u);
}

TEST_F(ScanThreadTest, WatchWaitsOnlyTenSecondsForTheChangeLog) {
  AskForUnreadableChanges();
  AdvanceClock(std::chrono::seconds(10));
  EXPECT_EQ(AwaitChanges(), 0u);
}

TEST_F(ScanThreadTest, ScanWithProgressHasNoTimeLimit) {
  Start();
  const absl::Status status = Scan([this] {
    AdvanceClock(std::chrono::minutes(9));
    return io::TakeResult::kAccepted;
  });
  EXPECT_TRUE(status.ok()) << status;
}

TEST_F(ScanThreadTest, ScanWithoutProgressTimesOut) {
  Start();
  const absl::Status status = Scan([this] {
    AdvanceClock(std::chrono::minutes(1));
    return io::TakeResult::kFull;
  });
  EXPECT_TRUE(absl::IsDeadlineExceeded(status)) << status;
}

class StalledScans : public ScanThreadTest {
 protected:
  // Takes nothing if it is paused. Guarded by the test's mutex.
  struct Reader final : io::ScanSink {
    Reader(StalledScans* t, bool p) : test(t), paused(p) {}
    io::TakeResult Take(model::Revision, const std::vector<model::RecordWrite>&) override {
      bool takes = !paused;
      test->Change([&] {
        ++offers;
        takes |= std::exchange(takes_one, false);
      });
      return takes ? io::TakeResult::kAccepted : io::TakeResult::kFull;
    }
    void Finish(model::Revision, absl::Status status) override {
      test->Change([&] { end = std::move(status); });
    }

    StalledScans* const test;
    const bool paused;
    bool takes_one = false;  // although it is paused
    int offers = 0;
    std::optional<absl::Status> end;
  };

  // The clock moves only when the test says so.
  void SetUp() override {
    ScanThreadTest::SetUp();
    options_.clock = [this] {
      const base::MutexLock lock(&mutex_);
      return now_;
    };
    scans_ = std::make_unique<ScanThread>(&disk_, state_, R(1), options_, [](io::Event) {});
  }
  std::shared_ptr<Reader> Read(bool paused, std::vector<io::Scan::Range> ranges = {{"a", "z"}}) {
    auto reader = std::make_shared<Reader>(this, paused);
    EXPECT_TRUE(scans_->Start({.ranges = std::move(ranges), .sink = reader}, R(1)));
    return reader;
  }
  // Returns once those that have a slot have refused a chunk.
  void Pause(size_t count) {
    for (size_t i = 0; i < count; ++i) paused_.push_back(Read(true));
    AwaitRounds();
  }
  void AwaitRounds() {
    const Reader& last = *paused_[model::kScansMax - 1];
    int seen = 0;
    Change([&] { seen = last.offers; });
    Await([&] { return last.offers > seen + 2; });
  }
  // Lets each paused reader take one chunk after `time`.
  void Trickle(base::Duration time) {
    AdvanceClock(time);
    Change([this] {
      for (const auto& reader : paused_) reader->takes_one = true;
    });
    AwaitRounds();
  }
  size_t CountEnded() {
    const base::MutexLock lock(&mutex_);
    size_t ended = 0;
    for (const auto& reader : paused_) ended += reader->end ? 1u : 0u;
    return ended;
  }

  std::vector<std::shared_ptr<Reader>> paused_;
};

TEST_F(StalledScans, KeepTheirSlotsWhileNobodyWaits) {
  Pause(model::kScansMax);
  AdvanceClock(std::chrono::minutes(9));
  AwaitRounds();
  EXPECT_EQ(CountEnded(), 0u);
}

TEST_F(StalledScans, OneYieldsForEachScanThatWaits) {
  Pause(model::kScansMax);
  const auto waiting = Read(false);
  AdvanceClock(kScanYieldAfter - std::chrono::milliseconds(1));
  AwaitRounds();
  EXPECT_EQ(CountEnded(), 0u);
  AdvanceClock(std::chrono::milliseconds(1));
  Await([&] { return waiting->end.has_value(); });
  EXPECT_EQ(waiting->end, absl::OkStatus());
  ASSERT_EQ(CountEnded(), 1u);
  for (const auto& reader : paused_) {
    if (reader->end) {
      EXPECT_TRUE(absl::IsResourceExhausted(*reader->end)) << *reader->end;
    }
  }
}

TEST_F(StalledScans, OneThatReadsAtATrickleYields) {
  Pause(model::kScansMax);
  const auto waiting = Read(false);
  Trickle(std::chrono::seconds(3));
  EXPECT_EQ(CountEnded(), 0u);
  AdvanceClock(std::chrono::seconds(3));
  Await([&] { return waiting->end.has_value(); });
  EXPECT_EQ(CountEnded(), 1u);
}

TEST_F(StalledScans, WaitsOfOneThatKeepsUpDoNotAddUp) {
  Pause(model::kScansMax);
  const auto waiting = Read(false);
  Trickle(std::chrono::milliseconds(150));  // for at least 200 kB
  AdvanceClock(kScanYieldAfter - std::chrono::milliseconds(1));
  AwaitRounds();
  EXPECT_EQ(CountEnded(), 0u);
}

TEST_F(StalledScans, NewScanDoesNotWaitForAQueueOfThem) {
  Pause(100);
  const auto waiting = Read(false);
  AdvanceClock(kScanYieldAfter);
  Await([&] { return waiting->end.has_value(); });
  EXPECT_EQ(waiting->end, absl::OkStatus());
}

TEST_F(StalledScans, DoNotDelayABackup) {
  Pause(model::kScansMax + model::kScansQueuedMax);
  const auto backup = Read(false, {});
  Await([&] { return backup->end.has_value(); });
  EXPECT_EQ(backup->end, absl::OkStatus());
  EXPECT_EQ(CountEnded(), 0u);
}

TEST_F(ScanThreadTest, SnapshotOfALongWalHurriesOnlyIfTheDiskGetsFull) {
  int rounds = 0;
  options_.wal_bytes = options_.wal_bytes_at_start = 10'000'000;
  options_.routine_bytes_per_second = 1;
  options_.cluster = [] { return model::ClusterId(3); };
  options_.wal_bytes_written = [&] {
    Change([&] { ++rounds; });
    return uint64_t{0};
  };
  Start();
  Await([&] { return rounds > 200 || snapshots_ > 0; });
  Change([&] { EXPECT_EQ(snapshots_, 0); });
  disk_.SetFreeBytes(5'000'000);
  Await([this] { return snapshots_ == 1; });
  scans_.reset();
}

TEST_F(ScanThreadTest, RoutineSnapshotKeepsPaceWithTheWal) {
  int rounds = 0;
  uint64_t wal_bytes = 0;
  options_.interval = base::Duration(0);
  options_.routine_bytes_per_second = 1;
  options_.cluster = [] { return model::ClusterId(3); };
  options_.wal_bytes_written = [&] {
    const base::MutexLock lock(&mutex_);
    ++rounds;
    return wal_bytes;
  };
  Start();
  Await([&] { return rounds > 40 || snapshots_ > 0; });
  Change([&] {
    EXPECT_EQ(snapshots_, 0);
    wal_bytes = 400'000;  // half of the state
  });
  Await([this] { return snapshots_ == 1; });
  scans_.reset();
}

TEST_F(ScanThreadTest, RoutineSnapshotGivesWayToABackup) {
  options_.interval = base::Duration(0);
  options_.routine_bytes_per_second = 4'000;
  constexpr std::chrono::seconds kTimeOfSnapshot(200);
  options_.cluster = [] { return model::ClusterId(3); };
  Start();
  int offers = 0;
  const auto take = [&] {
    if (++offers == 2) AdvanceClock(kTimeOfSnapshot);
    return offers < 20 ? io::TakeResult::kFull : io::TakeResult::kAccepted;
  };
  EXPECT_EQ(Scan(take), absl::OkStatus());
  Change([this] { EXPECT_EQ(snapshots_, 0); });
  AdvanceClock(kTimeOfSnapshot);
  Await([this] { return snapshots_ == 1; });
}

TEST_F(ScanThreadTest, FailedSnapshotLeavesNoFile) {
  disk_.SetFreeBytes(300'000);
  StartWithSnapshots();
  Await([this] { return attempts_.size() >= 3; });
  for (size_t i = 1; i < 3; ++i) EXPECT_EQ(attempts_[i], Files());
  disk_.SetFreeBytes(uint64_t{1} << 30);
  Await([this] { return snapshots_ == 1; });
  EXPECT_EQ(disk_.List(kSnapshotDir)->size(), 1u);
}

TEST_F(ScanThreadTest, DoesNotStartSnapshotThatWouldNotFit) {
  state_ = State();
  state_ = *OpenState(&disk_, "state-1", state_options_);  // moves the records into a table
  disk_.SetFreeBytes(700'000);
  StartWithSnapshots();
  Await([this] { return attempts_.size() >= 2; });
  EXPECT_EQ(attempts_[1], Files{"no folder"});
}

TEST_F(ScanThreadTest, SnapshotWaitsForDeferredWrites) {
  catch_up_ = [] { return R(2); };
  StartWithSnapshots();
  EXPECT_EQ(Scan([] { return io::TakeResult::kAccepted; }), absl::OkStatus());
  ASSERT_TRUE(StoreWindow(state_, {WriteOf(2, {})}).ok());
  scans_->Stored(R(2));
  Await([this] { return snapshots_ == 1; });
  EXPECT_EQ(scans_->newest_snapshot(), R(2));
}

TEST_F(ScanThreadTest, OverwrittenValuesInTheTablesDoNotPreventASnapshot) {
  const auto move_records_into_a_table = [this] {
    state_ = State();
    state_ = *OpenState(&disk_, "state-1", state_options_);
  };
  move_records_into_a_table();
  std::vector<io::StoreWrite> window;
  window.push_back(WriteOf(2, {}));
  for (const char* key : {"a", "b", "c", "d"}) window.back().delta.Add(key, "small");
  ASSERT_TRUE(StoreWindow(state_, window).ok());
  move_records_into_a_table();
  disk_.SetFreeBytes(700'000);
  options_.state_bytes = [] { return 1'000; };
  StartWithSnapshots();
  Await([this] { return snapshots_ == 1; });
}

}  // namespace
}  // namespace pando::store
