// Deletes a subtree, or sets its ACLs, when it is too large for one command.
//
// Both first read the subtree, and change nothing if they see that an ACL would refuse a part. They
// then say on stderr that the change is not atomic, send it in batches with a progress bar, and
// continue on another server if theirs fails. The topmost node comes last, so that a command that
// was interrupted can be run again.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_BATCHES_H_
#define PANDO_CLIENTS_CLI_SUBTREE_BATCHES_H_

#include <cstdint>
#include <functional>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/subtree/command_changes.h"
#include "pando/v1/tree.pb.h"

namespace pando::cli {

using OnFirstBatch = std::function<void(const subtree::ChangeSelector&)>;

// Returns the number of nodes deleted. Also deletes nodes that are created meanwhile, unless they
// keep coming faster than it deletes them. Calls `on_begin`, if it is set, before the first
// deletion.
absl::StatusOr<int64_t> DeleteInBatches(Connection* connection, const v1::DeleteRequest& request,
                                        OnFirstBatch on_begin = nullptr);

// Returns the response for the topmost node. Leaves alone the descendants that have the ACL
// already, and those that are created meanwhile.
absl::StatusOr<v1::SetAclResponse> SetAclInBatches(Connection* connection,
                                                   const v1::SetAclRequest& request);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_SUBTREE_BATCHES_H_
