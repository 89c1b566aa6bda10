// Snapshot transfers between servers over real sockets.
#include <gtest/gtest.h>

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "peer/testing/server.h"

namespace pando::peer {
namespace {

using model::ServerId;

constexpr io::StateMark kMark{model::Revision(70), model::Term(7), 0xfedcba9876543210};

// Stands in for the store. Its receiver is called on the installation's thread.
class Received {
 public:
  io::ReceiveSnapshot Receive() {
    return
        [this](const io::StateMark& mark) -> absl::StatusOr<std::unique_ptr<io::SnapshotReceiver>> {
          const std::lock_guard lock(mutex_);
          mark_ = mark;
          records_.clear();
          finished_ = false;
          return std::make_unique<Receiver>(this);
        };
  }
  io::StateMark mark() { return Locked(mark_); }
  bool finished() { return Locked(finished_); }
  std::vector<model::RecordWrite> records() { return Locked(records_); }
  // Makes every Take wait until Resume.
  void Pause() {
    const std::lock_guard lock(mutex_);
    paused_ = true;
  }
  void Resume() {
    const std::lock_guard lock(mutex_);
    paused_ = false;
    resumed_.notify_all();
  }
  // Makes the next Take fail.
  void FailWith(absl::Status status) {
    const std::lock_guard lock(mutex_);
    failure_ = std::move(status);
  }

 private:
  class Receiver : public io::SnapshotReceiver {
   public:
    explicit Receiver(Received* received) : received_(received) {}
    absl::Status Take(const std::vector<model::RecordWrite>& records) override {
      std::unique_lock lock(received_->mutex_);
      received_->resumed_.wait(lock, [this] { return !received_->paused_; });
      if (!received_->failure_.ok()) return received_->failure_;
      received_->records_.insert(received_->records_.end(), records.begin(), records.end());
      return absl::OkStatus();
    }
    absl::Status Finish() override {
      const std::lock_guard lock(received_->mutex_);
      received_->finished_ = true;
      return absl::OkStatus();
    }

   private:
    Received* const received_;
  };

  template <class T>
  T Locked(const T& value) {
    const std::lock_guard lock(mutex_);
    return value;
  }

  std::mutex mutex_;
  std::condition_variable resumed_;
  bool paused_ = false;
  io::StateMark mark_;
  std::vector<model::RecordWrite> records_;
  bool finished_ = false;
  absl::Status failure_;
};

class Snapshot : public testing::Test {
 protected:
  Snapshot() : to_(2, 0, std::chrono::hours(1), received_.Receive()) {
    from_.Call({to_.address()});
    from_.Next<io::PeerReady>();
  }

