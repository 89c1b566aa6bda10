// Reads a subtree from a backup, without a server. ACLs and namespaces hide nothing here.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_BACKUP_TREE_H_
#define PANDO_CLIENTS_CLI_SUBTREE_BACKUP_TREE_H_

#include <string>

#include "absl/status/status.h"
#include "cli/subtree/sorted_tree.h"

namespace pando::cli::subtree {

// Checks the whole file; "-" is the standard input. `top` is relative to `root`, unless that is
// empty. Leaves `tree` without nodes if the backup lacks `top`. INVALID_ARGUMENT: the file cannot
// be read, or is no intact backup.
absl::Status ReadBackupTree(const std::string& file, const std::string& root,
                            const std::string& top, const ReadOptions& options, SortedTree* tree);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_BACKUP_TREE_H_
