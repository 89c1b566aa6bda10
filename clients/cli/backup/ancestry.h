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

namespace pando::cli {

struct Ancestry {
  model::ClusterId cluster;
  // Two foundings differ in the root's ctime, which a client can change too, and have no member's
  // data directory in common. The servers tell them apart in the same way.
  base::WallTime founded;
  std::vector<model::StorageId> storages;
  model::Revision revision;
  // The stamp never goes back along one log, whatever the clocks do.
  uint64_t stamp = 0;
};

using codec::TakeBytes;

// Only the start of the backup is read, up to the first node. The messages of errors call the file
// "it".
absl::StatusOr<Ancestry> ReadAncestry(const codec::ReadBytes& read);

// Returns OK if `backup` is an earlier state of the ensemble that `newest` shows, or the same
// state. Otherwise the error says why it is not.
absl::Status CheckIsAncestor(const Ancestry& backup, const Ancestry& newest);

// Returns true if restores have led from the founding of `backup` to the ensemble of `later`. A
// restore keeps the root with its ctime, and raises the cluster id.
bool IsOfPredecessor(const Ancestry& backup, const Ancestry& later);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_BACKUP_ANCESTRY_H_
