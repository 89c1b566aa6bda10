#include "cli/backup/job.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/quantity.h"
#include "base/status.h"
#include "cli/backup/destination.h"
#include "cli/backup/rclone.h"
#include "cli/connection/set_or_create.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/output/output.h"
#include "cli/subtree/reads.h"
#include "model/admin_records.h"

namespace pando::cli {
namespace {

constexpr std::chrono::milliseconds kEnsembleWaitPause{200};

// The read is linearizable, so it succeeds only if the ensemble exists and has a leader.
absl::StatusOr<uint64_t> FetchServingCluster(Connection* connection) {
  PANDO_RETURN_IF_ERROR(FetchMembers(connection).status());
  return connection->cluster();
}

absl::StatusOr<uint64_t> WaitForServingCluster(Connection* connection, Signals* signals) {
  for (bool has_said_why = false; !signals->Stopped(); signals->Wait(kEnsembleWaitPause)) {
    absl::StatusOr<uint64_t> cluster = FetchServingCluster(connection);
    if (!absl::IsUnavailable(cluster.status())) return cluster;
    if (!std::exchange(has_said_why, true)) {
      Note(absl::StrCat("waiting for the ensemble: ", cluster.status().message()));
    }
  }
  return absl::CancelledError("interrupted: no backup was saved");
}

absl::Status SaveVerifiedBackup(Connection* connection, const Destination& destination,
                                const BackupName& name) {
  PANDO_RETURN_IF_ERROR(destination.Save(connection, name));
  absl::Status verified = destination.Verify(name);
  if (verified.ok() || absl::IsCancelled(verified)) return verified;
  // The file is deleted, because a later run would count it and let a good backup expire instead.
  const bool is_deleted = destination.Delete(name).ok();
  return absl::DataLossError(
      absl::StrCat(name.ToString(), " could not be read back",
                   is_deleted ? ", and is deleted: " : " or deleted: ", verified.message()));
}

// Returns the backups whose contents prove that they are earlier states of `verified`. All other
// backups are neither deleted nor counted, so an unreadable file never makes a good backup expire.
absl::StatusOr<std::vector<BackupName>> ListAncestors(const Destination& destination,
                                                      const BackupName& verified) {
  const absl::StatusOr<Ancestry> newest = destination.AncestryOf(verified);
  if (!newest.ok()) return newest.status();
  const absl::StatusOr<std::vector<BackupName>> backups = destination.ListLike(verified);
  if (!backups.ok()) return backups.status();
  std::vector<BackupName> ancestors;
  for (const BackupName& name : *backups) {
    if (name.time >= verified.time) continue;
    const absl::StatusOr<Ancestry> ancestry = destination.AncestryOf(name);
    const absl::Status proof =
        ancestry.ok() ? CheckIsAncestor(*ancestry, *newest) : ancestry.status();
    if (absl::IsCancelled(proof)) return proof;
    if (proof.ok()) {
      ancestors.push_back(name);
    } else {
      Note(absl::StrCat(name.ToString(), " does not expire: ", proof.message()));
    }
  }
  return ancestors;
}

absl::StatusOr<std::vector<BackupName>> DeleteExpiredBackups(const Destination& destination,
                                                             const BackupName& verified,
                                                             const Retention& retention) {
  const absl::StatusOr<std::vector<BackupName>> backups = ListAncestors(destination, verified);
  if (!backups.ok()) return backups.status();
  std::vector<BackupName> expired = ExpiredBackups(*backups, verified, retention);
  for (const BackupName& name : expired) PANDO_RETURN_IF_ERROR(destination.Delete(name));
  return expired;
}

absl::Status WriteAdminRecord(Connection* connection, std::string_view path,
                              const std::string& text) {
  v1::SetRequest request;
  request.set_path(std::string(path));
  request.set_data(text);
  return SetOrCreate(connection, request, IfMissing::kCreateWithParents).status();
}

// Records in the tree that backups are uploaded, after which a local backup does not count as a
// success (see RecordBackup). It runs before the upload, so that a job whose uploads always fail is
// noticed too. A manual upload, which has no tag and does not wait, is not announced.
void AnnounceUploads(const BackupJob& job, Connection* connection) {
  if (!IsRemote(job.to) || (job.tag.empty() && !job.waits)) return;
  // Servers that refuse writes must still be backed up. RecordBackup reports their refusal.
  WriteAdminRecord(connection, model::kBackupUploadsPath, job.tag).IgnoreError();
}

// Returns false if the backup is a local one while another job uploads.
absl::StatusOr<bool> RecordBackup(const BackupJob& job, Connection* connection) {
  const std::string uploads(model::kBackupUploadsPath);
  const absl::StatusOr<bool> would_hide_uploads =
      IsRemote(job.to) ? absl::StatusOr<bool>(false) : NodeExists(connection, uploads);
  if (!would_hide_uploads.ok()) return would_hide_uploads.status();
  if (*would_hide_uploads) {
    Note(
        absl::StrCat("the backup is good, but only uploaded ones are recorded; if no job uploads "
                     "any longer, run `pando rm ",
                     uploads, "`"));
    return false;
  }
  PANDO_RETURN_IF_ERROR(
      WriteAdminRecord(connection, model::kBackupPath, base::FormatDuration(job.age_max)));
  return true;
}

}  // namespace

absl::StatusOr<BackupOutcome> RunBackupJob(const BackupJob& job, Connection* connection,
                                           Signals* signals) {
  const absl::StatusOr<uint64_t> cluster =
      job.waits ? WaitForServingCluster(connection, signals) : FetchServingCluster(connection);
  if (!cluster.ok()) return cluster.status();
  AnnounceUploads(job, connection);
  const Destination destination(job.to, signals);
  const BackupName name{absl::FromUnixSeconds(absl::ToUnixSeconds(absl::Now())), *cluster, job.tag};
  PANDO_RETURN_IF_ERROR(SaveVerifiedBackup(connection, destination, name));
  const absl::StatusOr<bool> is_recorded = RecordBackup(job, connection);
  // A job that fails is soon run again, and each run would make an older backup expire.
  if (!is_recorded.ok()) {
    return BackupOutcome{
        .name = name,
        .deleted = {},
        .recording = absl::FailedPreconditionError(absl::StrCat(
            "the backup is good, but the servers could not record it, so they will report it as "
            "missing, and no expired backup was deleted: ",
            is_recorded.status().message()))};
  }
  const absl::StatusOr<std::vector<BackupName>> deleted =
      DeleteExpiredBackups(destination, name, job.retention);
  PANDO_RETURN_IF_ERROR(
      base::Annotate(deleted.status(),
                     name.ToString() + " is good, but the expired backups could not be deleted"));
  return BackupOutcome{name, *deleted, *is_recorded};
}

}  // namespace pando::cli
