// The plans of `rm -r` and `acl set -R`. copy.h applies them.
//
// The servers do both in one request, up to a certain size. So that request is tried first, unless
// the history would not keep what it deletes. Otherwise the descendants go in batches, and the
// topmost node comes last, so that a command that was interrupted can be run again. No batch is
// sent if the plan shows that an ACL would refuse one.
//
// A deletion also deletes the nodes that are created meanwhile, unless they keep coming faster than
// it deletes them. The history records those nodes too. A change of ACLs leaves such nodes alone.
#ifndef PANDO_CLIENTS_CLI_COPY_RECURSIVE_PLAN_H_
#define PANDO_CLIENTS_CLI_COPY_RECURSIVE_PLAN_H_

#include <string>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/copy/plan.h"

namespace pando::cli {

// Only `on_loss`, `atomic_only` and `show_progress` of `options` are used.
absl::Status PlanRecursiveChange(Connection* connection, RecursiveChange change,
                                 const CopyOptions& options, CopyPlan* plan);
// This is a part of ApplyPlan.
absl::Status ApplyRecursiveChange(Connection* connection, CopyPlan* plan);

// Deletes all nodes below `top`, and those of the quotas there. Not atomic.
absl::Status EmptyNamespace(Connection* connection, const std::string& top,
                            subtree::OnLoss on_loss);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_RECURSIVE_PLAN_H_
