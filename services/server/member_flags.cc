#include "server/member_flags.h"

#include <unistd.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "model/limits.h"

namespace pando::server {
namespace {

absl::Status SetId(std::string_view text, model::ServerId* to) {
  const absl::StatusOr<uint64_t> id = base::ParseCount(text);
  if (!id.ok()) return id.status();
  if (*id == 0 || *id > kServerIdMax) return InvalidValue(text, "must be 1 to 65535");
  *to = model::ServerId(*id);
  return absl::OkStatus();
}

template <class To>  // Address or std::optional<Address>
absl::Status SetAddress(std::string_view text, To* to) {
  absl::StatusOr<Address> address = base::ParseAddress(text);
  if (!address.ok()) return address.status();
  *to = *std::move(address);
  return absl::OkStatus();
}

template <class To>
absl::Status SetAdvertise(std::string_view text, To* to) {
  PANDO_RETURN_IF_ERROR(SetAddress(text, to));
  if ((*to)->is_wildcard())
    return InvalidValue(text, "must be a reachable address, not a wildcard");
  return absl::OkStatus();
}

// 1=HOST:PORT,2=HOST:PORT,…
absl::Status SetInitialCluster(std::string_view text, std::vector<InitialMember>* to) {
  to->clear();
  PANDO_RETURN_IF_ERROR(CheckList(text));
  for (const std::string_view part : base::SplitList(text)) {
    const size_t equals = part.find('=');
    if (equals == std::string_view::npos)
      return InvalidValue(text, "expected ID=HOST:PORT,ID=HOST:PORT,…");
    InitialMember member;
    PANDO_RETURN_IF_ERROR(SetId(part.substr(0, equals), &member.id));
    PANDO_RETURN_IF_ERROR(SetAddress(base::TrimBlanks(part.substr(equals + 1)), &member.peer));
    if (member.peer.is_wildcard()) {
      return InvalidValue(text, "must be a reachable address, not a wildcard");
    }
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

// HOST:PORT,HOST:PORT,…
absl::Status SetJoin(std::string_view text, std::vector<Address>* to) {
  to->clear();
  PANDO_RETURN_IF_ERROR(CheckList(text));
  for (const std::string_view part : base::SplitList(text)) {
    Address address;
    PANDO_RETURN_IF_ERROR(SetAddress(part, &address));
    if (address.is_wildcard())
      return InvalidValue(text, "must be a reachable address, not a wildcard");
    if (std::find(to->begin(), to->end(), address) != to->end()) {
      return InvalidValue(text, "contains an address twice");
    }
    to->push_back(std::move(address));
  }
  return absl::OkStatus();
}

const Flag kMemberFlags[] = {
    {"id", "ID", nullptr, [](std::string_view t, Written* w) { return SetId(t, &w->config.id); },
     "Number of this server, 1 to 65535. Must be unique in its ensemble, and cannot change once "
     "the "
     "data directory exists"},
    {"data-dir", "DIR", nullptr,
     [](std::string_view t, Written* w) {
       w->config.data_dir = t;
       return absl::OkStatus();
     },
     "Directory for the server's data. Created if missing"},

    {"listen-client", "HOST:PORT", "127.0.0.1:7400",
     [](std::string_view t, Written* w) { return SetAddress(t, &w->config.client.listen); },
     "Address for clients (gRPC)"},
    {"listen-peer", "HOST:PORT", "127.0.0.1:7401",
     [](std::string_view t, Written* w) { return SetAddress(t, &w->config.peer.listen); },
     "Address for the other servers of the ensemble (gRPC)"},
    {"listen-http", "HOST:PORT", "127.0.0.1:7402",
     [](std::string_view t, Written* w) { return SetAddress(t, &w->config.http.listen); },
     "Address for health checks and metrics (HTTP)"},
    {"listen-zookeeper", "HOST:PORT", "127.0.0.1:7403",
     [](std::string_view t, Written* w) { return SetAddress(t, &w->config.zookeeper.listen); },
     "Address for ZooKeeper clients"},
    {"listen-zookeeper-tls", "HOST:PORT", nullptr,
     [](std::string_view t, Written* w) { return SetAddress(t, &w->config.zookeeper_tls); },
     "Address for ZooKeeper clients with TLS, which uses --tls-cert and --tls-client-ca. Disabled "
     "by "
     "default"},
    {"listen-zookeeper-admin", "HOST:PORT", nullptr,
     [](std::string_view t, Written* w) { return SetAddress(t, &w->config.zookeeper_admin); },
     "Address for all of /commands, as on ZooKeeper's AdminServer: without TLS, and whatever "
     "--zookeeper-words says. May be the same as --listen-http. Disabled by default"},
    {"advertise-client", "HOST:PORT", nullptr,
     [](std::string_view t, Written* w) { return SetAdvertise(t, &w->advertise_client); },
     "Address at which others reach the client port. Default: --listen-client"},
    {"advertise-peer", "HOST:PORT", nullptr,
     [](std::string_view t, Written* w) { return SetAdvertise(t, &w->advertise_peer); },
     "Address at which the other servers reach the peer port. Default: this server's address in "
     "--initial-cluster, or else "
     "--listen-peer"},
    {"advertise-http", "HOST:PORT", nullptr,
     [](std::string_view t, Written* w) { return SetAdvertise(t, &w->advertise_http); },
     "Address at which others reach the HTTP port. Default: --listen-http"},
    {"advertise-zookeeper", "HOST:PORT", nullptr,
     [](std::string_view t, Written* w) {
       w->config.advertises_zookeeper = t != "none";
       return t == "none" ? absl::OkStatus() : SetAdvertise(t, &w->advertise_zookeeper);
     },
     "Address at which others reach the ZooKeeper port, or none to leave it out of "
     "/zookeeper/config. Default: --listen-zookeeper"},
    {"initial-cluster", "ID=HOST:PORT,…", nullptr,
     [](std::string_view t, Written* w) {
       return SetInitialCluster(t, &w->config.initial_cluster);
     },
     "Peer addresses of the servers that form a new ensemble. Default: only this server. Used only "
     "at the first start"},
    {"join", "HOST:PORT,…", nullptr,
     [](std::string_view t, Written* w) { return SetJoin(t, &w->config.join); },
     "Peer addresses of an existing ensemble to join as a learner, instead of --initial-cluster. "
     "Ignored once this server is a member"},
    {"join-as", "ROLE", "learner",
     [](std::string_view t, Written* w) {
       w->config.join_as_voter = t == "voter";
       return t == "voter" || t == "learner" ? absl::OkStatus()
                                             : InvalidValue(t, "must be learner or voter");
     },
     "With --join: learner, or voter to get a vote as soon as this server has caught up"},
    {"self-repair", "SWITCH", "on",
     [](std::string_view t, Written* w) { return SetSwitch(t, &w->config.self_repair); },
     "Rebuild a lost or damaged data directory from its own files or from the other servers, and "
     "take this member's place again: on or off"},
};

// A server that listens on all interfaces is advertised by its host name.
Address DefaultAdvertiseAddress(const Address& listen) {
  if (!listen.is_wildcard()) return listen;
  char host[256] = "localhost";
  if (gethostname(host, sizeof host - 1) != 0 || host[0] == 0) return {"localhost", listen.port};
  return {host, listen.port};
}

absl::Status CompletePorts(Written* written) {
  Config& config = written->config;
  const struct {
    Port* port;
    std::optional<Address>* advertise;
    const char* name;
  } ports[] = {{&config.client, &written->advertise_client, "client"},
               {&config.peer, &written->advertise_peer, "peer"},
               {&config.http, &written->advertise_http, "http"},
               {&config.zookeeper, &written->advertise_zookeeper, "zookeeper"}};
  struct Place {
    Address listen;
    const char* name;
  };
  std::vector<Place> places;
  for (const auto& p : ports) {
    p.port->advertise = p.advertise->value_or(DefaultAdvertiseAddress(p.port->listen));
    places.push_back({p.port->listen, p.name});
  }
  if (config.zookeeper_tls) places.push_back({*config.zookeeper_tls, "zookeeper-tls"});
  for (auto place = places.begin(); place != places.end(); ++place) {
    for (auto other = place + 1; other != places.end(); ++other) {
      if (other->listen != place->listen) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("--listen-", place->name, " and --listen-", other->name, " are both ",
                       place->listen.ToString(), ": use different ports"));
    }
  }
  return absl::OkStatus();
}

absl::Status CompleteCluster(Written* written) {
  Config& config = written->config;
  std::vector<InitialMember>& members = config.initial_cluster;
  if (!config.join.empty()) {
    if (!members.empty()) {
      return absl::InvalidArgumentError(
          "--join and --initial-cluster exclude each other: a server joins an ensemble or forms "
          "one");
    }
    if (std::find(config.join.begin(), config.join.end(), config.peer.advertise) !=
        config.join.end()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--join names ", config.peer.advertise.ToString(),
                       ", this server itself: it must name other servers"));
    }
    return absl::OkStatus();
  }
  if (members.empty()) members = {{config.id, config.peer.advertise}};
  const auto self = std::find_if(members.begin(), members.end(),
                                 [&](const InitialMember& m) { return m.id == config.id; });
  if (self == members.end()) {
    return absl::InvalidArgumentError(absl::StrCat("--initial-cluster does not name --id ",
                                                   config.id.value(), ": add ", config.id.value(),
                                                   "=", config.peer.advertise.ToString()));
  }
  if (!written->advertise_peer) config.peer.advertise = self->peer;
  if (self->peer != config.peer.advertise) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--initial-cluster says ", config.id.value(), "=", self->peer.ToString(),
        " but --advertise-peer says ", config.peer.advertise.ToString(), ": make them the same"));
  }
  return absl::OkStatus();
}

}  // namespace

std::span<const Flag> MemberFlags() { return kMemberFlags; }

absl::Status CompleteMemberFlags(Written* written) {
  PANDO_RETURN_IF_ERROR(CompletePorts(written));
  return CompleteCluster(written);
}

}  // namespace pando::server
