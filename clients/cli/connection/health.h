// The standard health check of gRPC servers (grpc.health.v1.Health).
#ifndef PANDO_CLIENTS_CLI_CONNECTION_HEALTH_H_
#define PANDO_CLIENTS_CLI_CONNECTION_HEALTH_H_

#include "absl/status/status.h"
#include "cli/connection/connection.h"

namespace pando::cli {

// Asks one server once. `*serving` is set if the call succeeds.
grpc::Status AskHealth(const std::shared_ptr<grpc::Channel>& channel, grpc::ClientContext* context,
                       bool* serving);

// Returns OK if the first server that answers can serve, and FAILED_PRECONDITION if it cannot.
absl::Status CheckHealth(ConnectionOptions options);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_HEALTH_H_
