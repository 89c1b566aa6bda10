#include "replica/ensemble_time.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

namespace pando::replica {
namespace {

int64_t MonotonicMs(base::Instant now) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(now.since_start).count();
}

}  // namespace

void EnsembleTime::Start(base::Instant now, base::WallTime wall) {
  if (std::exchange(started_, true)) return;
  origin_ms_ = std::max(origin_ms_, wall.ms - offset_ms_ - MonotonicMs(now));
  guessed_ = true;
}

void EnsembleTime::Observe(base::WallTime stamp, int64_t offset_ms, base::Instant now,
                           bool caught_up) {
  // If the offset has risen since the first guess, that guess was too late by the difference.
  if (guessed_ && offset_ms > offset_ms_) origin_ms_ -= offset_ms - offset_ms_;
  offset_ms_ = offset_ms;
  // Every stamp proves that the ensemble's time is at least that late. Only a recent stamp also
  // proves that it is not much later, so only such a stamp may move the time back.
  const bool recent = caught_up && stamp > stamp_;
  const int64_t origin_ms = stamp.ms - MonotonicMs(now);
  if (origin_ms > origin_ms_ || (recent && origin_ms_ - origin_ms > kLagMsMax)) {
    origin_ms_ = origin_ms;
  }
  if (recent) guessed_ = false;
  stamp_ = stamp;
}

base::WallTime EnsembleTime::At(base::Instant now, base::WallTime wall) {
  Start(now, wall);
  const int64_t origin_ms = wall.ms - proposed_offset_ms_.value_or(offset_ms_) - MonotonicMs(now);
  if (std::abs(origin_ms - origin_ms_) < kStepMsMin) origin_ms_ = origin_ms;
  return {origin_ms_ + MonotonicMs(now)};
}

std::optional<int64_t> EnsembleTime::NeededOffset(base::Instant now, base::WallTime wall) {
  const int64_t offset_ms = wall.ms - At(now, wall).ms;
  if (offset_ms == proposed_offset_ms_.value_or(offset_ms_)) return std::nullopt;
  return offset_ms;
}

void EnsembleTime::OnProposed(int64_t offset_ms) {
  proposed_offset_ms_ = offset_ms;
  guessed_ = false;
}

}  // namespace pando::replica
