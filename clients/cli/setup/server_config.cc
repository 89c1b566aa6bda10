#include "cli/setup/server_config.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "acl/digest.h"
#include "base/host_port.h"

namespace pando::cli::setup {
namespace {

// These are in the order of their default ports.
constexpr const char* kAdvertisedPorts[] = {"client", "peer", "http", "zookeeper"};

}  // namespace

std::string AtHost(const std::string& host, const std::string& address) {
  const bool is_ipv6 = absl::StrContains(host, ":");
  return absl::StrCat(is_ipv6 ? "[" + host + "]" : host, ":", base::SplitHostPort(address).port);
}

// A server at a loopback address listens only there, so that several fit on one machine. Any other
// listens on all interfaces, because its name may stand for an address that is translated.
std::string ListenAddress(const std::string& host, const std::string& address) {
  if (IsIpAddress(host) && IsOnLoopback(AtHost(host, address))) return AtHost(host, address);
  return AtHost(absl::StrContains(host, ":") ? "::" : "0.0.0.0", address);
}

std::string ListenSetting(const Settings& settings, const std::string& port) {
  const std::string address = ValueOf(settings, "listen-" + port);
  if (!address.empty()) return address == "none" ? "" : address;
  int64_t number = kDefaultBasePort;
  for (const char* name : kAdvertisedPorts) {
    if (port == name) return absl::StrCat("127.0.0.1:", number);
    ++number;
  }
  return "";
}

bool HasOptionalTls(const Settings& settings, const std::string& port) {
  return absl::StrContains(ValueOf(settings, "tls-optional"), port);
}

bool IsInheritedSetting(const std::string& name) {
  for (const char* own :
       {"id", "cluster-id", "data-dir", "initial-cluster", "join", "join-as", "config",
        "from-zookeeper", "accept-differences", "zookeeper-release", "machine", "zone"}) {
    if (name == own) return false;
  }
  // These parts of names also cover the passwords of the files.
  for (const char* file : {"tls-cert", "tls-key", "tls-ca"}) {
    if (absl::StrContains(name, file)) return false;
  }
  return !name.starts_with("tls-client-ca") && !name.starts_with("advertise-");
}

Settings FirstSettings(const Layout& layout, int64_t base_port) {
  Settings settings = {{"listen-zookeeper", "none"},
                       {"http-tls-client-ca", In(kInstalledFolder, kCaFile)},
                       {"peer-names", "*." + layout.PeerDomain()},
                       {"super-subject", layout.SubjectOfAdministrators()},
                       {"audit-log", "-"},
                       {"closed-root", "on"}};
  for (const char* name : {"listen-client", "listen-peer", "listen-http", "listen-zookeeper-tls"}) {
    settings[name] = absl::StrCat("0.0.0.0:", base_port++);
  }
  return settings;
}

std::string DigestFor(const Settings& settings, const std::string& credential) {
  return acl::DigestOf(credential.substr(credential.find(':') + 1),
                       acl::ParseDigestAlgorithm(ValueOf(settings, "digest-algorithm"))
                           .value_or(acl::DigestAlgorithm::kSha1));
}

Settings SettingsOfHost(const Layout& layout, int64_t id, const std::string& host,
                        const Settings& model) {
  Settings settings = {
      {"id", absl::StrCat(id)}, {"cluster-id", layout.cluster_id}, {"data-dir", layout.data_dir}};
  for (const auto& [name, value] : model) {
    if (!IsInheritedSetting(name) || value.empty()) continue;
    // A port that is only for its own machine stays so.
    const bool moves = name.starts_with("listen-") && value != "none" &&
                       (IsOnLoopback(AtHost(host, value)) || !IsOnLoopback(value));
    settings[name] = moves ? ListenAddress(host, value) : value;
  }
  for (const std::string port : kAdvertisedPorts) {
    std::string address = ValueOf(model, "advertise-" + port);
    if (address.empty() && port != "zookeeper") address = ListenSetting(model, port);
    if (!address.empty())
      settings["advertise-" + port] = address == "none" ? address : AtHost(host, address);
  }
  settings["tls-cert"] = settings["peer-tls-cert"] = In(kInstalledFolder, kCertificateFile);
  settings["tls-key"] = settings["peer-tls-key"] = In(kInstalledFolder, kKeyFile);
  settings["tls-client-ca"] = settings["peer-tls-ca"] = In(kInstalledFolder, kCaFile);
  if (ValueOf(settings, "http-tls") == "off") settings.erase("http-tls-client-ca");
  if (ValueOf(settings, "http-tls-client-ca").ends_with(kCaFile)) {
    settings["http-tls-client-ca"] = In(kInstalledFolder, kCaFile);
  }
  return settings;
}

std::string ServerConfigText(const Settings& settings) {
  return WithSettings(
      "# `man pandod` lists these settings. Change them in the folder of `pando init`, and "
      "install\n"
      "# the host's folder with --replace. An edit in /etc/pando would be lost with the host.\n",
      settings);
}

}  // namespace pando::cli::setup
