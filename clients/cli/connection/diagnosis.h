// Diagnose: finds out why there is no connection to an endpoint.
//
// gRPC reports only that a connection has failed. This connects again, and tells apart an unknown
// host, a refused connection, a silent or full server, a port with another protocol, and TLS.
#ifndef PANDO_CLIENTS_CLI_CONNECTION_DIAGNOSIS_H_
#define PANDO_CLIENTS_CLI_CONNECTION_DIAGNOSIS_H_

#include <chrono>
#include <string>

#include "cli/connection/obstacle.h"
#include "cli/connection/tls_options.h"

namespace pando::cli {

// Opens up to three connections, one after the other, and returns by about `deadline`.
// `material`: the contents of the files in `options`.
Obstacle Diagnose(const std::string& endpoint, const TlsOptions& options,
                  const tls::Material& material, std::chrono::steady_clock::time_point deadline);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_DIAGNOSIS_H_
