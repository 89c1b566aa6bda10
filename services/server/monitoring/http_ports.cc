#include "monitoring/http_ports.h"

#include <utility>

#include "base/log.h"

namespace pando::server {

absl::StatusOr<HttpPorts> StartHttpPorts(const Config& config, admin::HttpServer::Options options,
                                         const CommandHandler& commands) {
  using zookeeper::CommandScope;
  HttpPorts ports;
  options.tls_is_optional = config.tls_optional.http;
  const auto start = [&](const Address& address) {
    options.listen_address = address.ToString();
    const CommandScope scope =
        config.ports.zookeeper_admin == address ? CommandScope::kAll : CommandScope::kEnabledWords;
    options.commands = [=](const std::string& name, const admin::HttpServer::Reply& reply) {
      commands(scope, name, [reply](zookeeper::CommandAnswer answer) {
        reply({answer.status, answer.type, std::move(answer.body)});
      });
    };
    absl::StatusOr<std::unique_ptr<admin::HttpServer>> port = admin::HttpServer::Start(options);
    if (!port.ok()) return port.status();
    ports.push_back(*std::move(port));
    return absl::OkStatus();
  };
  // The budget of file descriptors has one share for HTTP, so two ports get half of it each.
  const bool has_http = config.ports.listens_to_http;
  const bool has_admin = config.ports.zookeeper_admin &&
                         (!has_http || *config.ports.zookeeper_admin != config.ports.http.listen);
  if (has_http && has_admin) options.connections_max /= 2;
  if (has_http) PANDO_RETURN_IF_ERROR(start(config.ports.http.listen));
  if (!has_admin) return ports;
  options.tls = nullptr;
  options.only_commands = true;
  if (const absl::Status started = start(*config.ports.zookeeper_admin); !started.ok()) {
    base::Log(base::Severity::kWarning, "going on without --listen-zookeeper-admin",
              {{"error", static_cast<std::string>(started.message())}});
  }
  return ports;
}

}  // namespace pando::server
