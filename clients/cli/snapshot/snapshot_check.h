// SnapshotCheck: verifies a backup, and summarises its contents.
#ifndef PANDO_CLIENTS_CLI_SNAPSHOT_SNAPSHOT_CHECK_H_
#define PANDO_CLIENTS_CLI_SNAPSHOT_SNAPSHOT_CHECK_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/time.h"
#include "codec/backup_form.h"
#include "codec/snapshot.h"

namespace pando::cli {

struct SnapshotFacts {
  codec::SnapshotHeader header;
  base::WallTime time;  // of the newest change with a timestamp
  uint64_t nodes = 0;
  uint64_t sessions = 0;
  uint64_t records = 0;  // of all kinds
  uint64_t bytes = 0;    // size of the backup
};

// Processes the backup in pieces, and holds at most one block.
class SnapshotCheck {
 public:
  // `name`: name of the backup for messages.
  explicit SnapshotCheck(std::string name);
  SnapshotCheck(const SnapshotCheck&) = delete;
  SnapshotCheck& operator=(const SnapshotCheck&) = delete;

  // DATA_LOSS: the backup is damaged. No other method may be called after that.
  absl::Status Feed(std::string_view bytes);
  // Called after the last byte. DATA_LOSS: the backup is incomplete.
  absl::StatusOr<SnapshotFacts> Finish();

 private:
  void Count(std::string_view key, std::string_view value);
  absl::Status Named(const absl::Status& status) const;

  const std::string name_;
  SnapshotFacts facts_;
  uint64_t digest_ = 0;
  codec::SnapshotDecoder decoder_;
};

// Passes the backup in the file at `path` to `take`; "-" is the standard input. Its errors are
// those of codec::UnpackBackup.
absl::Status UnpackBackupFile(const std::string& path, const codec::TakeBytes& take);

// Checks the file at `path`; "-" is the standard input. INTERNAL: it cannot be read.
absl::StatusOr<SnapshotFacts> CheckSnapshotFile(const std::string& path);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_SNAPSHOT_SNAPSHOT_CHECK_H_
