// A backup brings its own ACLs, withdrawals and version of the state machine. This function finds
// out before a restore whom those would let in or shut out.
#ifndef PANDO_CLIENTS_CLI_DOCTOR_RESTORE_WARNINGS_H_
#define PANDO_CLIENTS_CLI_DOCTOR_RESTORE_WARNINGS_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/backup/source.h"
#include "cli/connection/connection.h"
#include "cli/ensemble/restore_plan.h"

namespace pando::cli::doctor {

// Returns further lines for the text of the plan, or "". It asks the plan's servers with the
// credentials of `connection`, changes nothing, and fails only if the backup cannot be read.
absl::StatusOr<std::string> WarnOfRestore(const Connection& connection, const RestorePlan& plan,
                                          const BackupSource& backup);

}  // namespace pando::cli::doctor

#endif  // PANDO_CLIENTS_CLI_DOCTOR_RESTORE_WARNINGS_H_
