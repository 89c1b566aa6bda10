// StoreContract: the fixture for tests of io/store.h, which run on both implementations.
#ifndef PANDO_STORE_TESTING_STORE_CONTRACT_H_
#define PANDO_STORE_TESTING_STORE_CONTRACT_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/mutex.h"
#include "model/limits.h"
#include "store/testing/driven_store.h"
#include "store/testing/window.h"

namespace pando::store {

// Records what it is given, or refuses it, depending on its mode.
class Sink final : public io::ScanSink {
 public:
  enum class Mode { kOpen, kFull, kCancel };

  void Begin(const io::StateMark& mark) override {
    const base::MutexLock lock(&mutex_);
    EXPECT_FALSE(mark_.has_value());
    EXPECT_FALSE(offered_);
    EXPECT_FALSE(finished_);
    mark_ = mark;
  }
  io::TakeResult Take(model::Revision revision,
                      const std::vector<model::RecordWrite>& records) override {
    const base::MutexLock lock(&mutex_);
    EXPECT_FALSE(finished_);
    EXPECT_TRUE(mark_.has_value());
    EXPECT_FALSE(records.empty());
    size_t bytes = 0;
    for (const model::RecordWrite& record : records) bytes += record.bytes();
    EXPECT_TRUE(records.size() == 1 || bytes <= model::kScanChunkBytesMax);
    offered_ = true;
    if (mode_ == Mode::kFull) return io::TakeResult::kFull;
    if (mode_ == Mode::kCancel) return io::TakeResult::kCancelled;
    for (const model::RecordWrite& record : records) {
      EXPECT_TRUE(records_.emplace(record.key, *record.value).second);
      keys_.push_back(record.key);
    }
    ++chunks_;
    EXPECT_EQ(revision, mark_->revision);
    revision_ = revision;
    return io::TakeResult::kAccepted;
  }
  void Finish(model::Revision revision, absl::Status status) override {
    const base::MutexLock lock(&mutex_);
    EXPECT_FALSE(finished_);
    finished_ = true;
    revision_ = revision;
    status_ = std::move(status);
  }

  void SetMode(Mode mode) {
    const base::MutexLock lock(&mutex_);
    mode_ = mode;
  }
  bool finished() const {
    const base::MutexLock lock(&mutex_);
    return finished_;
  }
  bool offered() const {
    const base::MutexLock lock(&mutex_);
    return offered_;
  }
  absl::Status status() const {
    const base::MutexLock lock(&mutex_);
    return status_;
  }
  Records records() const {
    const base::MutexLock lock(&mutex_);
    return records_;
  }
  std::vector<std::string> keys() const {
    const base::MutexLock lock(&mutex_);
    return keys_;
  }
  model::Revision revision() const {
    const base::MutexLock lock(&mutex_);
    return revision_;
  }
  std::optional<io::StateMark> mark() const {
    const base::MutexLock lock(&mutex_);
    return mark_;
  }
  size_t chunks() const {
    const base::MutexLock lock(&mutex_);
    return chunks_;
  }

 private:
  mutable base::Mutex mutex_;
  Mode mode_ PANDO_GUARDED_BY(mutex_) = Mode::kOpen;
  bool offered_ PANDO_GUARDED_BY(mutex_) = false;
  bool finished_ PANDO_GUARDED_BY(mutex_) = false;
  size_t chunks_ PANDO_GUARDED_BY(mutex_) = 0;
  std::optional<io::StateMark> mark_ PANDO_GUARDED_BY(mutex_);
  model::Revision revision_ PANDO_GUARDED_BY(mutex_);
  absl::Status status_ PANDO_GUARDED_BY(mutex_);
  Records records_ PANDO_GUARDED_BY(mutex_);
  std::vector<std::string> keys_ PANDO_GUARDED_BY(mutex_);
};

class StoreContract : public ::testing::TestWithParam<Kind> {
 protected:
  io::Store* store() { return driven_->store(); }

