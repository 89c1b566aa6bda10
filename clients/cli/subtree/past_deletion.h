// Finds a deletion in the history, and reads the nodes that it has deleted.
//
// A large subtree, or any subtree that a ZooKeeper client deletes, is deleted in many requests,
// children first. They are grouped into deletions as follows. A command's requests share its
// session. An application's session outlasts many deletions, which are therefore separated at
// pauses. Requests without a session belong together only if one deletes the children of a node
// that another deletes. Ephemeral nodes, and the containers and TTL nodes that the ensemble has
// deleted, do not count.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_PAST_DELETION_H_
#define PANDO_CLIENTS_CLI_SUBTREE_PAST_DELETION_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/subtree/sorted_tree.h"
#include "pando/v1/history.pb.h"

namespace pando::cli::subtree {

// A deletion that goes on to delete a node's parent may pause this long, as during a failover.
inline constexpr int64_t kPauseBeforeParentMsMax = 60'000;

struct PastDeletion {
  int64_t after = 0;  // its first request has a revision above this one
  // The revision of its last request. 0: it ends when the topmost node is deleted, if ever.
  int64_t through = 0;
  std::set<std::string> authors = {};  // as by AuthorKey; empty: any

  // FindDeletions also sets the following.
  v1::Author author = {};  // of its last request, unless `authors` is empty
  int64_t first_time_ms = 0;
  int64_t last_time_ms = 0;
  uint64_t missing = 0;      // its nodes that neither its author nor a command has re-created
  std::string example = {};  // the missing node that was deleted last
};

// The history lacks the deletions of some children of a node (deletion_gaps.h).
struct DeletionGap {
  std::string parent;
  uint64_t children = 0;
};

// The changes that a user may mean who asks to undo a subtree without saying which change. Both
// lists have the newest first.
struct UndoCandidates {
  // The last deletion, followed by every earlier one whose nodes are still missing.
  std::vector<PastDeletion> deletions;
  // The last write of each command that has overwritten nodes, or created them with a plan, unless
  // a command has deleted something since. All writes without a session count as one command.
  std::vector<v1::HistoryEntry> writes;
  int64_t history_start_ms = 0;  // 0: no change was ever dropped
};

// Looks at `top`, and with `recursive` also below it, up to `end_revision`. With `only_last`, it
// finds only the last deletion.
absl::StatusOr<UndoCandidates> FindDeletions(Connection* connection, const std::string& top,
                                             bool recursive, int64_t end_revision, bool only_last);

// Fills `tree` with the deleted nodes as they were when they were deleted, and with those of their
// ancestors that were deleted later. No other node is included, so `tree` may lack its top node.
// Sets `*gaps` to the places where the history may lack further nodes of the deletion.
absl::Status ReadDeletedNodes(Connection* connection, const std::string& top, bool recursive,
                              const PastDeletion& deletion, const ReadOptions& options,
                              SortedTree* tree, std::vector<DeletionGap>* gaps);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_PAST_DELETION_H_
