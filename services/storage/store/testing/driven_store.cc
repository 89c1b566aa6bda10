#include "store/testing/driven_store.h"

#include <gtest/gtest.h>

#include <deque>
#include <string>

#include "base/mutex.h"
#include "base/rng.h"
#include "sim/schedule.h"
#include "sim/sim_store.h"
#include "store/data_dir.h"
#include "store/state.h"
#include "store/store_thread.h"
#include "store/testing/crash_disk.h"

namespace pando::store {
namespace {

constexpr size_t kChangesBytesMax = size_t{1} << 20;

class DrivenThread final : public Driven {
 public:
  DrivenThread() { Start(); }
  ~DrivenThread() override { store_.reset(); }

  io::Store* store() override { return store_.get(); }
  std::optional<io::Event> Next() override {
    const base::MutexLock lock(&mutex_);
    for (int i = 0; events_.empty() && i < 3000; ++i) {
      posted_.WaitFor(&mutex_, std::chrono::milliseconds(10));
    }
    if (events_.empty()) return std::nullopt;
    io::Event event = std::move(events_.front());
    events_.pop_front();
    return event;
  }
  bool WaitFor(const std::function<bool()>& done) override {
    for (int i = 0; i < 30'000 && !done(); ++i) {
      const base::MutexLock lock(&mutex_);
      posted_.WaitFor(&mutex_, std::chrono::milliseconds(1));
    }
    return done();
  }
  absl::StatusOr<std::unique_ptr<io::SnapshotReceiver>> Receive(
      const io::StateMark& mark) override {
    return store_->Receive(mark);
  }
  void SetFull(bool full) override { disk_.SetFull(full); }
  void Crash(uint64_t seed) override {
    // Prevents the destructor from storing anything.
    disk_.SetFull(true);
    store_.reset();
    disk_.SetFull(false);
    disk_.LosePower(seed);
    Start();
  }
  Records records() override { return at_start_; }
  io::StateMark mark() override { return mark_at_start_; }
  std::optional<std::pair<model::Revision, model::Term>> wal_reset() override {
    return wal_reset_at_start_;
  }

 private:
  void Start() {
    {
      const base::MutexLock lock(&mutex_);
      events_.clear();
    }
    absl::StatusOr<DataDir> dir =
        DataDir::Open(&disk_, model::ServerId(1), model::StorageId(0xabc));
    ASSERT_TRUE(dir.ok()) << dir.status();
    StateOptions options;
    options.changes.wall_clock = [] { return base::WallTime{1'000'000}; };
    options.changes.bytes_max = kChangesBytesMax;
    dir_ = *std::move(dir);
    const Current current = dir_->current().value_or(Current{1, std::nullopt});
    wal_reset_at_start_.reset();
    if (const auto& reset = current.wal_reset) wal_reset_at_start_ = {reset->revision, reset->term};
    absl::StatusOr<State> state = dir_->current()
                                      ? OpenState(&disk_, current.state_dir(), options)
                                      : CreateState(&disk_, current.state_dir(), R(0), options);
    ASSERT_TRUE(state.ok()) << state.status();
    // Like a start after the WAL has begun anew.
    ASSERT_TRUE(dir_->SetCurrent({.state = current.state}).ok());
    ASSERT_TRUE(dir_->DeleteOtherStates().ok());
    at_start_.clear();
    ASSERT_TRUE(state->tree
                    ->Load([this](std::string_view key, std::string_view value) -> absl::Status {
                      at_start_.emplace(key, value);
                      return absl::OkStatus();
                    })
                    .ok());
    mark_at_start_ = state->tree->mark();
    StoreOptions store_options;
    store_options.interval = std::chrono::milliseconds(1);
    store_options.full_retry = std::chrono::milliseconds(1);
    store_options.states = options;
    store_options.builder = [] { return std::make_shared<RecordsBuilder>(); };
    store_ = std::make_unique<StoreThread>(&disk_, &*dir_, *std::move(state), model::Revision(),
                                           store_options, [this](io::Event event) {
                                             const base::MutexLock lock(&mutex_);
                                             events_.push_back(std::move(event));
                                             posted_.NotifyAll();
                                           });
  }

  CrashDisk disk_;
  std::optional<DataDir> dir_;
  base::Mutex mutex_;
  base::CondVar posted_;
  std::deque<io::Event> events_ PANDO_GUARDED_BY(mutex_);
  Records at_start_;
  io::StateMark mark_at_start_;
  std::optional<std::pair<model::Revision, model::Term>> wal_reset_at_start_;
  std::unique_ptr<StoreThread> store_;
};

class DrivenSim final : public Driven {
 public:
  DrivenSim() { Start({}); }

  io::Store* store() override { return store_.get(); }
  std::optional<io::Event> Next() override {
    WaitFor([this] { return !events_.empty(); });
    if (events_.empty()) return std::nullopt;
    io::Event event = std::move(events_.front());
    events_.pop_front();
    return event;
  }
  bool WaitFor(const std::function<bool()>& done) override {
    const base::Instant end = schedule_.now() + std::chrono::seconds(30);
    while (!done() && schedule_.Step(end)) {
    }
    return done();
  }
  absl::StatusOr<std::unique_ptr<io::SnapshotReceiver>> Receive(
      const io::StateMark& mark) override {
    return store_->Receive(mark);
  }
  void SetFull(bool full) override { store_->SetFull(full); }
  void Crash(uint64_t) override { Start(store_->Crash()); }
  Records records() override { return at_start_.records; }
  io::StateMark mark() override { return at_start_.mark(); }
  std::optional<std::pair<model::Revision, model::Term>> wal_reset() override {
    return at_start_.wal_reset;
  }

 private:
  void Start(sim::StoredState state) {
    events_.clear();
    at_start_ = state;
    state.wal_reset.reset();
    sim::SimStoreOptions options;
    options.builder = [] { return std::make_shared<RecordsBuilder>(); };
    options.changes_bytes_max = kChangesBytesMax;
    store_ = std::make_unique<sim::SimStore>(
        &schedule_, base::Rng(++starts_), options, std::move(state),
        [this](io::Event event) { events_.push_back(std::move(event)); });
  }

  sim::Schedule schedule_;
  uint64_t starts_ = 0;
  std::deque<io::Event> events_;
  sim::StoredState at_start_;
  std::unique_ptr<sim::SimStore> store_;
};

}  // namespace

std::unique_ptr<Driven> Drive(Kind kind) {
  if (kind == Kind::kSim) return std::make_unique<DrivenSim>();
  return std::make_unique<DrivenThread>();
}

}  // namespace pando::store
