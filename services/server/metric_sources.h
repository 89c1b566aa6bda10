// Converts what the ports report about themselves to metrics.
#ifndef PANDO_SERVER_METRIC_SOURCES_H_
#define PANDO_SERVER_METRIC_SOURCES_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "admin/metrics.h"
#include "net/refusals.h"
#include "peer/grpc_peers.h"
#include "tls/material.h"
#include "zookeeper/overview.h"

namespace pando::server {

struct PortStats {
  const net::Refusals* refusals;
  std::optional<size_t> connections;              // none if they are not counted
  std::shared_ptr<const tls::Material> material;  // null if the port does not use TLS
};
void CollectPorts(const std::vector<PortStats>& ports, admin::Exposition* out);

void CollectPeers(const std::vector<peer::PeerStatus>& peers, const peer::Refusals& refusals,
                  admin::Exposition* out);

// Uses the names of ZooKeeper's own Prometheus provider, so that existing dashboards and alerts go
// on working. Leaves out the texts.
void CollectZooKeeper(const zookeeper::Measurements& measurements, admin::Exposition* out);

// The other direction: what the ZooKeeper port shows of the metrics.
zookeeper::Totals TotalsOf(const admin::Metrics& metrics, const admin::LeaderHistory& history,
                           base::Instant now);

}  // namespace pando::server

#endif  // PANDO_SERVER_METRIC_SOURCES_H_
