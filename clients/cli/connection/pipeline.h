// RunPipeline: sends many operations in order over the Pipeline of the C++ client.
#ifndef PANDO_CLIENTS_CLI_CONNECTION_PIPELINE_H_
#define PANDO_CLIENTS_CLI_CONNECTION_PIPELINE_H_

#include <functional>
#include <optional>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "pando/v1/tree.pb.h"

namespace pando::cli {

// The source of operations, and the receiver of results. Both are called by the thread that calls
// RunPipeline.
struct PipelineTraffic {
  // Returns the next operation (its request_id is ignored); nullopt: none at present. Called again
  // after each result, which may cause more operations.
  std::function<std::optional<v1::PipelineOperation>()> next;
  // Receives the results in the order of the operations. An error stops the pipeline.
  std::function<absl::Status(const v1::PipelineOperation&, const v1::PipelineResult&)> on_result;
  // The operations are reads, and must see what earlier calls have seen.
  bool reads = false;
};

// Returns when there are no more operations and all are answered. At most 4,096 operations with 16
// MiB are unanswered at a time. If the stream breaks, or an operation fails with a temporary error
// (no leader, overload), all unanswered operations are sent again, in order. So an operation may be
// applied twice, and must be idempotent.
absl::Status RunPipeline(Connection* connection, const PipelineTraffic& traffic);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_PIPELINE_H_
