// Decides whether a backup is an earlier state of the same ensemble as another one. The cluster id
// alone does not prove that: if all volumes are lost, `pando bootstrap` founds an empty ensemble
// with the configured id, whose backups must not displace those that have the lost data.
#ifndef PANDO_CLIENTS_CLI_BACKUP_ANCESTRY_H_
#define PANDO_CLIENTS_CLI_BACKUP_ANCESTRY_H_

#include <functional>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/time.h"
#include "model/ids.h"

namespace pando::cli {

struct Ancestry {
  model::ClusterId cluster;
  // Two foundings differ in the root's ctime, which a client can change too, and have no member's
  // data directory in common. The servers tell them apart in the same way.
  base::WallTime founded;
  std::vector<model::StorageId> storages;
  model::Revision revision;
};

using TakeBytes = std::function<absl::Status(std::string_view)>;

// `read` must pass the bytes of a backup to its argument, and stop with the error that this
// returns. Only the start of the backup is read, up to the first node.
absl::StatusOr<Ancestry> ReadAncestry(const std::function<absl::Status(const TakeBytes&)>& read);

// Returns OK if `backup` is an earlier state of the ensemble that `newest` shows, or the same
// state. Otherwise the error says why it is not.
absl::Status CheckIsAncestor(const Ancestry& backup, const Ancestry& newest);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_BACKUP_ANCESTRY_H_
