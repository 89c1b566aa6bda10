// The file `withdrawn` is a WithdrawRequest in Protobuf's text format. The ensemble's folder has
// one, and each server reads a copy beside its CAs (docs/decisions/0042).
#ifndef PANDO_CLIENTS_CLI_SETUP_WITHDRAWAL_FILE_H_
#define PANDO_CLIENTS_CLI_SETUP_WITHDRAWAL_FILE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "cli/setup/issuer.h"
#include "model/withdrawal.h"
#include "pando/v1/cluster.pb.h"

namespace pando::cli::setup {

// A missing file has no withdrawals. A file that a server would refuse is an error.
absl::StatusOr<model::Withdrawals> ReadWithdrawalFile(const std::string& path);
std::string WithdrawalFileText(const model::Withdrawals& withdrawals);

model::Withdrawals WithdrawalsOf(const google::protobuf::RepeatedPtrField<v1::Withdrawal>& rows);
v1::WithdrawRequest WithdrawRequestOf(const model::Withdrawals& withdrawals);

// Returns the time until which the credentials of the identity `id` are withdrawn: 0 if none is,
// and the highest number if all are.
int64_t WithdrawnUntil(const model::Withdrawals& all, const std::string& id);

// Returns INVALID_ARGUMENT if the servers would refuse all that `issuer` signs.
absl::Status CheckIsNotWithdrawn(const model::Withdrawals& all, const Issuer& issuer);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_WITHDRAWAL_FILE_H_
