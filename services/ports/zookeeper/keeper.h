// ClickHouse Keeper's extensions of ZooKeeper's protocol: its further requests, and the two nodes
// that announce them.
//
// The nodes are not stored in the tree. Each server answers for itself, so that the answers are
// right while servers are restarted with another configuration.
//
// Keeper's multiRead has the opcode of ZooKeeper's, but sets watches and encodes failed parts in
// another way. A connection gets Keeper's once it has read one of the nodes or used an extension.
#ifndef PANDO_ZOOKEEPER_KEEPER_H_
#define PANDO_ZOOKEEPER_KEEPER_H_

#include <cstdint>
#include <string>

#include "jute/records.h"

namespace pando::zookeeper {

// Whether the request, or a part of it, is an extension.
bool IsKeeperExtension(const jute::Request& request);

// Whether the request reads one of the two nodes.
bool ReadsKeeperNode(const jute::Request& request);
// Returns its data. REQUIRES: ReadsKeeperNode.
std::string KeeperNode(const jute::Request& request);

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_KEEPER_H_
