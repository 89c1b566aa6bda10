// ZooKeeperDirs: the directories of the ZooKeeper that this server replaces, and what a takeover
// adds to them (docs/formats/takeover.md). It changes none of ZooKeeper's own files.
//
// Only BackupPath is thread-safe. All errors name the file.
#ifndef PANDO_SERVER_ZOOKEEPER_DIRS_H_
#define PANDO_SERVER_ZOOKEEPER_DIRS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "migration/backup.h"
#include "migration/data_dir.h"
#include "server/config.h"
#include "takeover/agreement.h"

namespace pando::server {

class ZooKeeperDirs {
 public:
  // Backups go to config->rehearsal_dir, if that is set. `config` must outlive this object.
  // REQUIRES: config->replaced.
  explicit ZooKeeperDirs(const Config* config);

  // Returns the phase kWaiting if there is no fence, and DATA_LOSS if it is damaged.
  absl::StatusOr<takeover::Record> ReadFence() const;
  absl::Status WriteFence(const takeover::Record& record) const;

  // Notes which files ZooKeeper has. The methods below work on these.
  absl::Status List();
  bool has_files() const { return !files_.snapshots.empty() || !files_.logs.empty(); }
  // Fails if a process has the log open, or the files have changed since List.
  absl::Status CheckStopped() const;
  // Fails if the fence or Pando's data directory could not be written.
  absl::Status CheckWritable() const;

  // Converts the files to a backup, and adds to `warnings`. Returns none if ZooKeeper has never had
  // data here. Fails if the result would not fit this server's memory or disk.
  absl::StatusOr<std::optional<takeover::Position>> Convert(
      std::vector<std::string>* warnings) const;

  std::string BackupPath(uint64_t key) const;
  // Stores what `write` passes to its sink, atomically. DATA_LOSS: that is not an intact backup.
  absl::Status SaveBackup(uint64_t key,
                          const std::function<absl::Status(const migration::Sink&)>& write) const;
  void DeleteBackupsExcept(uint64_t key) const;

 private:
  absl::StatusOr<migration::DataDir> ListNow() const;
  absl::Status CheckFits(const migration::BackupSummary& backup) const;

  const Config& config_;
  const std::string snapshot_folder_;
  const std::string log_folder_;
  const std::string backup_folder_;
  migration::DataDir files_;
};

}  // namespace pando::server

#endif  // PANDO_SERVER_ZOOKEEPER_DIRS_H_
