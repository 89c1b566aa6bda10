// The flags that say who this server is, where it listens, and to which ensemble it belongs.
#include <algorithm>
#include <charconv>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "config/flags.h"
#include "model/limits.h"

namespace pando::server {
namespace {

absl::Status SetId(std::string_view text, model::ServerId* to) {
  uint64_t id = 0;
  PANDO_RETURN_IF_ERROR(BindCount(&id, 1, kServerIdMax).set(text));
  *to = model::ServerId(id);
  return absl::OkStatus();
}

absl::Status SetPlaceName(std::string_view text, std::string* to) {
  if (!std::ranges::all_of(text, absl::ascii_isgraph))
    return InvalidValue(text, "must be printable ASCII without blanks");
  return SetText(text, to);
}

absl::Status SetAddress(std::string_view text, Address* to) {
  absl::StatusOr<Address> address = base::ParseAddress(text);
  if (!address.ok()) return address.status();
  *to = *std::move(address);
  return absl::OkStatus();
}

Binding BindOptionalPort(std::optional<Address>* to) {
  return {[to](std::string_view text) {
            return text == "none" ? absl::OkStatus() : SetAddress(text, &to->emplace());
          },
          [to] { return SetOrNot(to->has_value()); }};
}

// Binds a port that the word none turns off. It keeps its default address even then, because the
// list of members needs a peer address for a server that does not listen.
Binding BindClosablePort(const char* default_address, Port* port, bool* listens) {
  return WithDefault(default_address, {[=](std::string_view text) {
                       *listens = text != "none";
                       return SetAddress(*listens ? text : default_address, &port->listen);
                     }});
}

absl::Status SetListenClient(std::string_view text, Address* to) {
  if (text != "none") return SetAddress(text, to);
  return InvalidValue(text,
                      "administrators need this port: to keep others out, listen on 127.0.0.1");
}

absl::Status SetAdvertise(std::string_view text, Address* to) {
  PANDO_RETURN_IF_ERROR(SetAddress(text, to));
  if (to->is_wildcard()) return InvalidValue(text, "must be a reachable address, not a wildcard");
  return absl::OkStatus();
}

absl::Status SetAdvertiseZooKeeper(std::string_view text, Config* to) {
  to->advertises_zookeeper = text != "none";
  return text == "none" ? absl::OkStatus() : SetAdvertise(text, &to->ports.zookeeper.advertise);
}

absl::Status SetJoinAsVoter(std::string_view text, bool* to) {
  *to = text == "voter";
  return *to || text == "learner" ? absl::OkStatus()
                                  : InvalidValue(text, "must be learner or voter");
}

absl::Status CheckHoldsUpgrades(std::string_view text) {
  bool holds = false;
  PANDO_RETURN_IF_ERROR(BindSwitch(&holds).set(text));
  if (holds) return absl::OkStatus();
  return InvalidValue(text,
                      "upgrades are always held: remove this setting, and run `pando "
                      "finalize-upgrade` after each upgrade");
}

absl::Status SetClusterId(std::string_view text, replica::Options* to) {
  to->needs_bootstrap = true;
  if (text == "unknown") return absl::OkStatus();
  uint64_t id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id, 16);
  if (text.size() != 16 || error != std::errc() || end != text.data() + text.size() || id == 0) {
    return InvalidValue(text,
                        "must be 16 hexadecimal digits, as `pando status` or `openssl rand "
                        "-hex 8` prints them, or the word unknown");
  }
  to->cluster = model::ClusterId(id);
  return absl::OkStatus();
}

Binding BindClusterId(replica::Options* to) {
  Binding binding = Bind(to, SetClusterId);
  binding.checks_empty = true;
  return binding;
}

// Parses a list of the form 1=HOST:PORT,2=HOST:PORT,…
absl::Status SetInitialCluster(std::string_view text, std::vector<InitialMember>* to) {
  PANDO_RETURN_IF_ERROR(CheckList(text));
  for (const std::string_view part : base::SplitList(text)) {
    const size_t equals = part.find('=');
    if (equals == std::string_view::npos)
      return InvalidValue(text, "expected ID=HOST:PORT,ID=HOST:PORT,…");
    InitialMember member;
    PANDO_RETURN_IF_ERROR(SetId(part.substr(0, equals), &member.id));
    PANDO_RETURN_IF_ERROR(SetAdvertise(base::TrimBlanks(part.substr(equals + 1)), &member.peer));
    for (const InitialMember& other : *to) {
      if (other.id == member.id) return InvalidValue(text, "contains an id twice");
      if (other.peer == member.peer) return InvalidValue(text, "contains an address twice");
    }
    to->push_back(std::move(member));
  }
  if (to->size() > model::kVotersMax) {
    return InvalidValue(text,
                        absl::StrCat("an ensemble has at most ", model::kVotersMax, " voters"));
  }
  std::sort(to->begin(), to->end(),
            [](const InitialMember& a, const InitialMember& b) { return a.id < b.id; });
  return absl::OkStatus();
}

// Parses a list of the form HOST:PORT,HOST:PORT,…
absl::Status SetJoin(std::string_view text, std::vector<Address>* to) {
  PANDO_RETURN_IF_ERROR(CheckList(text));
  for (const std::string_view part : base::SplitList(text)) {
    Address address;
    PANDO_RETURN_IF_ERROR(SetAdvertise(part, &address));
    if (std::find(to->begin(), to->end(), address) != to->end()) {
      return InvalidValue(text, "contains an address twice");
    }
    to->push_back(std::move(address));
  }
  return absl::OkStatus();
}

// A server that listens on all interfaces is advertised by its host name.
Address DefaultAdvertiseAddress(const Address& listen, const std::string& host_name) {
  if (!listen.is_wildcard()) return listen;
  return {host_name.empty() ? "localhost" : host_name, listen.port};
}

// Returns true if clients must use TLS, so that a port without it would be a way around that.
bool RequiresTlsOfClients(const Config& config) {
  return !config.client_tls.certificate.empty() && !config.tls_optional.client &&
         !config.tls_optional.zookeeper;
}

absl::Status CompletePorts(Config& config) {
  struct ListeningPort {
    Address listen;
    const char* name;
  };
  std::vector<ListeningPort> ports;
  Ports& all = config.ports;
  for (const auto& [port, name, listens] :
       {std::tuple(&all.client, "client", true),
        std::tuple(&all.peer, "peer", all.listens_to_peers),
        std::tuple(&all.http, "http", all.listens_to_http),
        std::tuple(&all.zookeeper, "zookeeper", all.listens_to_zookeeper)}) {
    // The port 0 means that the flag --advertise-… was not given: a given address never has it.
    if (port->advertise.port == 0) {
      port->advertise = DefaultAdvertiseAddress(port->listen, config.surroundings.host_name);
    }
    if (listens) ports.push_back({port->listen, name});
  }
  if (config.ports.zookeeper_tls) ports.push_back({*config.ports.zookeeper_tls, "zookeeper-tls"});
  for (auto first = ports.begin(); first != ports.end(); ++first) {
    for (auto other = first + 1; other != ports.end(); ++other) {
      if (other->listen != first->listen) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("--listen-", first->name, " and --listen-", other->name, " are both ",
                       first->listen.ToString(), ": use different ports"));
    }
  }
  return absl::OkStatus();
}

