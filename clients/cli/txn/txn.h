// The request and the help text of `pando txn FILE`.
#ifndef PANDO_CLIENTS_CLI_TXN_TXN_H_
#define PANDO_CLIENTS_CLI_TXN_TXN_H_

#include "cli/txn/txn_parser.h"
#include "pando/v1/tree.pb.h"

namespace pando::cli {

// REQUIRES: `file` came from ParseTransaction.
v1::TransactRequest ToRequest(const TransactionFile& file);

// Describes the format for --help.
extern const char kTransactionFormat[];

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_TXN_TXN_H_
