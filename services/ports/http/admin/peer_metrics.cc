#include "admin/peer_metrics.h"

#include <algorithm>
#include <string>
#include <utility>

namespace pando::admin {

void PeerMetrics::SetProgress(std::vector<PeerProgress> progress) {
  base::MutexLock lock(&mutex_);
  auto before = std::exchange(round_trips_, {});
  for (const PeerProgress& one : progress) {
    std::unique_ptr<Histogram>& round_trips = before[one.peer];
    if (round_trips == nullptr) round_trips = std::make_unique<Histogram>();
    round_trips_[one.peer] = std::move(round_trips);
  }
  const auto follows = [](const PeerProgress& one) {
    return one.lag_entries && one.health == model::Health::kHealthy;
  };
  for (const PeerProgress& one : progress) {
    const auto old = std::ranges::find(progress_, one.peer, &PeerProgress::peer);
    if (!follows(one) || (old != progress_.end() && follows(*old))) continue;
    if (snapshots_before_catch_up_ > 0) {
      --snapshots_before_catch_up_;
    } else {
      ++log_catch_ups_;
    }
  }
  progress_ = std::move(progress);
}

void PeerMetrics::CountSnapshotSent() {
  base::MutexLock lock(&mutex_);
  ++snapshots_before_catch_up_;
}

uint64_t PeerMetrics::log_catch_ups() const {
  base::MutexLock lock(&mutex_);
  return log_catch_ups_;
}

void PeerMetrics::ObserveRoundTrip(model::ServerId peer, base::Duration taken) {
  base::MutexLock lock(&mutex_);
  const auto found = round_trips_.find(peer);
  if (found != round_trips_.end()) found->second->Observe(taken);
}

void PeerMetrics::Collect(Exposition* out) const {
  Family& round_trips =
      out->Begin(Exposition::Type::Histogram, "pando_peer_round_trip_seconds",
                 "Network round-trip time to the peer, without its processing time");
  Family& lag = out->Gauge("pando_raft_follower_lag_entries",
                           "Entries of this leader's log that the follower does not have on disk");
  Family& health = out->Gauge("pando_peer_health",
                              "1 for the leader's verdict on the peer, 0 for the other verdicts");
  base::MutexLock lock(&mutex_);
  for (const PeerProgress& one : progress_) {
    const Family::Labels labels = {{"peer", std::to_string(one.peer.value())}};
    round_trips.Add(round_trips_.at(one.peer)->Collect(), labels);
    if (one.lag_entries) lag.Add(*one.lag_entries, labels);
    health.AddHealth(one.health, labels);
  }
}

}  // namespace pando::admin
