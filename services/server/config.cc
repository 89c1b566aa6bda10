#include "server/config.h"

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "acl/scheme.h"
#include "base/host_name.h"
#include "base/status.h"
#include "base/text.h"
#include "model/limits.h"
#include "server/administrators.h"
#include "server/authentication_flags.h"
#include "server/client_flags.h"
#include "server/flag.h"
#include "server/memory_limit.h"
#include "server/settings.h"
#include "server/zookeeper_flags.h"

namespace pando::server {
namespace {

using base::FormatBytes;
using base::FormatDuration;
using base::ParseAddress;
using base::ParseCount;

// --- Values -----------------------------------------------------------------------------------

constexpr uint64_t kKiB = model::kKiB;
constexpr uint64_t kMiB = model::kMiB;
constexpr uint64_t kTiB = kMiB * kMiB;
constexpr base::Duration kYear = std::chrono::hours(24 * 365);

template <class Value>
absl::Status Set(absl::StatusOr<Value> parsed, Value* to) {
  if (parsed.ok()) *to = *std::move(parsed);
  return parsed.status();
}

absl::Status SetId(std::string_view text, model::ServerId* to) {
  const absl::StatusOr<uint64_t> id = ParseCount(text);
  if (!id.ok()) return id.status();
  if (*id == 0 || *id > kServerIdMax) return InvalidValue(text, "must be 1 to 65535");
  *to = model::ServerId(*id);
  return absl::OkStatus();
}

template <class To>  // Address or std::optional<Address>
absl::Status SetAddress(std::string_view text, To* to) {
  absl::StatusOr<Address> address = ParseAddress(text);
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

// HOST,*.DOMAIN,…
absl::Status SetNames(std::string_view text, std::vector<std::string>* to) {
  to->clear();
  PANDO_RETURN_IF_ERROR(CheckList(text));
  for (const std::string_view part : base::SplitList(text)) {
    const std::string_view pattern = part.starts_with("*.") ? "*." : "";
    const std::string host = base::CanonicalHost(part.substr(pattern.size()));
    const bool is_host = !host.empty() && std::all_of(host.begin(), host.end(), [](char c) {
      return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains("-_.:", c);
    });
    if (!is_host) return InvalidValue(text, "expected host names, or patterns like *.example.com");
    to->push_back(absl::StrCat(base::View(pattern), host));
  }
  return absl::OkStatus();
}

absl::Status SetFormat(std::string_view text, base::LogFormat* to) {
  const std::string name = absl::AsciiStrToLower(base::View(text));
  if (name != "text" && name != "json") return InvalidValue(text, "must be text or json");
  *to = name == "json" ? base::LogFormat::kJson : base::LogFormat::kText;
  return absl::OkStatus();
}

absl::Status SetSeverity(std::string_view text, base::Severity* to) {
  constexpr std::string_view kNames[] = {"debug", "info", "warning", "error"};
  std::string lower = absl::AsciiStrToLower(base::View(text));
  if (lower == "warn") lower = "warning";  // as the log writes it
  const auto* name = std::find(std::begin(kNames), std::end(kNames), lower);
  if (name == std::end(kNames)) return InvalidValue(text, "must be debug, info, warning or error");
  *to = static_cast<base::Severity>(name - std::begin(kNames));
  return absl::OkStatus();
}

absl::Status SetRestore(std::string_view file, Config* to) {
  if (file.empty()) return InvalidValue(file, "must be the file of a backup");
  if (to->action != Config::Action::kServe)
    return InvalidValue(file, "cannot be combined with --check or --recover, nor with --backup");
  to->action = Config::Action::kRestore;
  to->restore_file = file;
  return absl::OkStatus();
}

absl::Status SetRevision(std::string_view text, model::Revision* to) {
  uint64_t revision = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), revision);
  const bool whole = parsed.ec == std::errc() && parsed.ptr == text.data() + text.size();
  if (!whole || revision > model::kRestoreRevisionMax)
    return InvalidValue(text, "must be a revision");
  *to = model::Revision(revision);
  return absl::OkStatus();
}

absl::Status SetOffline(std::string_view dir, Config::Action action, Config* to) {
  if (dir.empty()) return InvalidValue(dir, "must be a data directory");
  if (to->action != Config::Action::kServe)
    return InvalidValue(dir, "--check, --recover, --backup and --restore exclude one another");
  to->action = action;
  to->data_dir = dir;
  return absl::OkStatus();
}

// --- The flags --------------------------------------------------------------------------------

using Text = std::string_view;
using W = Written;

const Flag kServerFlags[] = {
    {"id", "ID", nullptr, [](Text t, W* w) { return SetId(t, &w->config.id); },
     "Number of this server, 1 to 65535. Must be unique in its ensemble, and cannot change once "
     "the "
     "data directory exists"},
    {"data-dir", "DIR", nullptr,
     [](Text t, W* w) {
       w->config.data_dir = t;
       return absl::OkStatus();
     },
     "Directory for the server's data. Created if missing"},

    {"listen-client", "HOST:PORT", "127.0.0.1:7400",
     [](Text t, W* w) { return SetAddress(t, &w->config.client.listen); },
     "Address for clients (gRPC)"},
    {"listen-peer", "HOST:PORT", "127.0.0.1:7401",
     [](Text t, W* w) { return SetAddress(t, &w->config.peer.listen); },
     "Address for the other servers of the ensemble (gRPC)"},
    {"listen-http", "HOST:PORT", "127.0.0.1:7402",
     [](Text t, W* w) { return SetAddress(t, &w->config.http.listen); },
     "Address for health checks and metrics (HTTP)"},
    {"listen-zookeeper", "HOST:PORT", "127.0.0.1:7403",
     [](Text t, W* w) { return SetAddress(t, &w->config.zookeeper.listen); },
     "Address for ZooKeeper clients"},
    {"listen-zookeeper-tls", "HOST:PORT", nullptr,
     [](Text t, W* w) { return SetAddress(t, &w->config.zookeeper_tls); },
     "Address for ZooKeeper clients with TLS, which uses --tls-cert and --tls-client-ca. Disabled "
     "by "
     "default"},
    {"advertise-client", "HOST:PORT", nullptr,
     [](Text t, W* w) { return SetAdvertise(t, &w->advertise_client); },
     "Address at which others reach the client port. Default: --listen-client"},
    {"advertise-peer", "HOST:PORT", nullptr,
     [](Text t, W* w) { return SetAdvertise(t, &w->advertise_peer); },
     "Address at which the other servers reach the peer port. Default: this server's address in "
     "--initial-cluster, or else "
     "--listen-peer"},
    {"advertise-http", "HOST:PORT", nullptr,
     [](Text t, W* w) { return SetAdvertise(t, &w->advertise_http); },
     "Address at which others reach the HTTP port. Default: --listen-http"},
    {"advertise-zookeeper", "HOST:PORT", nullptr,
     [](Text t, W* w) { return SetAdvertise(t, &w->advertise_zookeeper); },
     "Address at which others reach the ZooKeeper port. Default: --listen-zookeeper"},
    {"initial-cluster", "ID=HOST:PORT,…", nullptr,
     [](Text t, W* w) { return SetInitialCluster(t, &w->config.initial_cluster); },
     "Peer addresses of the servers that form a new ensemble. Default: only this server. Used only "
     "at the first start"},
    {"join", "HOST:PORT,…", nullptr, [](Text t, W* w) { return SetJoin(t, &w->config.join); },
     "Peer addresses of an existing ensemble to join as a learner, instead of --initial-cluster. "
     "Ignored once this server is a member"},
    {"join-as", "ROLE", "learner",
     [](Text t, W* w) {
       w->config.join_as_voter = t == "voter";
       return t == "voter" || t == "learner" ? absl::OkStatus()
                                             : InvalidValue(t, "must be learner or voter");
     },
     "With --join: learner, or voter to get a vote as soon as this server has caught up"},
    {"self-repair", "SWITCH", "on",
     [](Text t, W* w) {
       w->config.self_repair = t == "on";
       return t == "on" || t == "off" ? absl::OkStatus() : InvalidValue(t, "must be on or off");
     },
     "Rebuild a lost or damaged data directory from its own files or from the other servers, and "
     "take this member's place again: on or off"},

    {"tls-cert", "FILE", nullptr,
     [](Text t, W* w) { return SetFile(t, &w->config.client_tls.certificate); },
     "PEM certificate of this server for clients. Enables TLS on the client and HTTP ports. "
     "Reloaded "
     "when it changes, and on SIGHUP"},
    {"tls-key", "FILE", nullptr, [](Text t, W* w) { return SetFile(t, &w->config.client_tls.key); },
     "PEM private key of --tls-cert"},
    {"tls-client-ca", "FILE", nullptr,
     [](Text t, W* w) { return SetFile(t, &w->config.client_tls.ca); },
     "PEM certificates of CAs. Clients must present a certificate from one of them"},
    {"http-tls-client-ca", "FILE", nullptr,
     [](Text t, W* w) { return SetFile(t, &w->config.http_client_ca); },
     "PEM certificates of CAs for clients of the HTTP port. Without it, anyone who can reach the "
     "port can use it"},
    {"peer-tls-cert", "FILE", nullptr,
     [](Text t, W* w) { return SetFile(t, &w->config.peer_tls.certificate); },
     "PEM certificate of this server for the other servers. Its names must include the host of "
     "--advertise-peer. Enables TLS between servers"},
    {"peer-tls-key", "FILE", nullptr,
     [](Text t, W* w) { return SetFile(t, &w->config.peer_tls.key); },
     "PEM private key of --peer-tls-cert"},
    {"peer-tls-ca", "FILE", nullptr,
     [](Text t, W* w) { return SetFile(t, &w->config.peer_tls.ca); },
     "PEM certificates of the CAs that issued the servers' certificates"},
    {"peer-names", "NAME,…", nullptr,
     [](Text t, W* w) { return SetNames(t, &w->config.peer_names); },
     "Host names, or *.DOMAIN, of which a peer's certificate must have one. Without it, anyone "
     "with a "
     "certificate from --peer-tls-ca can act as a server"},

    {"max-value-bytes", "SIZE", "1MiB",
     [](Text t, W* w) {
       return SetBytes(t, 1, model::kValueBytesHardMax, &w->config.value_bytes_max);
     },
     "Maximum size of a node's data, at most 2MiB"},
    {"max-tree-bytes", "SIZE", nullptr,
     [](Text t, W* w) { return SetBytes(t, 64 * kKiB, 1024 * kTiB, &w->config.tree_bytes_max); },
     "Refuse writes that grow the tree beyond this much memory. Default: up to half of the "
     "memory that the server may use"},
    {"container-lifetime", "DURATION", "1m",
     [](Text t, W* w) {
       return SetDuration(t, std::chrono::seconds(1), std::chrono::hours(1),
                          &w->config.container_lifetime);
     },
     "How long a container node stays after its last child is deleted"},
    {"wal-segment-bytes", "SIZE", "64MiB",
     [](Text t, W* w) { return SetBytes(t, 64 * kKiB, kTiB, &w->config.wal_segment_bytes); },
     "Size of each file of the write-ahead log"},
    {"changes-bytes", "SIZE", "256MiB",
     [](Text t, W* w) { return SetBytes(t, 64 * kKiB, kTiB, &w->config.changes_bytes); },
     "Size of the change log, from which watches resume"},
    {"changes-age", "DURATION", "1h",
     [](Text t, W* w) {
       return SetDuration(t, std::chrono::seconds(1), kYear, &w->config.changes_age);
     },
     "Maximum age of changes in the change log"},
    {"snapshot-interval", "DURATION", "1h",
     [](Text t, W* w) {
       return SetDuration(t, std::chrono::seconds(1), kYear, &w->config.snapshot_interval);
     },
     "Time between snapshots of the whole tree. Skipped if nothing has changed"},
    {"snapshot-wal-bytes", "SIZE", "1GiB",
     [](Text t, W* w) { return SetBytes(t, 64 * kKiB, kTiB, &w->config.snapshot_wal_bytes); },
     "Take a snapshot whenever the write-ahead log has grown by this much"},
    {"store-interval", "DURATION", "500ms",
     [](Text t, W* w) {
       return SetDuration(t, std::chrono::milliseconds(1), std::chrono::minutes(1),
                          &w->config.store_interval);
     },
     "Time between writes to the tree on disk. A restart applies later changes from the "
     "write-ahead "
     "log"},
    {"scrub-interval", "DURATION", "1h",
     [](Text t, W* w) {
       return SetDuration(t, base::Duration(0), kYear, &w->config.scrub_interval);
     },
     "Pause between passes of the background check for damaged files in the data directory. 0: no "
     "such check"},
    {"disk-reserve", "SIZE", "256MiB",
     [](Text t, W* w) { return SetBytes(t, 0, kTiB, &w->config.disk_reserve_bytes); },
     "Refuse writes with NO_SPACE while less disk space than this is free"},
    {"watch-no-leader", "DURATION", nullptr,
     [](Text t, W* w) {
       return SetDuration(t, std::chrono::milliseconds(100), std::chrono::hours(1),
                          &w->config.watch_no_leader);
     },
     "End watches with NO_LEADER after this long without a leader. Default: twice "
     "--election-timeout, and at least 1s"},

    {"heartbeat-interval", "DURATION", "50ms",
     [](Text t, W* w) {
       return SetDuration(t, std::chrono::milliseconds(5), std::chrono::seconds(10),
                          &w->config.heartbeat_interval);
     },
     "Time between the leader's heartbeats. At most a third of --election-timeout"},
    {"election-timeout", "DURATION", "400ms",
     [](Text t, W* w) {
       return SetDuration(t, std::chrono::milliseconds(50), std::chrono::minutes(1),
                          &w->config.election_timeout);
     },
     "A follower starts an election after one to two times this long without a heartbeat"},
    {"stall-timeout", "DURATION", "10s",
     [](Text t, W* w) {
       return SetDuration(t, std::chrono::milliseconds(100), std::chrono::hours(1),
                          &w->config.stall_timeout);
     },
     "Stop leading and serving when one command has kept the state machine busy for this long, or "
     "the server lags this far behind the leader. "
     "At least twice --election-timeout"},

    {"super-digest", "USER:HASH", nullptr,
     [](Text t, W* w) { return Set(ParseSuperDigest(t), &w->config.super_digest); },
     "The superuser, who bypasses all ACLs, as printed by 'pando acl digest USER'"},
    {"admin-identity", "SCHEME:ID;…", nullptr,
     [](Text t, W* w) { return Set(ParseAdministrators(t), &w->config.administrators); },
     "Identities of further administrators. Without this, --super-digest and --sasl-super-users, "
     "everyone is an administrator"},
};

const Flag kLogAndMaintenanceFlags[] = {
    {"log-format", "FORMAT", "text",
     [](Text t, W* w) { return SetFormat(t, &w->config.log_format); },
     "text or json. Each event is one line on standard error"},
    {"log-level", "LEVEL", "info",
     [](Text t, W* w) { return SetSeverity(t, &w->config.log_level); },
     "Lowest severity to log: debug, info, warning or error"},

    {"check", "DIR", nullptr,
     [](Text t, W* w) { return SetOffline(t, Config::Action::kCheck, &w->config); },
     "Check a data directory that no server is using, list damaged files, and exit", false},
    {"recover", "DIR", nullptr,
     [](Text t, W* w) { return SetOffline(t, Config::Action::kRecover, &w->config); },
     "Rebuild the tree of a damaged data directory from its newest snapshot, and exit", false},
    {"backup", "DIR", nullptr,
     [](Text t, W* w) { return SetOffline(t, Config::Action::kBackup, &w->config); },
     "Write a backup of a data directory that no server is using, with its log, to the standard "
     "output, and exit",
     false},
    {"backup-tree", "DIR", nullptr,
     [](Text t, W* w) { return SetOffline(t, Config::Action::kBackupTree, &w->config); },
     "Like --backup, without the log: for a data directory whose log is damaged", false},
    {"restore", "FILE", nullptr, [](Text t, W* w) { return SetRestore(t, &w->config); },
     "Create --data-dir from a backup, for server --id of a new ensemble, and exit", false},
    {"restore-above", "REVISION", nullptr,
     [](Text t, W* w) { return SetRevision(t, &w->config.restore_above); },
     "With --restore: the last revision of the ensemble being replaced. Required if that ensemble "
     "was "
     "itself restored from the same backup",
     false},
};

// In the order of --help.
std::vector<Flag> AllFlags() {
  std::vector<Flag> flags;
  for (const std::span<const Flag> group :
       {std::span<const Flag>(kServerFlags), ClientFlags(), AuthenticationFlags(), ZooKeeperFlags(),
        std::span<const Flag>(kLogAndMaintenanceFlags)}) {
    flags.insert(flags.end(), group.begin(), group.end());
  }
  return flags;
}

// --- From flags to a Config -------------------------------------------------------------------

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

absl::Status CheckTls(const Config& config) {
  const tls::Files& client = config.client_tls;
  if (client.certificate.empty() != client.key.empty()) {
    return absl::InvalidArgumentError("--tls-cert and --tls-key must be used together");
  }
  for (const auto& [ca, flag] : {std::pair(&client.ca, "--tls-client-ca"),
                                 std::pair(&config.http_client_ca, "--http-tls-client-ca")}) {
    if (ca->empty() || !client.certificate.empty()) continue;
    return absl::InvalidArgumentError(absl::StrCat(flag, " requires --tls-cert and --tls-key"));
  }
  if (config.zookeeper_tls && client.certificate.empty()) {
    return absl::InvalidArgumentError("--listen-zookeeper-tls requires --tls-cert and --tls-key");
  }
  const tls::Files& peer = config.peer_tls;
  const bool all = !peer.certificate.empty() && !peer.key.empty() && !peer.ca.empty();
  if (!config.peer_names.empty() && !all) {
    return absl::InvalidArgumentError(
        "--peer-names needs --peer-tls-cert, --peer-tls-key and --peer-tls-ca");
  }
  if (all || peer == tls::Files()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "--peer-tls-cert, --peer-tls-key and --peer-tls-ca must be used together");
}

bool IsLoopback(const std::string& host) {
  const std::string canonical = base::CanonicalHost(host);
  return canonical == "localhost" || canonical == "::1" || canonical.starts_with("127.");
}

// Settings that are valid, but have no effect or are unlikely to be meant.
void WarnOfSlips(Written* written) {
  Config& config = written->config;
  const auto warn = [&](const auto&... parts) {
    config.warnings.push_back(absl::StrCat(parts...));
  };
  for (const auto& [port, flag] :
       {std::pair(&config.client, "listen-client"), std::pair(&config.peer, "listen-peer"),
        std::pair(&config.http, "listen-http"), std::pair(&config.zookeeper, "listen-zookeeper")}) {
    if (written->given.contains(flag)) continue;
    if (IsLoopback(port->advertise.host) && port->advertise.port == port->listen.port) continue;
    // With TLS, --advertise-zookeeper names that port.
    if (port == &config.zookeeper && config.zookeeper_tls) continue;
    warn("others are told to connect to ", port->advertise.ToString(),
         ", but this server listens only on ", port->listen.ToString(), ": set --", flag);
  }
  if (!config.client_tls.ca.empty() && !IsLoopback(config.zookeeper.listen.host)) {
    warn("--tls-client-ca does not protect --listen-zookeeper ", config.zookeeper.listen.ToString(),
         ", which has no TLS: use --listen-zookeeper-tls");
  }
  for (const model::AclEntry& entry : config.administrators) {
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
  // --join-as voter is true of a server that forms an ensemble, so all servers can be given it.
  if (written->given.contains("join-as") && !config.join_as_voter && config.join.empty())
    warn("--join-as learner has no effect without --join: this server is a voter");
  if (written->given.contains("restore-above"))
    warn("--restore-above has no effect without --restore");
  const MemoryLimit memory = FindMemoryLimit();
  if (!config.tree_bytes_derived && config.tree_bytes_max > memory.bytes / 2) {
    warn("--max-tree-bytes ", FormatBytes(config.tree_bytes_max), " is more than half of ",
         memory.source, " (", memory.bytes / kMiB, "MiB): the server can run out of memory");
  }
}

absl::Status CheckTiming(const Config& config) {
  const std::string election = FormatDuration(config.election_timeout);
  if (config.heartbeat_interval * 3 > config.election_timeout) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--election-timeout ", election, " must be at least three times --heartbeat-interval ",
        FormatDuration(config.heartbeat_interval), ": raise the first or lower the second"));
  }
  if (config.stall_timeout < config.election_timeout * 2) {
    return absl::InvalidArgumentError(
        absl::StrCat("--stall-timeout ", FormatDuration(config.stall_timeout),
                     " must be at least twice --election-timeout ", election,
                     ": raise the first or lower the second"));
  }
  return absl::OkStatus();
}

