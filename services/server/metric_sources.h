// Converts what the adapters report about themselves to metrics.
#ifndef PANDO_SERVER_METRIC_SOURCES_H_
#define PANDO_SERVER_METRIC_SOURCES_H_

#include <memory>

#include "admin/metrics.h"
#include "net/refusals.h"
#include "peer/grpc_peers.h"
#include "tls/material.h"
#include "zookeeper/overview.h"

namespace pando::server {

// `peers` must outlive the source.
admin::PeerMetrics::Source PeerSourceOf(peer::GrpcPeers* peers);

// Without the number of connections. `material` is null for a port without TLS.
admin::PortStats PortStatsOf(const net::Refusals& refusals,
                             const std::shared_ptr<const tls::Material>& material);

// The other direction: what the ZooKeeper port shows of the metrics.
zookeeper::Totals TotalsOf(const admin::Metrics& metrics, const admin::LeaderHistory& history,
                           base::Instant now);

// Leaves out the texts.
admin::ZooKeeperValues ValuesOf(const zookeeper::Measurements& measurements);

}  // namespace pando::server

#endif  // PANDO_SERVER_METRIC_SOURCES_H_