  void Write(uint64_t revision, std::vector<model::RecordWrite> writes, size_t data_bytes = 10) {
    io::StoreWrite write = WriteOf(revision, std::move(writes), data_bytes);
    Apply(write.delta, &expected_);
    write.digest = DigestOf(expected_);
    if (keep_history_) history_[revision] = expected_;
    store()->Write(std::move(write));
  }
  // Waits until the store has `revision` in its tree. Any other event fails the test.
  io::Stored AwaitStored(uint64_t revision) {
    while (true) {
      const std::optional<io::Event> event = driven_->Next();
      if (!event || !std::holds_alternative<io::Stored>(*event)) {
        ADD_FAILURE() << "no Stored for " << revision;
        return {};
      }
      const auto& stored = std::get<io::Stored>(*event);
      if (stored.tree) continue;
      EXPECT_GT(stored.revision, stored_);
      stored_ = stored.revision;
      if (stored.revision >= R(revision)) return stored;
    }
  }
  io::ChangesRead ReadChanges(uint64_t from, size_t bytes_max = SIZE_MAX) {
    store()->ReadChanges(R(from), bytes_max);
    const std::optional<io::Event> event = driven_->Next();
    if (!event || !std::holds_alternative<io::ChangesRead>(*event)) {
      ADD_FAILURE() << "no ChangesRead";
      return {};
    }
    return std::get<io::ChangesRead>(*event);
  }
  static std::vector<uint64_t> Revisions(const io::ChangesRead& read) {
    std::vector<uint64_t> revisions;
    for (const auto& batch : read.batches) revisions.push_back(batch->revision.value());
    return revisions;
  }
  std::shared_ptr<Sink> Scan(std::vector<io::Scan::Range> ranges = {},
                             Sink::Mode mode = Sink::Mode::kOpen) {
    auto sink = std::make_shared<Sink>();
    sink->SetMode(mode);
    store()->StartScan({std::move(ranges), sink});
    return sink;
  }
  std::shared_ptr<Sink> ScanForMember() {
    auto sink = std::make_shared<Sink>();
    store()->StartScan({.ranges = {}, .sink = sink, .for_member = true});
    return sink;
  }
  // Sends a complete snapshot of `records`.
  absl::Status Send(uint64_t revision, const Records& records, uint64_t digest) {
    absl::StatusOr<std::unique_ptr<io::SnapshotReceiver>> receiver =
        driven_->Receive({R(revision), model::Term(7), digest});
    if (!receiver.ok()) return receiver.status();
    for (const auto& [key, value] : records) {
      PANDO_RETURN_IF_ERROR((*receiver)->Take({{key, value}}));
    }
    return (*receiver)->Finish();
  }
  io::SnapshotReceived Receive(uint64_t revision, const Records& records) {
    EXPECT_EQ(Send(revision, records, DigestOf(records)), absl::OkStatus());
    return Await<io::SnapshotReceived>();
  }
  // Waits for an event of this type. Only Stored may come before it.
  template <class Event>
  Event Await() {
    while (const std::optional<io::Event> event = driven_->Next()) {
      if (std::holds_alternative<Event>(*event)) return std::get<Event>(*event);
      if (!std::holds_alternative<io::Stored>(*event)) break;
    }
    ADD_FAILURE() << "the event did not arrive";
    return {};
  }
  bool Finished(const std::shared_ptr<Sink>& sink) {
    return driven_->WaitFor([&] { return sink->finished(); });
  }

  const std::unique_ptr<Driven> driven_ = Drive(GetParam());
  Records expected_;
  bool keep_history_ = false;
  std::map<uint64_t, Records> history_;
  model::Revision stored_;
};

inline const auto kBothStores = ::testing::Values(Kind::kThread, Kind::kSim);
inline std::string NameOfKind(const ::testing::TestParamInfo<Kind>& info) {
  return info.param == Kind::kThread ? "LevelDb" : "Sim";
}

}  // namespace pando::store

#endif  // PANDO_STORE_TESTING_STORE_CONTRACT_H_
