// The part of a configuration that says who the server is, and where it and its peers listen.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/host_name.h"
#include "base/text.h"
#include "migration/draft.h"
#include "model/limits.h"

namespace pando::migration {
namespace {

// Pando's ports for clients, peers, HTTP and ZooKeeper follow one another. Further servers on a
// machine get them in steps, as from `pando dev`.
constexpr int kFirstPort = 7400;
constexpr int kPortStep = 10;
// ZooKeeper's defaults.
constexpr int kAdminServerPort = 8080;
constexpr int kPrometheusPort = 7000;

bool IsOnThisMachine(const base::Address& address) {
  const std::string host = base::CanonicalHost(address.host);
  return address.is_wildcard() || host == "localhost" || host == "::1" || host.starts_with("127.");
}

// How many servers with lower ids share the machine of this one.
int PlaceOnMachine(const ZooConfig& config) {
  const ZooServer* const own = config.own();
  if (own == nullptr) return 0;
  return static_cast<int>(std::ranges::count_if(config.servers(), [&](const ZooServer& other) {
    return other.id < own->id && (base::SameHost(other.peer.host, own->peer.host) ||
                                  (IsOnThisMachine(other.peer) && IsOnThisMachine(own->peer)));
  }));
}

// Java's 0.0.0.0 includes IPv6.
base::Address ForFamilyOf(const ZooServer* own, base::Address listen) {
  const bool ipv6 = own != nullptr && own->peer.host.find(':') != std::string::npos;
  if (ipv6 && listen.is_wildcard()) listen.host = "::";
  return listen;
}

base::Address Reachable(base::Address address, const Draft& draft) {
  if (address.is_wildcard()) address.host = draft.options.host;
  return address;
}

absl::Status ConvertMembers(const ZooServer& own, Draft* draft) {
  for (const ZooServer& server : draft->from.servers()) {
    if (std::cmp_equal(server.id, server.pando_id.value())) continue;
    draft->Differs(absl::StrCat("server.", server.id),
                   absl::StrCat("server ", server.id, " becomes server ", server.pando_id.value(),
                                ": Pando's ids are 1 to ", kServerIdMax));
  }
  std::vector<std::string> voters;
  for (const ZooServer& server : draft->from.servers()) {
    const std::string key = absl::StrCat("server.", server.id);
    const std::string peer = Reachable(server.peer, *draft).ToString();
    if (server.peer.is_wildcard() && draft->options.is_manual) {
      draft->Warn(absl::StrCat(key, " has no host name, so it is ", peer,
                               " here. All servers need the same list: see --host"));
    }
    if (server.more_addresses) draft->Differs(key, "only its first address is carried");
    if (!server.observer) {
      voters.push_back(own.observer ? peer : absl::StrCat(server.pando_id.value(), "=", peer));
    } else if (&server != &own) {
      draft->omitted[key] = "an observer joins by itself, as a learner";
    }
  }
  if (voters.empty() || voters.size() > model::kVotersMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        voters.size(), " servers are not observers, but an ensemble of Pando has 1 to ",
        model::kVotersMax, " voters: change the lines server.N"));
  }
  if (draft->from.HasPendingReconfig()) {
    draft->Differs("dynamicConfigFile",
                   "the file .dynamic.next beside zoo.cfg has other members, so a reconfig has not "
                   "ended on this server: let ZooKeeper run until it has");
  }
  base::Address listen = own.peer;
  if (draft->from.TakeFlag("quorumListenOnAllIPs")) listen.host = "0.0.0.0";
  if (draft->is_standalone) {
    draft->to.replaced.listen_peer_if_joined = ForFamilyOf(&own, listen);
  } else {
    draft->Set("listen-peer", ForFamilyOf(&own, listen).ToString());
  }
  if (own.election && !draft->is_standalone) {
    draft->to.replaced.listen_election = ForFamilyOf(&own, {listen.host, own.election->port});
  }
  draft->Set("advertise-peer", Reachable(own.peer, *draft).ToString());
  draft->Set(own.observer ? "join" : "initial-cluster", absl::StrJoin(voters, ","));
  if (own.observer && draft->options.is_manual) {
    draft->Warn(
        "this observer joins as a learner and gets the data from the voters: restore no backup "
        "for it");
  }
  return absl::OkStatus();
}

