#include "server/metric_sources.h"

#include <cstdint>
#include <vector>

namespace pando::server {

admin::PeerMetrics::Source PeerSourceOf(peer::GrpcPeers* peers) {
  admin::PeerMetrics::Source source;
  source.traffic = [peers] {
    std::vector<admin::PeerTraffic> traffic;
    for (const peer::PeerStatus& status : peers->Statuses()) {
      const peer::Counters& counters = *status.counters;
      const uint64_t opened = counters.opened;
      traffic.push_back({.peer = status.id,
                         .connected = status.connected,
                         .queued_bytes = status.queued_bytes,
                         .sent_bytes = counters.sent_bytes,
                         .sent_messages = counters.sent_messages,
                         .dropped_messages = counters.dropped_messages,
                         .received_bytes = counters.received_bytes,
                         .received_messages = counters.received_messages,
                         .reconnects = opened == 0 ? 0 : opened - 1});
    }
    return traffic;
  };
  source.refusals = [peers] {
    using Reason = peer::Refusals::Reason;
    std::vector<admin::PeerRefusals> refusals;
    for (auto i = uint8_t{1}; i < static_cast<uint8_t>(Reason::kEnd); ++i) {
      const auto reason = static_cast<Reason>(i);
      refusals.push_back({peer::Refusals::Name(reason), peers->refusals().count(reason)});
    }
    return refusals;
  };
  return source;
}

admin::PortStats PortStatsOf(const net::Refusals& refusals,
                             const std::shared_ptr<const tls::Material>& material) {
  using Reason = net::Refusals::Reason;
  admin::PortStats port{.port = refusals.port()};
  for (uint8_t i = 0; i < static_cast<uint8_t>(Reason::kEnd); ++i) {
    const auto reason = static_cast<Reason>(i);
    port.refused.push_back({net::Refusals::Name(reason), refusals.count(reason)});
  }
  if (material != nullptr) port.certificate_until = material->first_to_end.not_after;
  return port;
}

zookeeper::Totals TotalsOf(const admin::Metrics& metrics, const admin::LeaderHistory& history,
                           base::Instant now) {
  const auto latency = [](const admin::Durations& all) {
    return zookeeper::Latency{.count = all.count, .min = all.min, .max = all.max, .sum = all.sum};
  };
  return {.commits = metrics.Get(admin::Counter::kAppliedEntries),
          .proposals = history.proposals,
          .log_catch_ups = metrics.peers().log_catch_ups(),
          .snapshot_catch_ups = metrics.Summarize(admin::Timing::kSnapshotSend).count,
          .leading = now - history.leading_since.value_or(now),
          .syncs = latency(metrics.Summarize(admin::Timing::kWalSync)),
          .snapshots = latency(metrics.Summarize(admin::Timing::kSnapshot)),
          .elections = latency(history.elections)};
}

admin::ZooKeeperValues ValuesOf(const zookeeper::Measurements& measurements) {
  admin::ZooKeeperValues values;
  for (const zookeeper::Measure& measure : measurements.values) {
    if (const auto* whole = std::get_if<uint64_t>(&measure.value)) {
      values.numbers.push_back({measure.name, static_cast<double>(*whole), measure.is_counter});
    } else if (const auto* real = std::get_if<double>(&measure.value)) {
      values.numbers.push_back({measure.name, *real, measure.is_counter});
    }
  }
  for (const auto& [name, timing] : measurements.timings) {
    values.summaries.push_back({name, {timing.count, timing.min, timing.max, timing.sum}});
  }
  return values;
}

}  // namespace pando::server