absl::Status CompleteCluster(ParsedFlags* parsed) {
  Config& config = parsed->config;
  std::vector<InitialMember>& members = config.initial_cluster;
  if (!config.ports.listens_to_peers && (members.size() > 1 || !config.join.empty())) {
    return absl::InvalidArgumentError(
        "--listen-peer none is only for a single server: give it an address for the others");
  }
  if (!config.join.empty()) {
    if (!members.empty()) {
      return absl::InvalidArgumentError(
          "--join and --initial-cluster exclude each other: a server joins an ensemble or forms "
          "one");
    }
    if (std::find(config.join.begin(), config.join.end(), config.ports.peer.advertise) !=
        config.join.end()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--join names ", config.ports.peer.advertise.ToString(),
                       ", this server itself: it must name other servers"));
    }
    return absl::OkStatus();
  }
  if (members.empty()) members = {{config.id, config.ports.peer.advertise}};
  const auto self = std::find_if(members.begin(), members.end(),
                                 [&](const InitialMember& m) { return m.id == config.id; });
  if (self == members.end()) {
    return absl::InvalidArgumentError(absl::StrCat("--initial-cluster does not name --id ",
                                                   config.id.value(), ": add ", config.id.value(),
                                                   "=", config.ports.peer.advertise.ToString()));
  }
  if (!parsed->given.contains("advertise-peer")) config.ports.peer.advertise = self->peer;
  if (self->peer != config.ports.peer.advertise) {
    return absl::InvalidArgumentError(
        absl::StrCat("--initial-cluster says ", config.id.value(), "=", self->peer.ToString(),
                     " but --advertise-peer says ", config.ports.peer.advertise.ToString(),
                     ": make them the same"));
  }
  return absl::OkStatus();
}

// An empty directory may be a volume that is not mounted. So a server founds an ensemble without a
// command only if it lists no other server, and no other machine can have joined it.
bool MayHavePeers(const Config& config) {
  return config.initial_cluster.size() != 1 ||
         (config.ports.listens_to_peers && !IsLoopback(config.ports.peer.listen.host));
}

}  // namespace

