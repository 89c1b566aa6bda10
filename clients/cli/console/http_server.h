// HttpServer: HTTP/1.1, plain or under TLS (docs/decisions/0029).
//
// Each connection has a thread, on which the handler and its Stream may block. One more thread
// accepts connections, and cancels the streams of clients that have gone.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_HTTP_SERVER_H_
#define PANDO_CLIENTS_CLI_CONSOLE_HTTP_SERVER_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "cli/console/http.h"
#include "tls/material.h"

namespace pando::cli::console {

// Further connections are closed at once. Leaves room within the usual 1,024 file descriptors.
inline constexpr unsigned kConnectionsMax = 500;

class HttpServer {
 public:
  struct Options {
    std::string address;  // HOST:PORT; port 0: any free one
    tls::Files https;     // read again when they change; without a certificate: plain HTTP
    // For a whole request to arrive, and for a whole response or a part of a stream to be read.
    std::chrono::milliseconds client_timeout{0};
    std::function<Response(const Request&)> handle;  // called by many threads at once
  };

  // UNAVAILABLE: it cannot listen. INVALID_ARGUMENT: the certificates cannot be used.
  static absl::StatusOr<std::unique_ptr<HttpServer>> Start(Options options);
  // Closes all connections, and waits for the handlers that are running.
  ~HttpServer();

  int port() const;

 private:
  class Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);

  const std::unique_ptr<Impl> impl_;
};

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_HTTP_SERVER_H_
