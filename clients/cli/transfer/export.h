// ExportSubtree: writes a subtree at one revision to a local folder. The inverse of ImportEntries.
//
// A node with data and without children becomes a file, every other node a folder. Overwrites
// existing files, and leaves other files alone. Skipped and reported: the data of a node that
// becomes a folder, nodes that the client may not read (if nodes below them are readable, they
// become folders), and names that the local file system refuses.
#ifndef PANDO_CLIENTS_CLI_TRANSFER_EXPORT_H_
#define PANDO_CLIENTS_CLI_TRANSFER_EXPORT_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/output/progress.h"
#include "cli/transfer/import.h"
#include "cli/transfer/skipped.h"

namespace pando::cli {

absl::StatusOr<TransferSummary> ExportSubtree(Connection* connection, const std::string& node,
                                              const std::string& folder, Progress* progress,
                                              SkippedPaths* skipped);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_TRANSFER_EXPORT_H_
