// Makes the plans whose source is the past of their target. copy.h applies them.
#ifndef PANDO_CLIENTS_CLI_COPY_UNDO_H_
#define PANDO_CLIENTS_CLI_COPY_UNDO_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/copy/plan.h"
#include "cli/subtree/source.h"

namespace pando::cli {

// Makes `top` what it was at `moment`. Its parent must exist.
absl::Status PlanUndo(Connection* connection, const std::string& top, const subtree::Moment& moment,
                      const CopyOptions& options, CopyPlan* plan);
// Brings back the nodes that were deleted at and below `top` after `moment`, which is a revision or
// a time. Leaves all nodes that exist as they are.
absl::Status PlanUndoOfDeletions(Connection* connection, const std::string& top,
                                 const subtree::Moment& moment, const CopyOptions& options,
                                 CopyPlan* plan);

struct DeletionChoice {
  // The user means the last deletion up to this revision. 0: the user has not said which.
  int64_t revision = 0;
  bool is_preview = false;  // The plan will only be shown.
  std::string reach = {};   // the options for the commands of the candidates, as in take_back.h
};
// Like PlanUndoOfDeletions, for a single deletion. If it is unclear which change the user means,
// this fails, and the plan's warnings list the candidates with their commands. But a preview, and a
// user who accepts Risk::kSurprise, get the plan for the last deletion.
absl::Status PlanUndoOfDeletion(Connection* connection, const std::string& top,
                                const DeletionChoice& choice, const CopyOptions& options,
                                CopyPlan* plan);
// Takes back what the selected changes have done at and below `top`, also to
// quotas. Leaves alone all other nodes, and those that have been written again since.
absl::Status PlanTakeBack(Connection* connection, const std::string& top,
                          const subtree::ChangeSelector& selector, const CopyOptions& options,
                          CopyPlan* plan);
// Like PlanTakeBack, for `changes` that this process has made itself, so it needs no history.
// REQUIRES: the plan's source is the subtree as it was before these changes.
absl::Status PlanRollback(Connection* connection, subtree::CommandChanges changes, CopyPlan* plan);

// Adds a concern if `plan` takes back a finished move to the path `copy`, and other clients have
// written at or below `copy` since.
absl::Status JudgeUseOfCopy(Connection* connection, const std::string& copy, CopyPlan* plan);
// Returns how many nodes are still as a client has written them, after `plan` has been applied.
absl::StatusOr<uint64_t> CountKeptNodes(Connection* connection, const CopyPlan& plan);
// Fails if the command that `plan` has taken back has written more since the plan was begun.
absl::Status CheckCommandHasEnded(Connection* connection, const CopyPlan& plan);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_UNDO_H_
