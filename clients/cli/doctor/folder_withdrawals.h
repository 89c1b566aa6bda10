// The ensemble's folder has the file `withdrawn` beside its profiles. A server that has lost its
// data knows those withdrawals only if its host's folder was installed after they were made. These
// functions compare the servers with that file, and send them nothing (docs/decisions/0042).
#ifndef PANDO_CLIENTS_CLI_DOCTOR_FOLDER_WITHDRAWALS_H_
#define PANDO_CLIENTS_CLI_DOCTOR_FOLDER_WITHDRAWALS_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "model/withdrawal.h"
#include "pando/v1/cluster.pb.h"

namespace pando::cli::doctor {

inline constexpr char kHowToInstallWithdrawals[] =
    "Install the hosts' folders, or on Kubernetes apply the Secret of the withdrawals. If that is "
    "not enough, append the file to the one of that name beside each server's CA file.";

// Reads the file `withdrawn` beside `profile`. The result is empty if `profile` is empty or the
// file is missing. A damaged file is an error.
absl::StatusOr<model::Withdrawals> ReadWithdrawalsBeside(const std::string& profile);

// Returns the quoted identities in `withdrawals` that `server` still accepts, or "".
std::string NameMissingWithdrawals(const model::Withdrawals& withdrawals,
                                   const v1::DescribeServerResponse& server);

// A command calls this before it founds an ensemble or replaces its data. It returns
// FAILED_PRECONDITION if a server that answers lacks a withdrawal of the file beside `profile`,
// unless `of_backup` has that one.
absl::Status CheckServersHaveWithdrawals(const Connection& connection, const std::string& profile,
                                         const model::Withdrawals& of_backup = {});

}  // namespace pando::cli::doctor

#endif  // PANDO_CLIENTS_CLI_DOCTOR_FOLDER_WITHDRAWALS_H_