// ZooKeeper 3.5 to 3.9 runs its AdminServer by default, and 3.10 does not. If the release is not
// known, only a setting of the AdminServer shows that someone wants it.
bool HasAdminServer(Draft* draft) {
  ZooConfig& from = draft->from;
  if (from.Find("admin.enableServer") != nullptr)
    return from.TakeFlag("admin.enableServer") && !draft->IsRelease34();
  const std::string release = draft->options.release + ".";
  if (release != ".") return release[2] >= '5' && release[3] == '.';
  if (from.Find("admin.serverPort") != nullptr || from.Find("admin.serverAddress") != nullptr)
    return true;
  draft->Warn(
      "the AdminServer is off, as in ZooKeeper 3.10: if monitors or probes use its port 8080, set "
      "admin.enableServer=true, and otherwise admin.enableServer=false");
  return false;
}

void ConvertPorts(Draft* draft) {
  ZooConfig& from = draft->from;
  const ZooServer* const own = from.own();
  const auto local = [first = kFirstPort + kPortStep * PlaceOnMachine(from)](int offset) {
    return base::Address{"127.0.0.1", static_cast<uint16_t>(first + offset)};
  };
  std::optional<base::Address> client = from.TakeAddress("clientPortAddress", "clientPort");
  if (own != nullptr && own->client) client = own->client;
  draft->to.replaced.client = client;
  draft->Set("listen-zookeeper", client ? ForFamilyOf(own, *client).ToString() : "none");
  // Curator replaces its connection string by the addresses in /zookeeper/config, if that has any.
  // That of a standalone ZooKeeper is empty.
  if (draft->is_standalone && own != nullptr) draft->to.replaced.servers.front().client.reset();
  if (draft->is_standalone || !own->client) {
    draft->Set("advertise-zookeeper", "none");
  } else if (client->is_wildcard()) {
    draft->Set("advertise-zookeeper", Reachable({own->peer.host, client->port}, *draft).ToString());
  } else {
    draft->Set("advertise-zookeeper", client->ToString());
  }
  draft->Set("listen-client", local(0).ToString());

  std::optional<base::Address> http;
  const Property* const provider = from.Find("metricsProvider.className");
  if (provider == nullptr || provider->value.ends_with(".PrometheusMetricsProvider")) {
    from.Take("metricsProvider.className");
    http = from.TakeAddress("metricsProvider.httpHost", "metricsProvider.httpPort",
                            provider != nullptr ? kPrometheusPort : 0);
  }
  if (HasAdminServer(draft)) {
    const std::optional<base::Address> admin =
        from.TakeAddress("admin.serverAddress", "admin.serverPort", kAdminServerPort);
    if (admin) draft->Set("listen-zookeeper-admin", ForFamilyOf(own, *admin).ToString());
    // The default port is often another program's, which must not keep the server from starting.
    if (!http && from.Find("admin.serverPort") != nullptr) http = admin;
  }
  draft->has_http_clients = http.has_value();
  draft->Set("listen-http", ForFamilyOf(own, http.value_or(local(2))).ToString());
}

}  // namespace

absl::Status ConvertEnsemble(Draft* draft) {
  const ZooServer* const own = draft->from.own();
  draft->is_standalone =
      own == nullptr || (draft->from.servers().size() == 1 &&
                         draft->from.TakeFlag("standaloneEnabled", /*if_missing=*/true));
  // A standalone ZooKeeper has no quorum port.
  if (draft->is_standalone) draft->Set("listen-peer", "none");
  if (own == nullptr) {
    const int64_t id = draft->from.server().id;
    draft->Set("id", absl::StrCat(id >= 1 && id <= kServerIdMax ? id : 1));
    draft->to.replaced.listen_peer_if_joined = {"127.0.0.1", kFirstPort + 1};
  } else {
    draft->Set("id", absl::StrCat(own->pando_id.value()));
    PANDO_RETURN_IF_ERROR(ConvertMembers(*own, draft));
  }
  ConvertPorts(draft);
  return absl::OkStatus();
}

// A firewall for IPv4 may be all that protects such a ZooKeeper.
void ConvertAddressFamily(Draft* draft) {
  if (!draft->TakeJavaBoolean("java.net.preferIPv4Stack")) return;
  // In contrast to 0.0.0.0, this stands for the IPv4 addresses alone (net/listener.cc).
  constexpr char kAnyIpv4[] = "::ffff:0.0.0.0";
  for (auto& [name, value] : draft->to.settings) {
    const absl::StatusOr<base::Address> address = base::ParseAddress(value);
    if (!name.starts_with("listen-") || !address.ok() || !address->is_wildcard()) continue;
    value = base::Address{kAnyIpv4, address->port}.ToString();
  }
  ReplacedServer& replaced = draft->to.replaced;
  for (auto* address : {&replaced.listen_election, &replaced.listen_peer_if_joined}) {
    if (*address && (*address)->is_wildcard()) (*address)->host = kAnyIpv4;
  }
}

}  // namespace pando::migration
