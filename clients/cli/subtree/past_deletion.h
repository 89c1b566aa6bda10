// Finds a deletion in the history, and reads the nodes that it has deleted.
//
// A large subtree, and any that a ZooKeeper client deletes, goes in many requests, children first.
// Those of a bulk command share its session. Others are told by their author and their times.
// Ephemeral nodes, and the containers and TTL nodes that the ensemble has deleted, do not count.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_PAST_DELETION_H_
#define PANDO_CLIENTS_CLI_SUBTREE_PAST_DELETION_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/subtree/sorted_tree.h"
#include "pando/v1/history.pb.h"

namespace pando::cli::subtree {

struct PastDeletion {
  int64_t after = 0;  // its first request has a revision above this one
  // The revision of its last request. 0: it ends when the topmost node is deleted, if ever.
  int64_t through = 0;
  std::optional<v1::Author> author = std::nullopt;  // nullopt: any

  // FindLastDeletion also sets the following.
  int64_t first_time_ms = 0;
  int64_t last_time_ms = 0;
  // The author has deleted other nodes shortly before, after this revision. 0: it has not.
  int64_t earlier_after = 0;
  // The history begins so shortly before the deletion that it may lack the first requests.
  bool may_be_cut_off = false;
};

// Returns the last deletion at `top`, or with `recursive` also below it, up to `end_revision`,
// which is 0 for the present. FAILED_PRECONDITION: the history has none.
absl::StatusOr<PastDeletion> FindLastDeletion(Connection* connection, const std::string& top,
                                              bool recursive, int64_t end_revision);

// Fills `tree` with the deleted nodes as they were when they were deleted, and with those of their
// ancestors that were deleted later. It lacks all other nodes, and may so lack its top.
absl::Status ReadDeletedNodes(Connection* connection, const std::string& top, bool recursive,
                              const PastDeletion& deletion, const ReadOptions& options,
                              SortedTree* tree);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_PAST_DELETION_H_
