// Channels to one server, and the credentials of calls. Internal: shared with the command line.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_CHANNEL_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_CHANNEL_H_

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "pando/client/options.h"

namespace pando::client::internal {

// One address of an endpoint.
struct Address {
  // Returns "name:7400 (10.0.0.1:7400)", or only the endpoint.
  std::string Text() const { return ip.empty() ? endpoint : endpoint + " (" + ip + ")"; }
  friend bool operator==(const Address&, const Address&) = default;

  std::string endpoint;      // HOST:PORT
  std::string ip = {};       // IP:PORT; empty if the endpoint needs no lookup, or that has failed
  std::string problem = {};  // why the lookup has failed
};

// With `has_session`, the session's heartbeats detect a dead connection, and the session decides
// what to retry. Otherwise the channel sends pings, and repeats requests that no server has
// received. The endpoint of `address` is the authority, and the name in the certificate.
std::shared_ptr<grpc::Channel> OpenChannel(const Address& address, const std::optional<Tls>& tls,
                                           std::chrono::milliseconds connect_timeout,
                                           bool has_session, const Interceptors& interceptors);

// Converts a deadline to the wall clock, which gRPC uses.
std::chrono::system_clock::time_point WallDeadline(std::chrono::steady_clock::time_point deadline);

// `identities`: SCHEME:CREDENTIAL each.
void AddIdentities(const std::vector<std::string>& identities, grpc::ClientContext* context);

}  // namespace pando::client::internal

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_CHANNEL_H_
