// Metrics: this server's metrics, for Prometheus and for its health checks.
//
// Counters are written without a lock by any thread, including the core's, and read by scrapes.
// Thread-safe. docs/metrics.md describes every metric, and a test compares the two.
#ifndef PANDO_ADMIN_METRICS_H_
#define PANDO_ADMIN_METRICS_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "admin/exposition.h"
#include "admin/histogram.h"
#include "admin/peer_metrics.h"
#include "admin/status.h"
#include "base/mutex.h"
#include "base/time.h"

namespace pando::admin {

// Totals since the start, besides those of the status.
enum class Counter : uint8_t {
  kTurns,
  kAppliedEntries,
  kWalBytes,
  kWalSegmentsDeleted,
  kStoreBytes,
  kChangesSegmentsDeleted,
  kSnapshots,
  kWatchEvents,
  kLoggedEvents,
  kSnapshotSentBytes,
  kSnapshotReceivedBytes,
  kSnapshotSendFailures,
  kSnapshotReceiveFailures,
  kScrubBytes,
  kScrubPasses,
  kDamagedFiles,
  kLostWriteRefusals,
  kCounterCount
};

// Current values, besides those of the status.
enum class Gauge : uint8_t { kDamageTimestamp, kSetAside, kGaugeCount };

// Durations.
enum class Timing : uint8_t {
  kWalSync,
  kCommit,
  kApply,
  kStoreWrite,
  kSnapshot,
  kWatchDelivery,
  kSnapshotSend,
  kSnapshotReceive,
  kTimingCount
};

class Metrics {
 public:
  // `methods` are the valid arguments of Request. Others are counted as "other".
  Metrics(std::string version, std::vector<std::string> methods);
  ~Metrics();

  uint64_t Get(Counter counter) const {
    return counters_[static_cast<size_t>(counter)].load(std::memory_order_relaxed);
  }
  void Add(Counter counter, uint64_t amount = 1) {
    counters_[static_cast<size_t>(counter)].fetch_add(amount, std::memory_order_relaxed);
  }
  // For totals that are counted elsewhere.
  void SetTotal(Counter counter, uint64_t total) {
    counters_[static_cast<size_t>(counter)].store(total, std::memory_order_relaxed);
  }
  void Set(Gauge gauge, int64_t value) {
    gauges_[static_cast<size_t>(gauge)].store(value, std::memory_order_relaxed);
  }
  void Observe(Timing timing, base::Duration duration) {
    timings_[static_cast<size_t>(timing)].Observe(duration);
  }
  Durations Summarize(Timing timing) const {
    return timings_[static_cast<size_t>(timing)].Summarize();
  }
  // Counts a call. `reason` is that of model::ReasonName, or "CANCELLED".
  void Request(std::string_view method, std::string_view reason, base::Duration duration);

  // Called at every turn of the core loop, and before it waits.
  void RecordTurn(base::Instant now) {
    status_.RecordTurn(now);
    Add(Counter::kTurns);
  }

  StatusBoard& status() { return status_; }
  const StatusBoard& status() const { return status_; }
  PeerMetrics& peers() { return peers_; }
  const PeerMetrics& peers() const { return peers_; }

  // Sets the function that adds the metrics of other modules to every scrape. Once a call with null
  // returns, the previous one is not called any more.
  using Source = std::function<void(Exposition* out)>;
  void SetSource(Source source) PANDO_EXCLUDES(source_mutex_);

  // Returns all metrics, including those of the process, in Prometheus' text format.
  std::string Scrape(base::Instant now) const PANDO_EXCLUDES(source_mutex_);

 private:
  struct Method;

  void CollectRequests(Exposition* out) const;

  const std::string version_;
  std::array<std::atomic<uint64_t>, static_cast<size_t>(Counter::kCounterCount)> counters_{};
  std::array<std::atomic<int64_t>, static_cast<size_t>(Gauge::kGaugeCount)> gauges_{};
  std::array<Histogram, static_cast<size_t>(Timing::kTimingCount)> timings_;
  StatusBoard status_;
  PeerMetrics peers_;
  mutable base::Mutex source_mutex_;  // held while source_ is called
  Source source_ PANDO_GUARDED_BY(source_mutex_);
  const std::vector<std::unique_ptr<Method>> methods_;  // sorted by name; never changes
};

}  // namespace pando::admin

#endif  // PANDO_ADMIN_METRICS_H_
