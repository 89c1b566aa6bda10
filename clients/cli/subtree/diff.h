// Compares two subtrees by data, ACLs and kinds. Versions and times do not count.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_DIFF_H_
#define PANDO_CLIENTS_CLI_SUBTREE_DIFF_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "cli/output/output.h"
#include "cli/subtree/sorted_tree.h"

namespace pando::cli::subtree {

struct DiffOptions {
  bool no_acls = false;
  bool no_ephemerals = false;
};

// Passes the text of each difference to `print`, in the order of the paths, and returns their
// number. Skips unreadable nodes, and what may be hidden below them.
absl::StatusOr<uint64_t> DiffTrees(SortedTree* a, SortedTree* b, const DiffOptions& options,
                                   Format format,
                                   const std::function<void(std::string_view)>& print);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_DIFF_H_
