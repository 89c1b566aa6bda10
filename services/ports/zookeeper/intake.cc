#include "zookeeper/intake.h"

#include <iterator>
#include <utility>
#include <variant>

#include "acl/permission.h"
#include "base/check.h"

namespace pando::zookeeper {

std::vector<Turn> Intake::Take(bool* drained) {
  base::MutexLock lock(&mutex_);
  *drained = std::exchange(refused_, false);
  woken_ = false;
  bytes_ = 0;
  return std::exchange(ended_, {});
}

void Intake::SetIdle(bool idle) {
  base::MutexLock lock(&mutex_);
  idle_ = idle;
}

void Intake::Send(std::vector<Batch> batches) {
  bool wake = false;
  {
    base::MutexLock lock(&mutex_);
    for (Batch& batch : batches) {
      if (open_.completions.empty()) open_.completions.swap(batch.completions);
      open_.completions.insert(open_.completions.end(),
                               std::make_move_iterator(batch.completions.begin()),
                               std::make_move_iterator(batch.completions.end()));
    }
    if (open_.batches.empty() && open_.completions.empty() && !open_.lags_after &&
        !open_.stream_ended) {
      return;
    }
    const bool waits = idle_ && open_.completions.empty() && !open_.lags_after &&
                       !open_.stream_ended && bytes_ < kIdleBytesMax;
    wake = !waits && !std::exchange(woken_, true);
    ended_.push_back(std::exchange(open_, {}));
  }
  if (wake) wake_();
}

// The core calls this only with events and progress marks, because the watch has no initial state.
bool Intake::TryWrite(model::WatchOutput&& output) {
  auto* events = std::get_if<model::WatchEvents>(&output);
  model::StreamBatch batch =
      events != nullptr
          ? std::move(events->batch)
          : model::StreamBatch{.revision = std::get<model::WatchProgress>(output).revision};
  base::MutexLock lock(&mutex_);
  // A waiting batch occupies memory for all of its data, including data that the port does not use.
  const size_t bytes = batch.bytes() + (batch.batch == nullptr ? 0 : batch.batch->bytes());
  if (bytes_ > kBytesMax) {
    refused_ = true;
    open_.lags_after = open_.batches.size();
    return false;
  }
  bytes_ += bytes;
  open_.batches.push_back(std::move(batch));
  return true;
}

// The start of the watch is the stream's first progress mark. The end of the watch needs no action,
// because End follows it at once.
bool Intake::Write(model::WatchOutput output) {
  const auto* started = std::get_if<model::WatchStarted>(&output);
  if (started == nullptr || !started->progress) return true;
  base::MutexLock lock(&mutex_);
  open_.batches.push_back({.revision = started->progress});
  return true;
}

void Intake::End(model::Error error) {
  base::MutexLock lock(&mutex_);
  open_.stream_ended = std::move(error);
}

// Completions arrive by Send, with the turn that they belong to.
void Intake::Deliver(std::vector<io::Completion>) { CHECK(false); }

io::MultiplexedOpen StreamOfAllChanges(model::StreamId stream, std::shared_ptr<Intake> intake) {
  io::MultiplexedOpen open;
  open.stream = stream;
  open.outbox = std::move(intake);
  open.identities = {acl::kSuper};
  open.purpose = model::StreamPurpose::kInternal;
  open.only_watch = {.watch = model::WatchId(1),
                     .targets = {{.path = "/", .kind = model::WatchTarget::Kind::kSubtree}}};
  return open;
}

}  // namespace pando::zookeeper
