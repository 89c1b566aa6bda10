#include "api/fan_out.h"

#include <chrono>
#include <utility>

namespace pando::api {
namespace {

constexpr base::Duration kFanOutSlice = std::chrono::microseconds(50);

base::Instant LoopTime() { return {EventLoop::Clock::now().time_since_epoch()}; }

}  // namespace

void FanOut::Schedule(std::weak_ptr<Writer> writer) {
  {
    const base::MutexLock lock(&mutex_);
    next_round_.push_back(std::move(writer));
    if (std::exchange(active_, true)) return;
  }
  loop_->Schedule(shared_from_this());
}

void FanOut::Pump() {
  if (round_.empty() && !StartRound()) return;
  const base::Instant start = LoopTime();
  base::Instant now = start;
  for (; !round_.empty() && now - start < kFanOutSlice; now = LoopTime()) {
    if (const std::shared_ptr<Writer> writer = round_.front().lock()) writer->Pump();
    round_.pop_front();
  }
  pace_.Spend(start, now);
  loop_->Schedule(shared_from_this());
}

bool FanOut::StartRound() {
  const base::Duration pause = pace_.PauseAt(LoopTime());
  const base::MutexLock lock(&mutex_);
  active_ = !next_round_.empty();
  if (!active_) return false;
  if (pause > base::Duration(0)) {
    pause_.Set(pause, [this] { Pump(); });
    return false;
  }
  round_.swap(next_round_);
  return true;
}

}  // namespace pando::api
