// Inspection: finds what Pando cannot take of a ZooKeeper's tree, before anything is written.
#ifndef PANDO_MIGRATION_INSPECTION_H_
#define PANDO_MIGRATION_INSPECTION_H_

#include <cstddef>
#include <string>
#include <vector>

#include "base/status.h"
#include "migration/data_tree.h"

namespace pando::migration {

// Of the nodes that an error is about; it counts the rest.
inline constexpr size_t kNodesListedMax = 20;

// Returns warnings about nodes that Pando takes, but treats differently. Errors are those of
// WriteBackup().
absl::StatusOr<std::vector<std::string>> Inspect(const DataTree& tree, bool enforces_quotas);

}  // namespace pando::migration

#endif  // PANDO_MIGRATION_INSPECTION_H_
