#include "peer/send_window.h"

#include <algorithm>
#include <utility>

namespace pando::peer {

size_t SendWindow::Size(base::Instant now) {
  return std::max(SizeWithoutFloor(now), floor_.bytes(now));
}

size_t SendWindow::SizeWithoutFloor(base::Instant now) {
  while (!acks_.empty() && acks_.front().at + horizon_ < now) {
    recent_bytes_ -= acks_.front().bytes;
    acks_.pop_front();
  }
  return std::max(kBytesMin, recent_bytes_ + kBytesMin / 2);
}

size_t SendWindow::Room(base::Instant now) {
  const size_t size = Size(now);
  return size - std::min<size_t>(size, sent_ - acknowledged_);
}

size_t SendWindow::BytesUntilPing(base::Instant now) {
  const size_t interval = std::clamp(Size(now) / 4, kBytesMin / 2, model::kMiB);
  return interval - std::min<size_t>(interval, sent_ - pinged_);
}

uint64_t SendWindow::OnPing(base::Instant now, size_t overtaken_bytes) {
  pinged_ = sent_ - std::min<uint64_t>(overtaken_bytes, sent_ - pinged_);
  const size_t size = SizeWithoutFloor(now);
  pings_.push_back({.id = ++last_ping_id_,
                    .at = now,
                    .position = pinged_,
                    .collapsed = size <= 2 * kBytesMin,
                    .raised = floor_.bytes(now) > size});
  return last_ping_id_;
}

void SendWindow::OnPingAck(base::Instant now, uint64_t id) {
  if (pings_.empty() || pings_.front().id != id) return;
  const Ping ping = pings_.front();
  pings_.pop_front();
  RecordRoundTrip(now, now - ping.at);
  size_t bytes = ping.position - std::exchange(acknowledged_, ping.position);
  const bool late = round_trip_ > horizon_;
  if (!late) floor_.OnAnswerInTime(SizeWithoutFloor(now));
  if (late && (ping.collapsed || ping.raised))
    floor_.OnLateAnswer(now, round_trip_, bytes, ping.raised);
  // Late bytes count only in part. A link that delivers a whole window at once, after a long pause,
  // would otherwise look fast.
  if (late) {
    bytes = static_cast<size_t>(static_cast<double>(bytes) * static_cast<double>(horizon_.count()) /
                                static_cast<double>(round_trip_.count()));
  }
  if (bytes > 0) acks_.push_back({.at = now, .bytes = bytes});
  recent_bytes_ += bytes;
}

void SendWindow::RecordRoundTrip(base::Instant now, base::Duration round_trip) {
  if (now >= period_began_ + kRecentPeriod) {
    period_began_ = now;
    last_period_min_ = std::exchange(this_period_min_, kUnknown);
  }
  round_trip_ = round_trip;
  round_trip_min_ = std::min(round_trip_min_, round_trip);
  this_period_min_ = std::min(this_period_min_, round_trip);
  const base::Duration recent = std::min(last_period_min_, this_period_min_);
  horizon_ = std::min(round_trip_min_ + recent + kQueueDelay, round_trip_min_ + queue_delay_max_);
}

}  // namespace pando::peer
