#include "cli/setup/securing.h"

#include <algorithm>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "base/host_port.h"
#include "cli/setup/server_config.h"

namespace pando::cli::setup {
namespace {

// An empty value overrides the password that zoo.cfg gives.
void UseOwnKey(const std::string& prefix, Settings* settings) {
  (*settings)[prefix + "tls-cert"] = In(kInstalledFolder, kCertificateFile);
  (*settings)[prefix + "tls-key"] = In(kInstalledFolder, kKeyFile);
  (*settings)[prefix + "tls-key-password"] = "";
}

// The administrator's commands ask each server, and a single server must be able to grow.
void OpenLocalPorts(const std::string& host, Settings* settings) {
  for (const std::string port : {"client", "peer", "http"}) {
    std::string listen = ListenSetting(*settings, port);
    const std::string at = base::SplitHostPort(listen).host;
    if (listen.empty()) listen = ListenSetting({}, port);
    if (at.empty() || (IsOnLoopback(listen) && at != host))
      (*settings)["listen-" + port] = ListenAddress(host, listen);
    // By default a server would advertise its machine's name, which its certificate may lack.
    std::string& advertised = (*settings)["advertise-" + port];
    if (advertised.empty() || IsOnLoopback(advertised)) advertised = AtHost(host, listen);
  }
}

void TrustFolder(const EnsembleFolder& folder, Settings* settings) {
  Settings& all = *settings;
  std::set<std::string> optional;
  for (const char* port : {"client", "peer", "http", "zookeeper"}) {
    if (HasOptionalTls(all, port)) optional.insert(port);
  }
  if (all["tls-cert"].empty()) {
    UseOwnKey("", settings);
    // ZooKeeper's AdminServer has no TLS.
    if (all["listen-zookeeper-admin"] == ListenSetting(all, "http")) all["http-tls"] = "off";
    optional.insert("client");
    if (all["http-tls"] != "off") optional.insert("http");
  }
  const bool has_plain_port = all["listen-zookeeper"].empty() ? optional.contains("client")
                                                              : all["listen-zookeeper"] != "none";
  if (all["listen-zookeeper-tls"].empty() && has_plain_port) optional.insert("zookeeper");
  if (all["peer-tls-cert"].empty()) {
    UseOwnKey("peer-", settings);
    if (folder.hosts.size() > 1) optional.insert("peer");
  }
  if (!optional.empty()) all["tls-optional"] = absl::StrJoin(optional, ",");
  all["tls-client-ca"] = all["peer-tls-ca"] = In(kInstalledFolder, kCaFile);
  all["tls-client-ca-password"] = all["peer-tls-ca-password"] = "";
  if (!all["http-tls-client-ca"].empty()) all["http-tls-client-ca"] = In(kInstalledFolder, kCaFile);
  const std::string own_names = "*." + folder.layout.PeerDomain();
  std::string& names = all["peer-names"];
  if (!names.empty() && !absl::StrContains(names, own_names)) names += "," + own_names;
  all["super-digest"] = DigestFor(all, folder.credential);
  all["cluster-id"] = folder.layout.cluster_id;
}

void DemandTls(const EnsembleFolder& folder, Settings* settings) {
  Settings& all = *settings;
  all["peer-names"] = "*." + folder.layout.PeerDomain();
  if (all["http-tls"] != "off") all["http-tls-client-ca"] = In(kInstalledFolder, kCaFile);
  const bool keeps_plaintext = HasApplicationWithPassword(folder.record);
  if (!all["tls-optional"].empty()) {
    all["tls-optional"] =
        keeps_plaintext && HasOptionalTls(all, "zookeeper") ? "zookeeper" : "none";
  }
  if (keeps_plaintext) return;
  if (all["listen-zookeeper-tls"].empty())
    all["listen-zookeeper-tls"] = ListenSetting(all, "zookeeper");
  all["listen-zookeeper"] = "none";
}

}  // namespace

Settings SecuringChanges(const EnsembleFolder& folder, const std::string& host, const Settings& now,
                         Securing stage) {
  Settings wanted = now;
  OpenLocalPorts(host, &wanted);
  TrustFolder(folder, &wanted);
  if (stage != Securing::kTrust) {
    UseOwnKey("", &wanted);
    UseOwnKey("peer-", &wanted);
  }
  if (stage == Securing::kDemandTls) DemandTls(folder, &wanted);
  std::erase_if(wanted,
                [&](const auto& setting) { return setting.second == ValueOf(now, setting.first); });
  return wanted;
}

bool HasApplicationWithPassword(const Record& record) {
  return std::ranges::any_of(record.applications,
                             [](const auto& entry) { return !entry.second.digest.empty(); });
}

}  // namespace pando::cli::setup
