#include "admin/metrics.h"

#include <prometheus/text_serializer.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "admin/namespace_metrics.h"
#include "admin/process.h"
#include "admin/status_metrics.h"
#include "admin/thread_times.h"
#include "base/check.h"
#include "model/reply.h"

namespace pando::admin {
namespace {

struct Described {
  const char* name;
  const char* help;
};

// In the order of the enumerations.
constexpr Described kCounters[] = {
    {"pando_core_turns_total", "Iterations of the core loop"},
    {"pando_machine_applied_entries_total", "Log entries applied since the server started"},
    {"pando_wal_written_bytes_total", "Bytes written to the write-ahead log"},
    {"pando_wal_deleted_segments_total", "Old segments deleted from the write-ahead log"},
    {"pando_store_written_bytes_total", "Bytes of state written to LevelDB"},
    {"pando_changes_deleted_segments_total", "Old segments deleted from the change log"},
    {"pando_store_snapshots_total", "Completed snapshots of the whole state"},
    {"pando_watch_events_total", "Watch events written to streams"},
    {"pando_core_events_total",
     "Logged events of the ensemble, such as elections and expired sessions"},
    {"pando_peer_snapshot_sent_bytes_total", "Bytes of snapshots sent to members"},
    {"pando_peer_snapshot_received_bytes_total", "Bytes of snapshots received from members"},
    {"pando_peer_snapshot_send_failures_total",
     "Snapshots whose transfer to a member failed or was refused"},
    {"pando_peer_snapshot_receive_failures_total",
     "Snapshots whose transfer to this server failed or was refused"},
    {"pando_scrub_bytes_total", "Bytes that the background scrub has read from the data directory"},
    {"pando_scrub_passes_total", "Completed passes of the background scrub"},
    {"pando_storage_damage_total", "Files found damaged by the start, by a read or by the scrub"},
    {"pando_move_refused_clients_total",
     "Handshakes of clients that have seen writes of ZooKeeper which the move lacks"},
};
constexpr Described kGauges[] = {
    {"pando_storage_damage_timestamp_seconds",
     "Unix time at which this process last found a damaged file; 0 if it has found none"},
    {"pando_storage_set_aside", "1 while damaged files are kept until a repair ends, otherwise 0"},
};
constexpr Described kTimings[] = {
    {"pando_wal_sync_seconds", "Duration of a sync of the write-ahead log"},
    {"pando_raft_commit_seconds", "Time from the arrival of a write to its commit"},
    {"pando_machine_apply_seconds", "Time to apply one batch of committed entries"},
    {"pando_store_write_seconds", "Time to write and sync one batch of state to LevelDB"},
    {"pando_store_snapshot_seconds", "Time to write a snapshot of the whole state"},
    {"pando_watch_delivery_seconds", "Time from applying a change to sending its watch event"},
    {"pando_peer_snapshot_send_seconds", "Time to send a snapshot until the member has it on disk"},
    {"pando_peer_snapshot_receive_seconds", "Time to receive a snapshot until it is on disk"},
};
static_assert(std::size(kCounters) == static_cast<size_t>(Counter::kCounterCount));
static_assert(std::size(kGauges) == static_cast<size_t>(Gauge::kGaugeCount));
static_assert(std::size(kTimings) == static_cast<size_t>(Timing::kTimingCount));

// The possible outcomes of a request, as reported to clients. Unknown ones are counted as the last.
const std::vector<std::string>& Reasons() {
  static const std::vector<std::string> reasons = [] {
    std::vector<std::string> names;
    for (uint8_t i = 0; i <= static_cast<uint8_t>(model::Reason::kResponseLost); ++i) {
      names.push_back(model::ReasonName(static_cast<model::Reason>(i)));
    }
    names.push_back("CANCELLED");
    names.push_back("OTHER");
    return names;
  }();
  return reasons;
}
constexpr size_t kReasonsMax = 32;

constexpr char kOtherMethod[] = "other";

}  // namespace

struct Metrics::Method {
  explicit Method(std::string n) : name(std::move(n)) {}

