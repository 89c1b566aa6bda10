// The nodes that exist in every ZooKeeper. The ZooKeeper port creates them when its first client
// connects. The machine computes their data (machine/kept_data.cc).
#ifndef PANDO_MODEL_ZOOKEEPER_H_
#define PANDO_MODEL_ZOOKEEPER_H_

#include <cstdint>
#include <vector>

#include "model/node.h"

namespace pando::model {

inline constexpr char kZooKeeperPath[] = "/zookeeper";
// Its data lists the members.
inline constexpr char kConfigPath[] = "/zookeeper/config";
// The quota of /a/b is stored below this node, in a/b/zookeeper_limits and a/b/zookeeper_stats.
inline constexpr char kQuotaPath[] = "/zookeeper/quota";

// The fields of a Stat in the order of ZooKeeper's protocol, which has 32 bits for counters.
std::vector<int64_t> ZooKeeperFieldsOf(const Stat& stat);

}  // namespace pando::model

#endif  // PANDO_MODEL_ZOOKEEPER_H_
