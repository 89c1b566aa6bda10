// The check of writes that have no CopyPlan: they must not destroy more than `pando undo` can bring
// back. The checks return FAILED_PRECONDITION if they would, and advise --no-undo.
#ifndef PANDO_CLIENTS_CLI_COPY_UNDO_LIMIT_H_
#define PANDO_CLIENTS_CLI_COPY_UNDO_LIMIT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/connection/connection.h"

namespace pando::cli {

// Checks writes at `path` that go in separate requests, and take `logged_bytes` of the change log.
absl::Status CheckCanBeUndone(Connection* connection, const std::string& path,
                              uint64_t logged_bytes);

// Checks both branches of a transaction. It reads the size of each node that they change.
absl::Status CheckCanBeUndone(Connection* connection, const v1::TransactRequest& request);

// Checks the deletions of `paths` together. Each goes in requests of its own.
absl::Status CheckDeletionsCanBeUndone(Connection* connection,
                                       const std::vector<std::string>& paths, bool recursive);

// Returns false if the history keeps what `request` destroys whatever the nodes have, so that
// CheckCanBeUndone would read nothing.
bool MayExceedHistory(const v1::TransactRequest& request);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_UNDO_LIMIT_H_
