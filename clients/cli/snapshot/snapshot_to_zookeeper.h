// Writes the files on which a ZooKeeper server starts: `pando snapshot to-zookeeper`.
//
// ZooKeeper would mix them with older logs, so its folders must be empty, or fenced by `pandod
// --from-zookeeper`. Then their files and Pando's data directory are moved to a new folder,
// replaced-N, and nothing is deleted. The fence goes last: whenever the command is interrupted,
// ZooKeeper does not start, and Pando starts only as long as ZooKeeper cannot.
#ifndef PANDO_CLIENTS_CLI_SNAPSHOT_SNAPSHOT_TO_ZOOKEEPER_H_
#define PANDO_CLIENTS_CLI_SNAPSHOT_SNAPSHOT_TO_ZOOKEEPER_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "migration/backup_reader.h"

namespace pando::cli {

struct WayBack {
  std::string source;  // a backup, "-" for the standard input, or a data directory of Pando
  std::string data_dir;
  std::optional<std::string> log_dir;
  bool namespaces_as_acls = false;
  bool new_members = false;  // zoo.cfg has the members as they are now
};

struct WrittenFiles {
  migration::ZooKeeperState state;
  std::string snapshot;                // its path
  std::vector<std::string> set_aside;  // the folders that have the earlier files
};

// Changes nothing if the source or the directories are refused. Run by root, it gives the files to
// the owner of the directory. REQUIRES: no other thread has been started.
absl::StatusOr<WrittenFiles> WriteZooKeeperFiles(const WayBack& way);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_SNAPSHOT_SNAPSHOT_TO_ZOOKEEPER_H_
