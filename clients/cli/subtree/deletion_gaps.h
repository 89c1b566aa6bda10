// Finds out whether the history lacks a part of a deletion.
//
// A full change log drops its oldest deletions. It drops those of short-lived sequential nodes
// sooner, unless they were deleted by a command, or in one request with their parent. A dropped
// deletion leaves a trace: the Stat of the parent counts more deleted children than the history
// has. Ephemeral children and old deletions leave the same trace, so a parent is reported only if
// the log has dropped changes from the time of the deletion, and its children have changed since it
// began.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_DELETION_GAPS_H_
#define PANDO_CLIENTS_CLI_SUBTREE_DELETION_GAPS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/subtree/past_deletion.h"
#include "pando/v1/history.pb.h"

namespace pando::cli::subtree {

// What the history has of a deletion.
struct KnownRequests {
  // REQUIRES: the entries are the deletion's own, oldest first.
  void Add(const v1::HistoryEntry& entry);

  int64_t first_revision = 0;  // 0: the history has none
  int64_t last_revision = 0;
  int64_t first_time_ms = 0;
  // The oldest session of the requests. It is 0 if one of them had none.
  int64_t oldest_session = INT64_MAX;
  bool are_of_commands = true;
  bool has_subtree = false;  // One request has deleted a node together with a child.
};

// Returns the gaps that `deletion` may have at or below `top`. It is open if the user has asked for
// all that was deleted after a revision.
absl::StatusOr<std::vector<DeletionGap>> FindDeletionGaps(Connection* connection,
                                                          const std::string& top,
                                                          const PastDeletion& deletion,
                                                          bool is_open, const KnownRequests& known);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_DELETION_GAPS_H_
