#include "cli/backup/job.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/quantity.h"
#include "base/status.h"
#include "cli/backup/destination.h"
#include "cli/connection/set_or_create.h"
#include "cli/output/output.h"
#include "model/last_backup.h"

namespace pando::cli {
namespace {

constexpr std::chrono::milliseconds kEnsembleWaitPause{200};

// The read is linearizable, so it succeeds only if the ensemble exists and has a leader.
absl::StatusOr<uint64_t> FetchServingCluster(Connection* connection) {
  v1::ListMembersResponse list;
  PANDO_RETURN_IF_ERROR(
      connection->Call(CallKind::kRead, [&](const Server& server, grpc::ClientContext* context) {
        v1::ListMembersRequest request;
        connection->PrepareRead(request.mutable_header());
        request.mutable_header()->set_consistency(v1::CONSISTENCY_LINEARIZABLE);
        return server.cluster->ListMembers(context, request, &list);
      }));
  connection->OnResponseHeader(list.header());
  return list.header().cluster_id();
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
  // A later run would otherwise keep it in the place of a good one.
  const bool is_deleted = destination.Delete(name).ok();
  return absl::DataLossError(
      absl::StrCat(name.ToString(), " could not be read back",
                   is_deleted ? ", and is deleted: " : " or deleted: ", verified.message()));
}

// Returns the backups whose contents prove that they are earlier states of `verified`. Any other is
// neither deleted nor counted, so a file that cannot be read only makes more backups stay.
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

// If the servers refuse writes, the job must not fail: its further attempts would displace older
// backups. The failure is noticed all the same, because the servers report the backup as missing.
bool RecordBackup(Connection* connection, std::chrono::milliseconds age_max) {
  v1::SetRequest request;
  request.set_path(std::string(model::kBackupPath));
  request.set_data(base::FormatDuration(age_max));
  const absl::Status recorded =
      SetOrCreate(connection, request, IfMissing::kCreateWithParents).status();
  if (recorded.ok()) return true;
  Note(
      absl::StrCat("the backup is good, but the servers could not record it, so they will report "
                   "it as missing: ",
                   recorded.message()));
  return false;
}

}  // namespace

absl::StatusOr<BackupOutcome> RunBackupJob(const BackupJob& job, Connection* connection,
                                           Signals* signals) {
  const absl::StatusOr<uint64_t> cluster =
      job.waits ? WaitForServingCluster(connection, signals) : FetchServingCluster(connection);
  if (!cluster.ok()) return cluster.status();
  const Destination destination(job.to, signals);
  const BackupName name{absl::FromUnixSeconds(absl::ToUnixSeconds(absl::Now())), *cluster, job.tag};
  PANDO_RETURN_IF_ERROR(SaveVerifiedBackup(connection, destination, name));
  const absl::StatusOr<std::vector<BackupName>> deleted =
      DeleteExpiredBackups(destination, name, job.retention);
  PANDO_RETURN_IF_ERROR(
      base::Annotate(deleted.status(),
                     name.ToString() + " is good, but the expired backups could not be deleted"));
  return BackupOutcome{name, *deleted, RecordBackup(connection, job.age_max)};
}

}  // namespace pando::cli
