// The backup job is the same for the Helm chart, the Debian package and the image:
//
//   save ─► read back and verify ─► delete the expired backups ─► record the success
//
// It deletes and records nothing unless it has verified a new backup at its destination. Several
// hosts may share a destination if each has a tag, because a job deletes only backups with its own.
// Of those, it deletes only earlier states of the ensemble that it has just saved (ancestry.h).
#ifndef PANDO_CLIENTS_CLI_BACKUP_JOB_H_
#define PANDO_CLIENTS_CLI_BACKUP_JOB_H_

#include <chrono>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/backup/retention.h"
#include "cli/connection/connection.h"
#include "cli/process/signals.h"

namespace pando::cli {

struct BackupJob {
  // This is the location of a Destination.
  std::string to;
  std::string tag;
  Retention retention;
  // The servers report the backup as overdue at this age.
  std::chrono::milliseconds age_max{0};
  // If this is true, the job waits without a limit for an ensemble that does not serve.
  bool waits = false;
};

struct BackupOutcome {
  BackupName name;
  std::vector<BackupName> deleted;
  // This is false if the servers refused to record the backup, or if the backup is a local one
  // while another job uploads: recording it would hide that the uploads fail.
  bool is_recorded = false;
  // The error if the servers have not recorded the backup although they were asked to.
  absl::Status recording = {};
};

// Runs the job once. `signals` must have been created before any thread. After INT or TERM, the job
// fails or ends the process. REQUIRES: called by the main thread, with linearizable reads.
absl::StatusOr<BackupOutcome> RunBackupJob(const BackupJob& job, Connection* connection,
                                           Signals* signals);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_BACKUP_JOB_H_
