// The requests of a dry run against ZooKeeper (see Rehearsal). A probe changes nothing, and fails
// as the real request would.
//
// Each write becomes one probe for each permission that it needs. A pretended node is played by a
// node with the same ACL, which the probe creates below the nearest real ancestor.
#ifndef PANDO_CLIENTS_CLI_MIRROR_ZOOKEEPER_PROBES_H_
#define PANDO_CLIENTS_CLI_MIRROR_ZOOKEEPER_PROBES_H_

#include <vector>

#include "cli/mirror/rehearsal.h"
#include "cli/mirror/zookeeper_requests.h"

namespace pando::cli {

using ZooKeeperProbes = std::vector<WriteRequests::Step>;

// The gains of the probes lead from write.Unraised() to write.after.
ZooKeeperProbes ProbesOf(const Write& write, const Rehearsal& rehearsal);

// Returns the error that the real request would get.
jute::ErrorCode VerdictOf(const jute::Request& probe, const ZooKeeperClient::Reply& reply);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_ZOOKEEPER_PROBES_H_
