// CopyTree: what `load` and `cp` do once they have read their source.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_COPY_H_
#define PANDO_CLIENTS_CLI_SUBTREE_COPY_H_

#include <string>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/output/output.h"
#include "cli/subtree/sorted_tree.h"

namespace pando::cli::subtree {

struct CopyOptions {
  bool dry_run = false;
  bool no_acls = false;
  bool preserve = false;
};

// Makes `top` a copy of `source`, and creates its missing ancestors. Prints a summary; a dry run
// prints the plan before it. Fails at the end if a node could not be made like its source.
absl::Status CopyTree(SortedTree* source, ConnectionOptions ensemble, const std::string& top,
                      const CopyOptions& options, Format format);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_COPY_H_
