// PeerMetrics: what the core knows of each peer, with the label `peer`.
//
// The number of labels is bounded, because peers are members of the ensemble. Written by the core's
// thread, read by scrapes. Thread-safe.
#ifndef PANDO_ADMIN_PEER_METRICS_H_
#define PANDO_ADMIN_PEER_METRICS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "admin/exposition.h"
#include "admin/histogram.h"
#include "base/mutex.h"
#include "base/time.h"
#include "model/health.h"
#include "model/ids.h"

namespace pando::admin {

// Replication progress of a peer, as the core knows it.
struct PeerProgress {
  model::ServerId peer;
  std::optional<uint64_t> lag_entries;  // known to the leader only
  model::Health health = model::Health::kUnknown;
};

class PeerMetrics {
 public:
  // Sets the other members, and forgets the observations of all other servers.
  void SetProgress(std::vector<PeerProgress> progress) PANDO_EXCLUDES(mutex_);
  // Ignored unless the peer was in SetProgress.
  void ObserveRoundTrip(model::ServerId peer, base::Duration taken) PANDO_EXCLUDES(mutex_);
  void CountSnapshotSent() PANDO_EXCLUDES(mutex_);
  // How often a member has become healthy under this leader without having needed a snapshot.
  uint64_t log_catch_ups() const PANDO_EXCLUDES(mutex_);

  void Collect(Exposition* out) const PANDO_EXCLUDES(mutex_);

 private:
  mutable base::Mutex mutex_;
  std::vector<PeerProgress> progress_ PANDO_GUARDED_BY(mutex_);
  std::map<model::ServerId, std::unique_ptr<Histogram>> round_trips_ PANDO_GUARDED_BY(mutex_);
  uint64_t log_catch_ups_ PANDO_GUARDED_BY(mutex_) = 0;
  uint64_t snapshots_before_catch_up_ PANDO_GUARDED_BY(mutex_) = 0;
};

}  // namespace pando::admin

#endif  // PANDO_ADMIN_PEER_METRICS_H_
