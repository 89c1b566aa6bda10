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

// `has_session`: heartbeats find a dead connection, and the session decides what to retry. Without
// one, the channel sends pings, and repeats requests that no server has received.
std::shared_ptr<grpc::Channel> OpenChannel(const std::string& endpoint,
                                           const std::optional<Tls>& tls,
                                           std::chrono::milliseconds connect_timeout,
                                           bool has_session);

// `identities`: SCHEME:CREDENTIAL each.
void AddIdentities(const std::vector<std::string>& identities, grpc::ClientContext* context);

}  // namespace pando::client::internal

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_CHANNEL_H_
