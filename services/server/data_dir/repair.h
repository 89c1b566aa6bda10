// A starting server uses these functions on a damaged data directory (docs/repair.md). They help it
// to rebuild the tree from the directory's own files, or to find out whether other servers can
// supply the data.
//
// REQUIRES: the caller holds the dir's lock, and has neither the tree nor the log open.
#ifndef PANDO_DATA_DIR_REPAIR_H_
#define PANDO_DATA_DIR_REPAIR_H_

#include <memory>
#include <string>

#include "base/status.h"
#include "config/config.h"
#include "data_dir/changed_records.h"
#include "data_dir/log_check.h"
#include "io/disk.h"
#include "io/store.h"
#include "machine/machine.h"
#include "model/ids.h"
#include "store/recover.h"
#include "wal/wal.h"

namespace pando::server {

// A StoredState is a tree or a snapshot on disk. The io::Disk from which it was opened must outlive
// it.
struct StoredState {
  RecordSource records;
  io::StateMark mark;
};
// Opens the tree in the folder `state_dir` without writing to it.
absl::StatusOr<StoredState> OpenStoredTree(io::Disk* disk, const std::string& state_dir);
absl::StatusOr<StoredState> OpenStoredSnapshot(io::Disk* disk, model::Revision revision);

// Loads `stored` into a new state machine. Returns DATA_LOSS if the records are damaged, and
// FAILED_PRECONDITION if they are intact but need a newer version of Pando.
absl::StatusOr<std::unique_ptr<machine::Machine>> LoadMachine(const Config& config,
                                                              const StoredState& stored);

struct Verified {
  // Its `damages` include that of the log.
  store::CheckResult files;
  wal::CheckReport log;
  LogRange range;
};
// Verifies every file of a data directory, and that the log continues the tree. Changes nothing.
// Returns an error if the directory cannot be read at all.
absl::StatusOr<Verified> VerifyDataDir(io::Disk* disk);

// Returns the revision of the newest undamaged snapshot, or zero if there is none and the tree has
// to be rebuilt from the log alone. Returns DATA_LOSS unless the log continues from that revision
// without a gap, at least up to the revision `stored`.
absl::StatusOr<model::Revision> FindSnapshotToRebuildFrom(io::Disk* disk, model::Revision stored);

// Adds to the error of a damaged log what can be done.
absl::Status DamagedLog(const Config& config, const absl::Status& status);

// Returns true if a server has run on the dir, and its ensemble has another voter. Returns an error
// if the data must be left alone because it is condemned or of a newer version.
absl::StatusOr<bool> CanRepairFromPeers(const Config& config, io::Disk* disk);

}  // namespace pando::server

#endif  // PANDO_DATA_DIR_REPAIR_H_
