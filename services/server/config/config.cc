#include "config/config.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/host_name.h"
#include "base/remembered.h"
#include "base/status.h"
#include "base/text.h"
#include "config/flags.h"
#include "config/settings.h"
#include "model/memory.h"

namespace pando::server {
namespace {

// Fills in the options that no flag is bound to: the settings that several modules share, and those
// that follow from another setting.
void CompleteModuleOptions(Config* config) {
  api::Options& api = config->api;
  peer::Options& peer = config->peer;
  replica::Options& replica = config->replica;
  zookeeper::Options& zookeeper = config->zookeeper;
  api.server = peer.id = replica.id = zookeeper.server = config->id;
  api.access = zookeeper.access = config->access;
  api.value_bytes_max = replica.value_bytes_max = zookeeper.value_bytes_max =
      config->value_bytes_max;

  const Ports& ports = config->ports;
  api.listen_address = ports.client.listen.ToString();
  if (ports.listens_to_zookeeper)
    zookeeper.plain.listen_address = ports.zookeeper.listen.ToString();
  if (ports.zookeeper_tls) zookeeper.secure = {ports.zookeeper_tls->ToString()};
  api.tls_is_optional = config->tls_optional.client;
  peer.tls_is_optional = config->tls_optional.peer;
  zookeeper.plain_takes_tls = config->tls_optional.zookeeper;

  config->store.window_bytes =
      model::BufferBytesMax(config->store.window_bytes, config->tree_bytes_max);
  config->store.replay_bytes =
      model::BufferBytesMax(config->store.replay_bytes, config->tree_bytes_max);

  peer.ping_timeout = replica.raft.election_max = 2 * replica.raft.election_min;
}

// A server that has ignored a client's certificate does not go on without one. The variable may be
// a mistaken attempt to turn TLS on, and then its clients would send their data unencrypted.
absl::Status CheckHasOwnCertificate(const Settings& settings, const Config& config) {
  if (!settings.ignores_client_certificate || settings.values.at("tls-cert").given ||
      config.replaced) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "PANDO_TLS_CERT names the certificate of a client, which a server cannot use: unset it and "
      "PANDO_TLS_KEY, or give this server its own with --tls-cert and --tls-key");
}

absl::Status Complete(const Settings& settings, ParsedFlags* parsed) {
  const Config& config = parsed->config;
  const bool offline =
      config.action != Config::Action::kServe && config.action != Config::Action::kCheckConfig &&
      config.action != Config::Action::kRehearse && config.action != Config::Action::kRestore;
  if (offline) return absl::OkStatus();
  if (!config.id) {
    return absl::InvalidArgumentError("--id is missing: give this server a number, such as --id 1");
  }
  if (config.data_dir.empty()) {
    return absl::InvalidArgumentError(
        "--data-dir is missing: name a directory for the data, such as --data-dir /var/lib/pando");
  }
  if (config.action == Config::Action::kRestore) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(CompleteLimitFlags(parsed));
  PANDO_RETURN_IF_ERROR(CheckHasOwnCertificate(settings, config));
  PANDO_RETURN_IF_ERROR(CheckTlsFlags(config));
  PANDO_RETURN_IF_ERROR(CheckAuthenticationFlags(parsed));
  PANDO_RETURN_IF_ERROR(CheckZooKeeperFlags(parsed));
  PANDO_RETURN_IF_ERROR(CheckClientFlags(parsed));
  PANDO_RETURN_IF_ERROR(CompleteMemberFlags(parsed));
  CompleteModuleOptions(&parsed->config);
  WarnOfLikelyMistakes(parsed);
  return absl::OkStatus();
}

// Runs the setters in the order of AllFlags(), so that the same error always comes first.
absl::Status Build(const std::vector<Flag>& flags, const Settings& settings, ParsedFlags* parsed) {
  parsed->config.warnings = settings.warnings;
  for (const Flag& flag : flags) {
    const Setting& setting = settings.values.at(flag.name);
    const bool is_set = !setting.value.empty() || (setting.given && flag.binding.checks_empty);
    if (is_set) parsed->given.insert(flag.name);
    if (is_set && flag.has_variable) parsed->config.given_settings[flag.name] = setting.value;
    if (!is_set && setting.given && setting.origin.empty() && !setting.hides_another) {
      parsed->config.warnings.push_back(
          absl::StrCat("--", flag.name, " is empty and has no effect"));
    }
    const std::string& text = is_set ? setting.value : flag.binding.default_value;
    if (!is_set && text.empty()) continue;
    const absl::Status status = flag.binding.set(text);
    if (status.ok()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        setting.origin, setting.origin.empty() ? "--" : ": --", flag.name, " ", status.message()));
  }
  const absl::Status status = Complete(settings, parsed);
  if (status.ok()) return status;
  // Flags that contradict each other may come from places that the operator has forgotten.
  std::string message(status.message());
  const std::vector<absl::string_view> words =
      absl::StrSplit(status.message(), absl::ByAnyChar(" ,:"));
  for (const Flag& flag : flags) {
    const std::string name = absl::StrCat("--", flag.name);
    const std::string& origin = settings.values.at(flag.name).origin;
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

bool IsLoopback(const std::string& host) {
  const std::string canonical = base::CanonicalHost(host);
  return canonical == "localhost" || canonical == "::1" || canonical.starts_with("127.");
}

bool Ports::AdmitRemoteClients() const {
  return !IsLoopback(client.listen.host) || !IsLoopback(zookeeper.listen.host) ||
         (zookeeper_tls && !IsLoopback(zookeeper_tls->host));
}

std::vector<Flag> AllFlags(Config& config) {
  std::vector<Flag> flags;
  for (const std::vector<Flag>& topic :
       {MemberFlags(config), MoveFlags(), TlsFlags(config), LimitFlags(config), ClientFlags(config),
        AuthenticationFlags(config), ZooKeeperFlags(config), ActionFlags(config)}) {
    flags.insert(flags.end(), topic.begin(), topic.end());
  }
  return flags;
}

std::variant<Config, Exit> ParseConfig(int argc, const char* const* argv,
                                       migration::Surroundings surroundings) {
  ParsedFlags parsed;
  parsed.config.surroundings = std::move(surroundings);
  const std::vector<Flag> flags = AllFlags(parsed.config);
  absl::StatusOr<Settings> settings =
      CollectSettings(flags, argc, argv, parsed.config.surroundings);
  if (!settings.ok()) return Usage(settings.status());
  if (!settings->information.empty()) return Exit{0, settings->information};
  absl::Status status = AddZooSettings(&*settings, &parsed.config);
  if (status.ok()) status = Build(flags, *settings, &parsed);
  if (!status.ok()) return Usage(status);
  for (const Flag& flag : flags) {
    if (flag.binding.show) parsed.config.shared_settings[flag.name] = flag.binding.show();
  }
  return std::move(parsed.config);
}

migration::Surroundings RememberedSurroundings() {
  migration::Surroundings here = migration::ThisProcess();
  here.exists = [exists = here.exists](const std::string& path) {
    const auto look = [&] { return std::string(exists(path) ? "yes" : "no"); };
    return base::Remember("existence of " + path, look).value_or("") == "yes";
  };
  here.read_text = [read_text = here.read_text](const std::string& path) {
    return base::Remember("text of " + path, [&] { return read_text(path); });
  };
  here.host_name = base::Remember("host name", [&] { return here.host_name; }).value_or("");
  return here;
}

std::optional<Address> PeerListenAddress(const Config& config, bool has_peers) {
  if (config.ports.listens_to_peers) return config.ports.peer.listen;
  return has_peers && config.replaced ? config.replaced->listen_peer_if_joined : std::nullopt;
}

}  // namespace pando::server