absl::Status Complete(Written* written) {
  const Config& config = written->config;
  const bool offline =
      config.action != Config::Action::kServe && config.action != Config::Action::kRestore;
  if (offline) return absl::OkStatus();
  if (!config.id) {
    return absl::InvalidArgumentError("--id is missing: give this server a number, such as --id 1");
  }
  if (config.data_dir.empty()) {
    return absl::InvalidArgumentError(
        "--data-dir is missing: name a directory for the data, such as --data-dir /var/lib/pando");
  }
  if (config.action == Config::Action::kRestore) return absl::OkStatus();
  if (config.super_digest.empty() && config.administrators.empty() &&
      config.sasl.super_users.empty()) {
    written->config.administrators = {{model::kAdmin, acl::kAnyone}};
  }
  if (config.tree_bytes_max == 0) {
    written->config.tree_bytes_max = DefaultTreeBytes(FindMemoryLimit().bytes);
    written->config.tree_bytes_derived = true;
  }
  if (config.watch_no_leader == base::Duration(0)) {
    written->config.watch_no_leader =
        std::max<base::Duration>(std::chrono::seconds(1), 2 * config.election_timeout);
  }
  PANDO_RETURN_IF_ERROR(CheckTiming(config));
  PANDO_RETURN_IF_ERROR(CheckTls(config));
  PANDO_RETURN_IF_ERROR(CheckAuthenticationFlags(written));
  PANDO_RETURN_IF_ERROR(CheckZooKeeperFlags(config));
  PANDO_RETURN_IF_ERROR(CheckClientFlags(written));
  PANDO_RETURN_IF_ERROR(CompletePorts(written));
  PANDO_RETURN_IF_ERROR(CompleteCluster(written));
  WarnOfSlips(written);
  return absl::OkStatus();
}

