// Reads a local folder as the source of a plan.
//
// A folder becomes a node with null data, and a regular file becomes a node with the file's bytes.
// Skipped and reported: symlinks, special files, unreadable files, names that are not
// valid in a path, and files that are too large for a node.
//
// A ConfigMap or Secret that Kubernetes has mounted is read as programs see it: its links count as
// their targets, and the folders and links with which Kubernetes replaces its files are left out.
#ifndef PANDO_CLIENTS_CLI_TRANSFER_IMPORT_H_
#define PANDO_CLIENTS_CLI_TRANSFER_IMPORT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/subtree/sorted_tree.h"
#include "cli/transfer/skipped.h"

namespace pando::cli {

struct ImportEntry {
  std::string file;  // path on the local disk
  std::string relative;
  std::string node;
  bool is_folder = false;
};

// Lists `folder` and everything in it: each folder before its contents, in the order of names. Adds
// files that cannot be imported to `skipped`. INVALID_ARGUMENT: `folder` is not a folder, or `node`
// is not a valid path.
absl::StatusOr<std::vector<ImportEntry>> ScanFolder(const std::string& folder,
                                                    const std::string& node, SkippedPaths* skipped);

struct TransferSummary {
  uint64_t folders = 0;
  uint64_t files = 0;
  uint64_t bytes = 0;
};

// Adds the entries of ScanFolder to `tree`, or else to `skipped`. Returns what it has added to
// `tree`.
absl::StatusOr<TransferSummary> ReadEntries(const std::vector<ImportEntry>& entries,
                                            subtree::SortedTree* tree, SkippedPaths* skipped);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_TRANSFER_IMPORT_H_
