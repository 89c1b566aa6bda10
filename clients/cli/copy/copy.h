// Copies, moves and restores subtrees. Each is first planned, which changes nothing, and then
// applied. These functions print nothing but the progress that their options ask for.
#ifndef PANDO_CLIENTS_CLI_COPY_COPY_H_
#define PANDO_CLIENTS_CLI_COPY_COPY_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/copy/plan.h"
#include "cli/subtree/sorted_tree.h"
#include "cli/subtree/source.h"

namespace pando::cli {

// Returns how the source of a copy must be read.
subtree::ReadOptions SourceReadOptions(const CopyOptions& options);

// Makes `top` a copy of `source`, and creates its missing ancestors.
absl::Status PlanCopy(Connection* connection, subtree::SortedTree source, const std::string& top,
                      const CopyOptions& options, CopyPlan* plan);
// Makes `top` what it was at `moment`. Its parent must exist.
absl::Status PlanUndo(Connection* connection, const std::string& top, const subtree::Moment& moment,
                      const CopyOptions& options, CopyPlan* plan);
// Brings back the nodes that were deleted at and below `top` after `moment`, which is a revision or
// a time. Leaves all nodes that exist as they are.
absl::Status PlanUndoOfDeletions(Connection* connection, const std::string& top,
                                 const subtree::Moment& moment, const CopyOptions& options,
                                 CopyPlan* plan);
// The same for the last deletion up to `end_revision`, which is 0 for the present.
absl::Status PlanUndoOfLastDeletion(Connection* connection, const std::string& top,
                                    int64_t end_revision, const CopyOptions& options,
                                    CopyPlan* plan);
// Takes back what the command that has written in `range` has done at and below `top`, also to
// quotas. Leaves alone all other nodes, and those that have been written again since.
absl::Status PlanTakeBack(Connection* connection, const std::string& top,
                          const subtree::RevisionRange& range, const CopyOptions& options,
                          CopyPlan* plan);
// The same for `changes` of this process, without the history. The plan has its source already,
// which is the subtree before them.
absl::Status PlanRollback(Connection* connection, subtree::CommandChanges changes, CopyPlan* plan);
// Copies `from` with its versions and times to the new node `to`, and deletes it.
absl::Status PlanMove(Connection* connection, const std::string& from, const std::string& to,
                      const CopyOptions& options, CopyPlan* plan);

// FAILED_PRECONDITION: a node of the plan's subtrees that is not ephemeral has changed after the
// revision `since`.
absl::Status CheckUnchanged(Connection* connection, const CopyPlan& plan, int64_t since);
// FAILED_PRECONDITION: the plan has failures and must not be applied in part, or the history could
// not take it back.
absl::Status CheckFeasible(const CopyPlan& plan);
// FAILED_PRECONDITION: the plan has the option atomic_only, and is not one transaction.
absl::Status CheckAtomic(const CopyPlan& plan);
// Begins with CheckFeasible. Succeeds if only single nodes fail, which the plan then counts, unless
// it is a move.
absl::Status ApplyPlan(Connection* connection, CopyPlan* plan);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_COPY_H_
