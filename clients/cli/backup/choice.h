// This pure function chooses the backup for which a folder stands in `pando restore`.
//
// Invariant: it chooses a backup only if the contents of all others in the folder prove them
// earlier states of that one (ancestry.h). Otherwise the folder has several lines of backups, and
// only the operator knows which has the data. The times in the names never choose among lines.
#ifndef PANDO_CLIENTS_CLI_BACKUP_CHOICE_H_
#define PANDO_CLIENTS_CLI_BACKUP_CHOICE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/backup/ancestry.h"
#include "cli/backup/retention.h"

namespace pando::cli {

struct StoredBackup {
  std::string path;
  BackupName name;
  absl::StatusOr<Ancestry> ancestry;
};

// These facts tell the servers' data from that of another founding with its cluster id.
struct Founding {
  // This is the root's ctime. It is nullopt if the servers do not let it be read.
  std::optional<base::WallTime> time;
  std::vector<model::StorageId> storages;
};

// These are the servers that are to be restored.
struct RestoreTarget {
  // This is the id in their data, or else in their configuration. It is 0 if neither has one.
  uint64_t cluster = 0;
  // This is nullopt if they have no data.
  std::optional<Founding> founding;
};

// Returns true if `backup` is proven to be of the same founding as the servers' data.
// REQUIRES: the servers have data.
bool IsOfFounding(const Ancestry& backup, const RestoreTarget& target);

// Returns the path of the newest backup. FAILED_PRECONDITION: the operator has to name a file, and
// the message lists the newest of each ensemble, restored or not. `folder` is for that message.
absl::StatusOr<std::string> ChooseBackup(const std::string& folder,
                                         std::vector<StoredBackup> backups,
                                         const RestoreTarget& target);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_BACKUP_CHOICE_H_
