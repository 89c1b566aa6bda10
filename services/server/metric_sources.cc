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

}  // namespace pando::server
