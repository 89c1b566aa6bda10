// Sends the writes of a CopyPlan.
#ifndef PANDO_CLIENTS_CLI_COPY_PLAN_WRITER_H_
#define PANDO_CLIENTS_CLI_COPY_PLAN_WRITER_H_

#include <functional>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/copy/plan.h"
#include "cli/copy/writer.h"

namespace pando::cli {

// Gets each write that succeeds, unless the plan is atomic. An error stops the writes.
using OnWritten = std::function<absl::Status(const Write&, const WriteReport&)>;

// An atomic plan succeeds or fails as a whole. Of another, a node that the server refuses is added
// to the plan's failures, and the others are written. But a move sends no further writes after a
// failure, and its source is left to WriteSourceRemovals. Both set the plan's `written` and
// `is_settled`.
absl::Status WritePlan(Connection* connection, CopyPlan* plan, const OnWritten& on_written = {});
absl::Status WriteSourceRemovals(Connection* connection, CopyPlan* plan,
                                 const OnWritten& on_written);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_PLAN_WRITER_H_
