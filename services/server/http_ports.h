// The HTTP ports: Pando's own, and the one that stands in for ZooKeeper's AdminServer.
#ifndef PANDO_SERVER_HTTP_PORTS_H_
#define PANDO_SERVER_HTTP_PORTS_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "admin/http_server.h"
#include "base/status.h"
#include "server/config.h"
#include "zookeeper/admin_commands.h"

namespace pando::server {

using HttpPorts = std::vector<std::unique_ptr<admin::HttpServer>>;
// As HttpServer::Options::commands.
using CommandReply = std::function<void(zookeeper::CommandAnswer)>;
using CommandHandler =
    std::function<void(zookeeper::CommandScope, const std::string& name, CommandReply)>;

// `options` are those of Pando's own port, without its address and commands. If only the other port
// is in use, that is a warning, as it is for a ZooKeeper in an ensemble.
absl::StatusOr<HttpPorts> StartHttpPorts(const Config& config, admin::HttpServer::Options options,
                                         const CommandHandler& commands);

}  // namespace pando::server

#endif  // PANDO_SERVER_HTTP_PORTS_H_