  const std::string name;
  Histogram seconds;
  std::array<std::atomic<uint64_t>, kReasonsMax> by_reason{};
};

namespace {

// Sorted, so that Request finds a method without a lock and without copying its name.
template <class Method>
std::vector<std::unique_ptr<Method>> MakeMethods(std::vector<std::string> names) {
  names.push_back(kOtherMethod);
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  std::vector<std::unique_ptr<Method>> methods;
  for (std::string& name : names) methods.push_back(std::make_unique<Method>(std::move(name)));
  return methods;
}

template <class Methods>
auto& FindMethod(const Methods& methods, std::string_view name) {
  const auto found =
      std::lower_bound(methods.begin(), methods.end(), name,
                       [](const auto& method, std::string_view n) { return method->name < n; });
  if (found != methods.end() && (*found)->name == name) return **found;
  return FindMethod(methods, kOtherMethod);
}

}  // namespace

Metrics::Metrics(std::string version, std::vector<std::string> methods)
    : version_(std::move(version)), methods_(MakeMethods<Method>(std::move(methods))) {}

Metrics::~Metrics() = default;

void Metrics::Request(std::string_view method_name, std::string_view reason,
                      base::Duration duration) {
  Method& method = FindMethod(methods_, method_name);
  const std::vector<std::string>& reasons = Reasons();
  CHECK(reasons.size() <= kReasonsMax);
  const auto known = std::find(reasons.begin(), reasons.end() - 1, reason);
  method.seconds.Observe(duration);
  method.by_reason[static_cast<size_t>(known - reasons.begin())].fetch_add(
      1, std::memory_order_relaxed);
}

// Methods that were never called are left out: the buckets of 40 methods would be most of a scrape.
void Metrics::CollectRequests(Exposition* out) const {
  Family& seconds = out->Begin(Exposition::Type::Histogram, "pando_api_request_seconds",
                               "Time from the arrival of a request to its response, by method");
  Family& total =
      out->Counter("pando_api_requests_total", "Answered requests, by method and outcome");
  for (const std::unique_ptr<Method>& method : methods_) {
    prometheus::ClientMetric histogram = method->seconds.Collect();
    if (histogram.histogram.sample_count == 0) continue;
    seconds.Add(std::move(histogram), {{"method", method->name}});
    for (size_t reason = 0; reason < Reasons().size(); ++reason) {
      const uint64_t count = method->by_reason[reason].load(std::memory_order_relaxed);
      if (count > 0) total.Add(count, {{"method", method->name}, {"reason", Reasons()[reason]}});
    }
  }
}

void Metrics::SetSource(Source source) {
  base::MutexLock lock(&source_mutex_);
  source_ = std::move(source);
}

std::string Metrics::Scrape(base::Instant now) const {
  Exposition out;
  const Status status = status_.Read(now);
  CollectStatus(status, &out);
  std::span<const model::NamespaceGauges> namespaces;
  if (status.server.namespaces != nullptr) namespaces = *status.server.namespaces;
  CollectNamespaces(namespaces, &out);
  out.Gauge("pando_build_info", "Always 1; the labels give the version and the compiler of pandod")
      .Add(1, {{"version", version_}, {"compiler", __VERSION__}});
  peers_.Collect(&out);
  for (size_t i = 0; i < std::size(kCounters); ++i) {
    out.Counter(kCounters[i].name, kCounters[i].help).Add(Get(static_cast<Counter>(i)));
  }
  for (size_t i = 0; i < std::size(kGauges); ++i) {
    out.Gauge(kGauges[i].name, kGauges[i].help).Add(gauges_[i].load(std::memory_order_relaxed));
  }
  for (size_t i = 0; i < std::size(kTimings); ++i) {
    out.Begin(Exposition::Type::Histogram, kTimings[i].name, kTimings[i].help)
        .Add(timings_[i].Collect());
  }
  CollectRequests(&out);
  {
    base::MutexLock lock(&source_mutex_);
    if (source_) source_(&out);
  }
  CollectProcess(&out);
  CollectThreadTimes(&out);
  return prometheus::TextSerializer().Serialize(std::move(out).Take());
}

}  // namespace pando::admin