// Runs the setters in the order of AllFlags(), so that the same error always comes first.
absl::StatusOr<Config> Build(const Settings& settings) {
  const std::vector<Flag> flags = AllFlags();
  Written written;
  written.config.warnings = settings.warnings;
  for (size_t i = 0; i < flags.size(); ++i) {
    const Flag& flag = flags[i];
    const Setting& setting = settings.values[i];
    const bool is_set = !setting.value.empty();
    if (is_set) written.given.insert(flag.name);
    if (!is_set && !flag.default_value) continue;
    const absl::Status status =
        flag.set(is_set ? setting.value : std::string(flag.default_value), &written);
    if (status.ok()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        setting.origin, setting.origin.empty() ? "--" : ": --", flag.name, " ", status.message()));
  }
  const absl::Status status = Complete(&written);
  if (status.ok()) return std::move(written.config);
  // Flags that contradict each other may come from places that the operator has forgotten.
  std::string message(status.message());
  const std::vector<absl::string_view> words =
      absl::StrSplit(status.message(), absl::ByAnyChar(" ,:"));
  for (size_t i = 0; i < flags.size(); ++i) {
    const std::string name = absl::StrCat("--", flags[i].name);
    const std::string& origin = settings.values[i].origin;
    if (origin.empty() || std::find(words.begin(), words.end(), name) == words.end()) continue;
    absl::StrAppend(&message, " (", name, " is from ", origin, ")");
  }
  return absl::InvalidArgumentError(message);
}

Exit Usage(const absl::Status& problem) {
  const std::string message = base::Printable(std::string(problem.message()));
  return {2, absl::StrCat("pandod: ", message, message.ends_with('?') ? "" : ";",
                          " 'pandod --help' lists the flags\n")};
}

}  // namespace

std::variant<Config, Exit> ParseConfig(int argc, const char* const* argv) {
  std::vector<FlagSyntax> flags;
  for (const Flag& flag : AllFlags()) {
    flags.push_back({flag.name, flag.type, flag.default_value, flag.help, flag.has_variable});
  }
  const absl::StatusOr<Settings> settings = CollectSettings(flags, argc, argv);
  if (!settings.ok()) return Usage(settings.status());
  if (!settings->information.empty()) return Exit{0, settings->information};
  absl::StatusOr<Config> config = Build(*settings);
  if (!config.ok()) return Usage(config.status());
  return *std::move(config);
}

std::vector<FlagHelp> ListFlags() {
  std::vector<FlagHelp> flags;
  for (const Flag& flag : AllFlags()) {
    flags.push_back({flag.name, flag.has_variable ? VariableName(flag.name) : "",
                     flag.default_value ? flag.default_value : ""});
  }
  return flags;
}

}  // namespace pando::server
