// Finds out what else a user may mean who asks to undo "the last deletion" of a subtree, in which
// applications and other people have gone on writing.
//
// If an application has made the last deletion, its rivals are all earlier deletions whose nodes
// are still missing, all overwrites by hand, and all later overwrites. A deletion by hand is more
// likely the mistake. Its rivals are only earlier deletions of its size or more, and later
// overwrites that are not the routine of an application.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_RIVAL_CHANGES_H_
#define PANDO_CLIENTS_CLI_SUBTREE_RIVAL_CHANGES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/subtree/past_deletion.h"

namespace pando::cli::subtree {

// Returns a sentence for each of the most likely rivals, with the option that undoes it.
// REQUIRES: FindLastDeletion has returned `last`.
absl::StatusOr<std::vector<std::string>> DescribeRivals(Connection* connection,
                                                        const std::string& top, bool recursive,
                                                        const PastDeletion& last);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_RIVAL_CHANGES_H_