  // Retries until the sink has room, as the scan thread does.
  io::TakeResult Offer(io::ScanSink* sink, const std::vector<model::RecordWrite>& records) {
    for (;;) {
      const io::TakeResult taken = sink->Take(kMark.revision, records);
      if (taken != io::TakeResult::kFull) return taken;
    }
  }
  static std::vector<model::RecordWrite> Chunk(int number) {
    return {{"key" + std::to_string(100 + number) + "a", std::string(100'000, 'x')},
            {"key" + std::to_string(100 + number) + "b", std::string()}};
  }

  Received received_;
  Server from_{1};
  Server to_;
};

TEST_F(Snapshot, ArrivesCompleteAndInOrder) {
  const auto sink = from_.peers().SendSnapshot(ServerId(2));
  sink->Begin(kMark);
  std::vector<model::RecordWrite> sent;
  // The sink must fill up while the receiver takes nothing.
  constexpr int kChunksMax = 800;
  received_.Pause();
  int accepted = 0;
  for (; accepted < kChunksMax; ++accepted) {
    const auto chunk = Chunk(accepted);
    if (sink->Take(kMark.revision, chunk) == io::TakeResult::kFull) break;
    sent.insert(sent.end(), chunk.begin(), chunk.end());
  }
  received_.Resume();
  EXPECT_LT(accepted, kChunksMax);
  for (int i = 0; i < 50; ++i) {
    const auto chunk = Chunk(accepted + i);
    sent.insert(sent.end(), chunk.begin(), chunk.end());
    ASSERT_EQ(Offer(sink.get(), chunk), io::TakeResult::kAccepted);
  }
  sink->Finish(kMark.revision, absl::OkStatus());
  const auto ended = from_.Next<io::SnapshotSent>();
  EXPECT_TRUE(ended.good);
  EXPECT_EQ(ended.to, ServerId(2));
  EXPECT_TRUE(received_.finished());
  EXPECT_EQ(received_.mark(), kMark);
  EXPECT_EQ(received_.records(), sent);
}

TEST_F(Snapshot, TransfersLargestValues) {
  const auto sink = from_.peers().SendSnapshot(ServerId(2));
  sink->Begin(kMark);
  for (const size_t bytes : {size_t{600'000}, model::kValueBytesHardMax, size_t{1'500'000},
                             model::kValueBytesHardMax, model::kValueBytesHardMax}) {
    ASSERT_EQ(Offer(sink.get(), {{"key", std::string(bytes, 'x')}}), io::TakeResult::kAccepted);
  }
  sink->Finish(kMark.revision, absl::OkStatus());
  EXPECT_TRUE(from_.Next<io::SnapshotSent>().good);
}

TEST_F(Snapshot, AbortedScanIsNotInstalled) {
  const auto sink = from_.peers().SendSnapshot(ServerId(2));
  sink->Begin(kMark);
  ASSERT_EQ(Offer(sink.get(), Chunk(1)), io::TakeResult::kAccepted);
  sink->Finish(kMark.revision, absl::UnavailableError("the store has to be reopened"));
  EXPECT_FALSE(from_.Next<io::SnapshotSent>().good);
  EXPECT_FALSE(received_.finished());
}

TEST_F(Snapshot, ReportsFailureIfScanCannotStart) {
  const auto sink = from_.peers().SendSnapshot(ServerId(2));
  sink->Finish(model::Revision(), absl::ResourceExhaustedError("too many scans wait"));
  EXPECT_FALSE(from_.Next<io::SnapshotSent>().good);
}

TEST_F(Snapshot, ReceiverFailureStopsTheScan) {
  received_.FailWith(absl::DataLossError("no record of this program"));
  const auto sink = from_.peers().SendSnapshot(ServerId(2));
  sink->Begin(kMark);
  io::TakeResult taken = io::TakeResult::kAccepted;
  for (int i = 0; i < 10'000 && taken == io::TakeResult::kAccepted; ++i)
    taken = Offer(sink.get(), Chunk(i));
  EXPECT_EQ(taken, io::TakeResult::kCancelled);
  sink->Finish(kMark.revision, absl::CancelledError(""));
  EXPECT_FALSE(from_.Next<io::SnapshotSent>().good);
}

TEST_F(Snapshot, RejectsSnapshotFromRefusedPeer) {
  Server stranger(3);
  stranger.Call({to_.address()});
  stranger.Next<io::PeerReady>();
  to_.Await<io::PeerOpened>();
  to_.peers().Refuse(to_.Next<io::PeerOpened>().channel, io::Refusal::kNotAMember, "who?");
  stranger.Await<io::PeerRefused>();
  const auto sink = stranger.peers().SendSnapshot(ServerId(2));
  sink->Begin(kMark);
  sink->Finish(kMark.revision, absl::OkStatus());
  EXPECT_FALSE(stranger.Next<io::SnapshotSent>().good);
  EXPECT_FALSE(received_.finished());
}

// Heartbeats that waited behind a snapshot would arrive after the follower's election timeout.
TEST_F(Snapshot, SlowTransferDoesNotDelayMessages) {
  to_.Call({from_.address()});
  to_.Next<io::PeerOpened>();
  const auto to_from = from_.Next<io::PeerOpened>();
  to_.Next<io::PeerReady>();
  received_.Pause();
  const auto sink = from_.peers().SendSnapshot(ServerId(2));
  sink->Begin(kMark);
  // The connection's buffers are full once it has taken nothing for half a second.
  const std::vector<model::RecordWrite> chunk = Chunk(0);
  base::Instant last_taken = SteadyNow();
  while (SteadyNow() < last_taken + std::chrono::milliseconds(500)) {
    if (sink->Take(kMark.revision, chunk) == io::TakeResult::kAccepted) last_taken = SteadyNow();
  }
  for (uint64_t i = 0; i < 100; ++i) {
    from_.Send(to_, {Numbered(i)});
    EXPECT_EQ(std::get<raft::ReadRequest>(
                  std::get<raft::Message>(to_.Next<io::PeerMessages>().messages.at(0)))
                  .id,
              i);
    to_.Send(from_, {Numbered(i)});
    EXPECT_EQ(from_.NextNumbers(to_from.channel, 1), std::vector<uint64_t>{i});
  }
  EXPECT_FALSE(received_.finished());
  received_.Resume();
  sink->Finish(kMark.revision, absl::OkStatus());
  EXPECT_TRUE(from_.Next<io::SnapshotSent>().good);
}

TEST_F(Snapshot, ShutdownDoesNotWaitForTransfer) {
  const auto sink = from_.peers().SendSnapshot(ServerId(2));
  sink->Begin(kMark);
  from_.peers().Shutdown();
  EXPECT_NE(Offer(sink.get(), Chunk(1)), io::TakeResult::kAccepted);
  sink->Finish(kMark.revision, absl::CancelledError(""));
}

}  // namespace
}  // namespace pando::peer
