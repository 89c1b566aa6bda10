// Responses with JSON, and errors. An error has the API's reason, or one of the console's own:
//
//   {"reason": "BAD_VERSION", "message": "…", "metadata": {"path": "/a", "actual_version": "4"}}
#ifndef PANDO_CLIENTS_CLI_CONSOLE_RESPONSES_H_
#define PANDO_CLIENTS_CLI_CONSOLE_RESPONSES_H_

#include <string>

#include "cli/connection/server_error.h"
#include "cli/console/http.h"
#include "cli/output/output.h"

namespace pando::cli::console {

Response JsonResponse(const Json& json, int status = 200);

Json ErrorJson(const ServerError& error);
// The status follows from the reason, or else from gRPC's code.
Response ErrorResponse(const ServerError& error);
Response ErrorResponse(std::string reason, std::string message);
// Returns INVALID_ARGUMENT with the message of `status`.
Response Invalid(const absl::Status& status);

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_RESPONSES_H_
