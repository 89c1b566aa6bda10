// ParseTransaction: parses the files of `pando txn FILE`.
//
//   # A comment; empty lines are skipped.
//   compare exists /config = true
//   compare version /config = 3
//   then set /config "new text" --if-version 3
//   then create /config/history/entry- "old text" -s
//   else get /config
//
//   compare SUBJECT PATH RELATION VALUE
//     SUBJECT   exists | version | create-revision | modify-revision | data | children | owner
//     RELATION  = | != | < | >
//     VALUE     true or false (exists); a word, or null (data); a whole number (all others)
//   then OPERATION
//   else OPERATION
//   OPERATION                    the same as `then OPERATION`
//     create PATH [DATA] [-s] [-p] [-c] [--ttl TIME]   -c: a container node
//     set PATH DATA [--if-version N]
//     rm PATH [-r] [--if-version N]
//     check PATH [--if-version N]
//     get PATH
//
// txn_words.h describes words. DATA that is the bare word null is null data; "" is empty data.
//
// A file is refused if it would do something other than it seems to: a compare after an operation,
// a line that seems to continue the else branch, `else` without a compare, or nothing at all.
#ifndef PANDO_CLIENTS_CLI_TXN_TXN_PARSER_H_
#define PANDO_CLIENTS_CLI_TXN_TXN_PARSER_H_

#include <cstddef>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "model/command.h"

namespace pando::cli {

struct TransactionFile {
  model::Transaction transaction;
  // The number of each operation's line.
  std::vector<size_t> then_lines;
  std::vector<size_t> else_lines;
};

// Parses text that base::DecodeText has returned. INVALID_ARGUMENT: the message has the line and
// the problem. The server checks the rules of paths and the number of operations.
absl::StatusOr<TransactionFile> ParseTransaction(std::string_view text);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_TXN_TXN_PARSER_H_
