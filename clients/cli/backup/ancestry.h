// Decides whether a backup is an earlier state of the same ensemble as another one. The cluster id
// alone does not prove that: if all volumes are lost, `pando bootstrap` founds an empty ensemble
// with the configured id, whose backups must not displace those that have the lost data.
#ifndef PANDO_CLIENTS_CLI_BACKUP_ANCESTRY_H_
#define PANDO_CLIENTS_CLI_BACKUP_ANCESTRY_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "base/time.h"
#include "codec/backup_form.h"
#include "model/ids.h"
#include "model/membership.h"

namespace pando::cli {

struct Ancestry {
  model::ClusterId cluster;
  // These two fields identify the founding, as they do for the servers. Two backups are of
  // different foundings if their roots' ctimes differ and they share no member's storage id. The
  // ctime alone is no proof, because a client can change it.
  base::WallTime founded;
  std::vector<model::StorageId> storages;
  model::Revision revision;
  // The stamp of the last command. Stamps never decrease within one log, even if a clock goes back.
  uint64_t stamp = 0;
  model::Membership members = {};
};

using codec::TakeBytes;

// Only the start of the backup is read, up to the first node. The messages of errors call the file
// "it".
absl::StatusOr<Ancestry> ReadAncestry(const codec::ReadBytes& read);

// Returns OK if `backup` is an earlier state of the ensemble that `newest` shows, or the same
// state. Otherwise the error says why it is not.
absl::Status CheckIsAncestor(const Ancestry& backup, const Ancestry& newest);

// Returns true if the ensemble of `later` descends from that of `backup` by one or more restores. A
// restore raises the cluster id and keeps the root's ctime, which is how this is recognised.
bool IsOfPredecessor(const Ancestry& backup, const Ancestry& later);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_BACKUP_ANCESTRY_H_
