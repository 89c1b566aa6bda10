// Compares a source with a target, and adds the writes and steps to a CopyPlan.
#ifndef PANDO_CLIENTS_CLI_COPY_PLANNER_H_
#define PANDO_CLIENTS_CLI_COPY_PLANNER_H_

#include <cstdint>

#include "absl/status/status.h"
#include "cli/copy/node_plan.h"
#include "cli/copy/plan.h"
#include "cli/subtree/sorted_tree.h"

namespace pando::cli {

// In both, `permissions_above` are this client's on the parent of the topmost node, and the trees
// have their namespaces, ACLs and unreadable nodes.

// Makes `target` like the plan's source. It has no nodes if its top does not exist.
absl::Status PlanWrites(subtree::SortedTree* target, const TargetCaller& caller,
                        uint32_t permissions_above, CopyPlan* plan);
// Deletes the plan's source after the other writes, for a move.
absl::Status PlanSourceRemoval(const TargetCaller& caller, uint32_t permissions_above,
                               CopyPlan* plan);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_PLANNER_H_
