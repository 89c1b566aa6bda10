// Writes a snapshot of ZooKeeper, in the format that snapshot_reader.h describes.
//
// It ends with the first seal. Every release reads such a file, whereas a server whose digests are
// turned off would take a digest for damage.
#ifndef PANDO_MIGRATION_SNAPSHOT_WRITER_H_
#define PANDO_MIGRATION_SNAPSHOT_WRITER_H_

#include <functional>
#include <string_view>

#include "base/status.h"
#include "migration/data_tree.h"

namespace pando::migration {

// Passes the file to `sink` in pieces, and returns its first error. The same tree always gives the
// same bytes. REQUIRES: each node has its parent and its ACL.
absl::Status WriteSnapshot(const DataTree& tree,
                           const std::function<absl::Status(std::string_view bytes)>& sink);

}  // namespace pando::migration

#endif  // PANDO_MIGRATION_SNAPSHOT_WRITER_H_
