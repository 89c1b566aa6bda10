// Inventory: the paths of a tree with a fingerprint of each node, to compare trees without holding
// their data.
#ifndef PANDO_CLIENTS_CLI_MIRROR_INVENTORY_H_
#define PANDO_CLIENTS_CLI_MIRROR_INVENTORY_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cli/subtree/counters.h"
#include "cli/subtree/path_order.h"
#include "model/acl.h"
#include "model/node.h"

namespace pando::cli {

// Not cryptographic: detects accidental differences only.
struct Fingerprint {
  uint64_t data = 0;
  uint64_t acl = 0;
  Counters counters;
  uint64_t data_bytes = 0;
  friend bool operator==(const Fingerprint&, const Fingerprint&) = default;
};
Fingerprint FingerprintOf(const model::NodeBytes& data, const model::Acl& acl,
                          const Counters& counters = {});
// The root of ZooKeeper starts with empty data and that of Pando with null. They count as equal,
// because writing one over the other would put the root's version ahead for good.
void NormalizeRoot(std::string_view path, model::NodeBytes* data);

// Does not include ephemeral nodes.
using Inventory = std::map<std::string, Fingerprint, PathOrder>;

// Returns a hash of the whole inventory.
uint64_t DigestOf(const Inventory& inventory);
// Returns the paths that are missing in one of the inventories or differ, in order.
std::vector<std::string> DifferencesOf(const Inventory& a, const Inventory& b);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_INVENTORY_H_
