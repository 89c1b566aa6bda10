// Acceptor: accepts a port's connections and hands them to gRPC.
//
// gRPC 1.51 does not limit connections, keeps silent ones for minutes, and stops accepting for good
// once it has run out of file descriptors (CVE-2023-4785). The acceptor limits connections, closes
// those that send nothing, and logs clients that use TLS on a plaintext port or the other way
// round. Thread-safe; has a thread of its own.
//
//   accept ──► first byte ──► within the limits? ──► TLS as expected? ──► gRPC
#ifndef PANDO_TRANSPORT_ACCEPTOR_H_
#define PANDO_TRANSPORT_ACCEPTOR_H_

#include <grpcpp/server_builder.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "base/status.h"
#include "base/time.h"
#include "frontend/connection_limit.h"
#include "net/refusals.h"
#include "transport/open_connections.h"
#include "transport/server_tls.h"

namespace pando::transport {

class Acceptor {
 public:
  struct Options {
    std::string address;       // HOST:PORT; port 0 picks a free one
    ServerTls* tls = nullptr;  // null for plaintext; must outlive the acceptor and the gRPC server
    bool tls_is_optional = false;  // with `tls`, the port also takes plaintext
    frontend::ConnectionLimit connections{1};
    std::function<base::Instant()> now;
    net::Refusals* refusals = nullptr;  // must outlive the acceptor; also names the port
  };

  // Binds and listens, but accepts nothing before Start. Returns UNAVAILABLE, with the address and
  // the reason, if it cannot listen.
  static absl::StatusOr<std::unique_ptr<Acceptor>> Listen(Options options);
  ~Acceptor();

  // Registers the acceptor with the gRPC server that will get the connections. Must be called once,
  // before Start.
  void AddTo(grpc::ServerBuilder* builder);
  // Starts to accept. REQUIRES: the gRPC server is running, and is not shut down before Stop().
  // Must be called at most once.
  void Start();
  // Closes the port. Connections that gRPC already has stay open.
  void Stop();

  int port() const;
  // Number of open connections.
  size_t connections() const;
  // Returns how many of them have begun without TLS.
  size_t plaintext_connections() const;
  // For the check of each call. Valid as long as the acceptor.
  OpenConnections* open_connections();

 private:
  class Core;
  explicit Acceptor(std::unique_ptr<Core> core);

  const std::unique_ptr<Core> core_;
};

}  // namespace pando::transport

#endif  // PANDO_TRANSPORT_ACCEPTOR_H_