std::vector<Flag> MemberFlags(Config& config) {
  return {
      {"id", "ID", Bind(&config.id, SetId),
       "Number of this server, 1 to 65535. Must be unique in its ensemble, and cannot change once "
       "the data directory exists"},
      {"data-dir", "DIR", Bind(&config.data_dir, SetText),
       "Directory for the server's data. Created if missing"},
      {"machine", "NAME", Bind(&config.machine, SetPlaceName),
       "Machine on which this server runs. `pando doctor` and an alert warn if the loss of one "
       "machine would take the majority"},
      {"zone", "NAME", Bind(&config.zone, SetPlaceName),
       "Zone in which this server runs, for the same warning"},

      {"listen-client", "HOST:PORT",
       WithDefault("127.0.0.1:7400", Bind(&config.ports.client.listen, SetListenClient)),
       "Address for clients (gRPC)"},
      {"listen-peer", "HOST:PORT",
       BindClosablePort("127.0.0.1:7401", &config.ports.peer, &config.ports.listens_to_peers),
       "Address for the other servers of the ensemble (gRPC), or none for a single server that "
       "no other may join"},
      {"listen-http", "HOST:PORT",
       BindClosablePort("127.0.0.1:7402", &config.ports.http, &config.ports.listens_to_http),
       "Address for health checks and metrics (HTTP), or none"},
      {"listen-zookeeper", "HOST:PORT",
       BindClosablePort("127.0.0.1:7403", &config.ports.zookeeper,
                        &config.ports.listens_to_zookeeper),
       "Address for ZooKeeper clients without TLS, or none. If clients must use TLS, this port is "
       "closed unless the flag is given"},
      {"listen-zookeeper-tls", "HOST:PORT", BindOptionalPort(&config.ports.zookeeper_tls),
       "Address for ZooKeeper clients with TLS, which uses --tls-cert and --tls-client-ca. "
       "Disabled by default"},
      {"listen-zookeeper-admin", "HOST:PORT", BindOptionalPort(&config.ports.zookeeper_admin),
       "Address for all of /commands, as on ZooKeeper's AdminServer: without TLS, and whatever "
       "--zookeeper-words says. May be the same as --listen-http. Disabled by default"},
      {"advertise-client", "HOST:PORT", Bind(&config.ports.client.advertise, SetAdvertise),
       "Address at which others reach the client port (default: --listen-client)"},
      {"advertise-peer", "HOST:PORT", Bind(&config.ports.peer.advertise, SetAdvertise),
       "Address at which the other servers reach the peer port (default: this server's address in "
       "--initial-cluster, or else --listen-peer)"},
      {"advertise-http", "HOST:PORT", Bind(&config.ports.http.advertise, SetAdvertise),
       "Address at which others reach the HTTP port (default: --listen-http)"},
      {"advertise-zookeeper", "HOST:PORT", Bind(&config, SetAdvertiseZooKeeper),
       "Address of the ZooKeeper port to publish in /zookeeper/config, or none (default: none, "
       "unless this server has published one before, or another member does). Curator connects to "
       "these addresses, and before 5.6 drops its chroot"},
      {"cluster-id", "ID", BindClusterId(&config.replica),
       "Id of this server's ensemble, in hexadecimal. The server then follows no other ensemble, "
       "and even a single one founds it only through `pando bootstrap`. With the value unknown, "
       "that command chooses the id"},
      {"initial-cluster", "ID=HOST:PORT,...", Bind(&config.initial_cluster, SetInitialCluster),
       "Peer addresses of the servers that `pando bootstrap` makes a new ensemble (default: only "
       "this server). It does not change the members later, but keep it: a server that has lost "
       "its data asks these"},
      {"join", "HOST:PORT,...", Bind(&config.join, SetJoin),
       "Peer addresses of an existing ensemble to join as a learner, instead of --initial-cluster. "
       "Needs --peer-tls-cert, or else `pando member add`. Ignored once this server is a member"},
      {"join-as", "ROLE",
       WithDefault(config.replica.joins_as_voter ? "voter" : "learner",
                   Bind(&config.replica.joins_as_voter, SetJoinAsVoter)),
       "With --join: learner, or voter to get a vote as soon as this server has caught up"},
      {"self-repair", "SWITCH", BindSwitch(&config.replica.self_repair),
       "Rebuild a lost or damaged data directory from its own files or from the other servers, and "
       "take this member's place again"},
      // Configuration files of earlier releases have this setting. --help does not list it.
      {"hold-upgrades", "SWITCH", Binding{CheckHoldsUpgrades}, nullptr},
  };
}

absl::Status CompleteMemberFlags(ParsedFlags* parsed) {
  if (!parsed->given.contains("listen-zookeeper") && RequiresTlsOfClients(parsed->config))
    parsed->config.ports.listens_to_zookeeper = false;
  PANDO_RETURN_IF_ERROR(CompletePorts(parsed->config));
  PANDO_RETURN_IF_ERROR(CompleteCluster(parsed));
  if (MayHavePeers(parsed->config)) parsed->config.replica.needs_bootstrap = true;
  return absl::OkStatus();
}

}  // namespace pando::server
