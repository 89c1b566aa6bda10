// A server's description has its settings, and whom it trusts.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_DESCRIPTION_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_DESCRIPTION_H_

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "pando/v1/cluster.pb.h"

namespace pando::cli {

// Returns UNIMPLEMENTED for a server before release 0.5.0.
absl::StatusOr<v1::DescribeServerResponse> AskDescription(Connection* connection);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_DESCRIPTION_H_
