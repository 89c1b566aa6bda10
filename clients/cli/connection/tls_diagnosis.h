// DiagnoseTls: explains why TLS prevents a connection.
//
// gRPC reports only that a connection has failed. This repeats the handshake and checks each step.
// It only produces messages: gRPC decides which certificates to trust.
#ifndef PANDO_CLIENTS_CLI_CONNECTION_TLS_DIAGNOSIS_H_
#define PANDO_CLIENTS_CLI_CONNECTION_TLS_DIAGNOSIS_H_

#include <optional>
#include <string>

#include "cli/connection/blocking_socket.h"
#include "cli/connection/obstacle.h"
#include "cli/connection/tls_options.h"

namespace pando::cli {

// Shakes hands on `socket`, which must not be used afterwards. Returns nullopt if the server does
// not answer in TLS. `ssl` must not verify the server, so that the handshake ends even with an
// invalid certificate and this can say what is wrong.
std::optional<Obstacle> DiagnoseTls(BlockingSocket* socket, tls::Connection ssl,
                                    const std::string& endpoint, const TlsOptions& options,
                                    const tls::Material& material);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_TLS_DIAGNOSIS_H_
