// A server has up to two HTTP ports: Pando's own, and one that stands in for ZooKeeper's
// AdminServer (--listen-zookeeper-admin).
#ifndef PANDO_MONITORING_HTTP_PORTS_H_
#define PANDO_MONITORING_HTTP_PORTS_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "admin/http_server.h"
#include "base/status.h"
#include "config/config.h"
#include "zookeeper/admin_commands.h"

namespace pando::server {

using HttpPorts = std::vector<std::unique_ptr<admin::HttpServer>>;
// A CommandHandler answers a request for /commands, like HttpServer::Options::commands. It is also
// told which commands the port allows.
using CommandReply = std::function<void(zookeeper::CommandAnswer)>;
using CommandHandler =
    std::function<void(zookeeper::CommandScope, const std::string& name, CommandReply)>;

// Starts the HTTP ports. `options` are those of Pando's own port, without its address and commands.
// If Pando's own port cannot be opened, that is an error. If only the AdminServer's port cannot be
// opened, that is a warning, as it is for a ZooKeeper in an ensemble.
absl::StatusOr<HttpPorts> StartHttpPorts(const Config& config, admin::HttpServer::Options options,
                                         const CommandHandler& commands);

}  // namespace pando::server

#endif  // PANDO_MONITORING_HTTP_PORTS_H_
