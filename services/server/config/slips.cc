#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/quantity.h"
#include "base/text.h"
#include "config/administrators.h"
#include "config/flags.h"
#include "model/limits.h"
#include "process/memory_limit.h"

namespace pando::server {
namespace {

// Returns the flags of the ports that other machines can reach without TLS.
std::vector<std::string> FindUnencryptedPorts(const Config& config) {
  const Ports& ports = config.ports;
  const bool has_tls = !config.client_tls.certificate.empty();
  std::vector<std::string> flags;
  const auto add = [&](const char* flag, const Address& listen) {
    if (!IsLoopback(listen.host)) flags.push_back(absl::StrCat(flag, " ", listen.ToString()));
  };
  const Config::TlsOptional& optional = config.tls_optional;
  if (!has_tls || optional.client) add("--listen-client", ports.client.listen);
  if (config.peer_tls.certificate.empty() || optional.peer) add("--listen-peer", ports.peer.listen);
  if (!has_tls || !config.http_uses_tls || optional.http) add("--listen-http", ports.http.listen);
  // With --tls-client-ca, this port has a warning of its own.
  if (config.client_tls.ca.empty()) add("--listen-zookeeper", ports.zookeeper.listen);
  if (ports.zookeeper_admin) add("--listen-zookeeper-admin", *ports.zookeeper_admin);
  return flags;
}

void WarnOfOptionalCertificates(Config* config) {
  const auto warn = [&](bool is_optional, const std::string& ca, const char* ca_flag,
                        const char* port) {
    if (!is_optional || ca.empty()) return;
    config->warnings.push_back(absl::StrCat(ca_flag, " keeps nobody out while --tls-optional has ",
                                            port, ": a caller without TLS needs no certificate"));
  };
  const Config::TlsOptional& optional = config->tls_optional;
  warn(optional.client, config->client_tls.ca, "--tls-client-ca", "client");
  warn(optional.peer, config->peer_tls.ca, "--peer-tls-ca", "peer");
  warn(optional.http, config->http_client_ca, "--http-tls-client-ca", "http");
}

void WarnOfOpenPorts(Config* config) {
  WarnOfOptionalCertificates(config);
  if (const std::vector<std::string> flags = FindUnencryptedPorts(*config); !flags.empty()) {
    config->warnings.push_back(absl::StrCat("other machines can reach this server without TLS (",
                                            absl::StrJoin(flags, ", "),
                                            "): see docs/production.md"));
  }
  const Ports& ports = config->ports;
  const bool has_remote_clients = !IsLoopback(ports.client.listen.host) ||
                                  !IsLoopback(ports.zookeeper.listen.host) ||
                                  (ports.zookeeper_tls && !IsLoopback(ports.zookeeper_tls->host));
  if (has_remote_clients && acl::Allows(config->access.administrators, model::kAdmin, {})) {
    config->warnings.emplace_back(
        "other machines can reach this server, and every client is an administrator, who can take "
        "a backup of all data or remove members: set --super-digest or --admin-identity");
  }
}

}  // namespace

void WarnOfLikelyMistakes(ParsedFlags* parsed) {
  Config& config = parsed->config;
  const auto warn = [&](const auto&... parts) {
    config.warnings.push_back(absl::StrCat(parts...));
  };
  for (const auto& [port, flag] :
       {std::pair(&config.ports.client, "listen-client"),
        std::pair(&config.ports.peer, "listen-peer"), std::pair(&config.ports.http, "listen-http"),
        std::pair(&config.ports.zookeeper, "listen-zookeeper")}) {
    if (parsed->given.contains(flag)) continue;
    if (IsLoopback(port->advertise.host) && port->advertise.port == port->listen.port) continue;
    // If there is a ZooKeeper port with TLS, --advertise-zookeeper names that port, so it need not
    // match --listen-zookeeper.
    if (port == &config.ports.zookeeper && config.ports.zookeeper_tls) continue;
    warn("others are told to connect to ", port->advertise.ToString(),
         ", but this server listens only on ", port->listen.ToString(), ": set --", flag);
  }
  if (!config.client_tls.ca.empty() && !IsLoopback(config.ports.zookeeper.listen.host)) {
    warn("--tls-client-ca does not protect --listen-zookeeper ",
         config.ports.zookeeper.listen.ToString(),
         config.tls_optional.zookeeper ? ", which also takes plaintext" : ", which has no TLS",
         ": use --listen-zookeeper-tls");
  }
  // A rehearsal reports only how the server would differ from the ZooKeeper that it replaces.
  if (config.action != Config::Action::kRehearse) WarnOfOpenPorts(&config);
  for (const model::AclEntry& entry : config.access.administrators) {
    const std::string& id = entry.identity.id;
    if (entry.identity.scheme != acl::kX509Scheme) continue;
    if (config.client_tls.ca.empty()) {
      warn("--admin-identity ", base::Quoted("x509:" + id),
           " has no effect without --tls-client-ca");
    } else if (!IsSubjectAsShown(id)) {
      warn("--admin-identity ", base::Quoted("x509:" + id),
           " matches no certificate: write the subject as 'pando whoami' prints it");
    }
  }
  // Only --join-as learner gets a warning. A server that forms an ensemble is a voter, so --join-as
  // voter may be given to all servers alike.
  if (parsed->given.contains("join-as") && !config.replica.joins_as_voter && config.join.empty())
    warn("--join-as learner has no effect without --join: this server is a voter");
  if (parsed->given.contains("restore-above"))
    warn("--restore-above has no effect without --restore");
  const MemoryLimit memory = FindMemoryLimit();
  if (!config.tree_bytes_derived && config.tree_bytes_max > memory.bytes / 2) {
    warn("--max-tree-bytes ", base::FormatBytes(config.tree_bytes_max), " is more than half of ",
         memory.source, " (", memory.bytes / model::kMiB, "MiB): the server can run out of memory");
  }
}

}  // namespace pando::server
