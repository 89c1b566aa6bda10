// A restore brings back the backup's ACLs, withdrawals and version of the state machine. These
// functions find out beforehand whom that would let in or shut out, and whether the backup is of
// the same founding as the servers' data.
#ifndef PANDO_CLIENTS_CLI_DOCTOR_RESTORE_WARNINGS_H_
#define PANDO_CLIENTS_CLI_DOCTOR_RESTORE_WARNINGS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/backup/source.h"
#include "cli/connection/connection.h"
#include "cli/ensemble/restore_plan.h"

namespace pando::cli::doctor {

// Returns nullopt if the servers have no data.
std::optional<Founding> AskFounding(const Connection& connection, const RestorePlan& plan);

struct RestoreWarnings {
  // These are further lines for the text of the plan, or "".
  std::string text;
  // The backup's root is open to all, and that of the servers is not known to be. The root of
  // servers without data is the one with which they would found an ensemble.
  bool opens_root = false;
};

// Compares the backup with the servers. It asks the plan's servers with the
// credentials of `connection`, and changes nothing. It fails if the backup cannot be read, or if
// the restore would readmit what is withdrawn beside `profile` (folder_withdrawals.h).
absl::StatusOr<RestoreWarnings> WarnOfRestore(const Connection& connection,
                                              const std::string& profile, const RestorePlan& plan,
                                              const RestoreTarget& target,
                                              const BackupSource& backup);

}  // namespace pando::cli::doctor

#endif  // PANDO_CLIENTS_CLI_DOCTOR_RESTORE_WARNINGS_H_
