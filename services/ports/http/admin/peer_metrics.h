// PeerMetrics: metrics with the label `peer`, and the reasons for which peers were refused.
//
// The number of labels is bounded, because peers are members of the ensemble, or the few other
// servers that connect to this one. Written by the core's thread, read by scrapes. Thread-safe.
#ifndef PANDO_ADMIN_PEER_METRICS_H_
#define PANDO_ADMIN_PEER_METRICS_H_

#include <prometheus/metric_family.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admin/histogram.h"
#include "base/mutex.h"
#include "base/time.h"
#include "model/health.h"
#include "model/ids.h"

namespace pando::admin {

// Traffic with one peer since the start.
struct PeerTraffic {
  model::ServerId peer;
  bool connected = false;
  uint64_t queued_bytes = 0;
  uint64_t sent_bytes = 0;
  uint64_t sent_messages = 0;
  uint64_t dropped_messages = 0;
  uint64_t received_bytes = 0;
  uint64_t received_messages = 0;
  uint64_t reconnects = 0;
};
struct PeerRefusals {
  std::string reason;
  uint64_t count = 0;
};
// Replication progress of a peer, as the core knows it.
struct PeerProgress {
  model::ServerId peer;
  std::optional<uint64_t> lag_entries;  // known to the leader only
  model::Health health = model::Health::kUnknown;
};

class PeerMetrics {
 public:
  struct Source {
    std::function<std::vector<PeerTraffic>()> traffic;
    std::function<std::vector<PeerRefusals>()> refusals;
  };

  // Sets the functions called at every scrape. Once a call with an empty Source returns, the
  // previous functions are not called any more.
  void SetSource(Source source) PANDO_EXCLUDES(source_mutex_);
  // Sets the other members, and forgets the observations of all other servers.
  void SetProgress(std::vector<PeerProgress> progress) PANDO_EXCLUDES(mutex_);
  // Ignored unless the peer was in SetProgress.
  void ObserveRoundTrip(model::ServerId peer, base::Duration taken) PANDO_EXCLUDES(mutex_);
  void CountSnapshotSent() PANDO_EXCLUDES(mutex_);
  // How often a member has become healthy under this leader without having needed a snapshot.
  uint64_t log_catch_ups() const PANDO_EXCLUDES(mutex_);

  void Collect(std::vector<prometheus::MetricFamily>* families) const
      PANDO_EXCLUDES(source_mutex_, mutex_);

 private:
  void CollectSource(std::vector<prometheus::MetricFamily>* families) const
      PANDO_EXCLUDES(source_mutex_);
  void CollectProgress(std::vector<prometheus::MetricFamily>* families) const
      PANDO_EXCLUDES(mutex_);

  // Held while source_ is called. The core never waits for it.
  mutable base::Mutex source_mutex_;
  Source source_ PANDO_GUARDED_BY(source_mutex_);
  mutable base::Mutex mutex_;
  std::vector<PeerProgress> progress_ PANDO_GUARDED_BY(mutex_);
  std::map<model::ServerId, std::unique_ptr<Histogram>> round_trips_ PANDO_GUARDED_BY(mutex_);
  uint64_t log_catch_ups_ PANDO_GUARDED_BY(mutex_) = 0;
  uint64_t snapshots_before_catch_up_ PANDO_GUARDED_BY(mutex_) = 0;
};

}  // namespace pando::admin

#endif  // PANDO_ADMIN_PEER_METRICS_H_
