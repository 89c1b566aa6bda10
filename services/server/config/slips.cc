#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/scheme.h"
#include "base/host_name.h"
#include "base/quantity.h"
#include "base/text.h"
#include "config/administrators.h"
#include "config/flags.h"
#include "model/limits.h"
#include "process/memory_limit.h"

namespace pando::server {
namespace {

bool IsLoopback(const std::string& host) {
  const std::string canonical = base::CanonicalHost(host);
  return canonical == "localhost" || canonical == "::1" || canonical.starts_with("127.");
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
         ", which has no TLS: use --listen-zookeeper-tls");
  }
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
