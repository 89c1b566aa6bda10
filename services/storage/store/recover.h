// Offline maintenance of a data dir: verify it, or rebuild a damaged tree. REQUIRES: the caller
// holds the dir's lock, so that no server runs on it.
#ifndef PANDO_STORE_RECOVER_H_
#define PANDO_STORE_RECOVER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "io/disk.h"
#include "model/ids.h"
#include "store/data_dir.h"
#include "store/state.h"
#include "store/tree_db.h"

namespace pando::store {

// The digest of one record. The digest of a state is the sum over its records. Null: do not verify
// digests.
using RecordDigest = std::function<uint64_t(std::string_view key, std::string_view value)>;

struct CheckResult {
  // One line per damaged file: its name, what is wrong and, for Pando's own formats, the offset.
  std::vector<std::string> damages;
  // Of the tree, if it is readable.
  bool tree_is_readable = false;
  io::StateMark mark;
  uint64_t records = 0;
  std::vector<model::Revision> snapshots;  // the undamaged ones, oldest first
};
// Verifies identity, CURRENT, the tree and its digest, the change log and the snapshots. Does not
// verify the WAL; see wal::Wal::Check. Changes nothing. Returns an error if the dir cannot be read
// at all.
[[nodiscard]] absl::StatusOr<CheckResult> Check(io::Disk* disk, const RecordDigest& digest);

// Reads a whole snapshot. DATA_LOSS names the file.
[[nodiscard]] absl::Status CheckSnapshot(io::Disk* disk, model::Revision revision,
                                         const RecordDigest& digest);

// Returns the revision of the newest undamaged snapshot, or zero if no snapshot was ever taken.
// DATA_LOSS: all are damaged.
[[nodiscard]] absl::StatusOr<model::Revision> NewestGoodSnapshot(io::Disk* disk,
                                                                 const RecordDigest& digest);

// Builds a new state from `snapshot`, which is undamaged, and puts it in force; an empty state if
// `snapshot` is zero. Also repairs a damaged CURRENT. First deletes what a crash left behind,
// to make room. On failure the old state stays in force. The next start then applies the WAL's
// entries above it, and fails if the WAL does not reach back that far. Watches with an older cursor
// end with COMPACTED. Returns the mark of the new state.
[[nodiscard]] absl::StatusOr<io::StateMark> Recover(io::Disk* disk, model::Revision snapshot,
                                                    const StateOptions& options);

}  // namespace pando::store

#endif  // PANDO_STORE_RECOVER_H_
