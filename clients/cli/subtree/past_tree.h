// Reconstructs a subtree as it was at a revision.
//
// A node that has not changed since is as a Walk finds it. For any other, its first later change
// tells how it was. The change log does not repeat data that an earlier change nearby has, so that
// is looked up by reading backwards from the revision. The paths of changed nodes take memory.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_PAST_TREE_H_
#define PANDO_CLIENTS_CLI_SUBTREE_PAST_TREE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/subtree/sorted_tree.h"

namespace pando::cli::subtree {

// Leaves `tree` without nodes if `top` did not exist. A node's next_sequence is the highest that it
// has had up to now, so that a copy never repeats a number. REQUIRES: the connection has seen
// `revision`.
absl::Status ReadPastTree(Connection* connection, const std::string& top, int64_t revision,
                          const ReadOptions& options, SortedTree* tree);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_PAST_TREE_H_
