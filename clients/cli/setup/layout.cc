#include "cli/setup/layout.h"

#include <arpa/inet.h>

#include <algorithm>
#include <filesystem>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "acl/digest.h"
#include "base/host_name.h"
#include "base/quantity.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/backup/rclone.h"

namespace pando::cli::setup {
namespace {

// These are offsets from the base port.
enum PortOffset : uint8_t { kClientPort, kPeerPort, kHttpPort, kZooKeeperPort };

constexpr size_t kHostBytesMax = 253;

constexpr char kServerConfig[] =
    R"(# `pando init` has written this file, whose settings `man pandod` lists.
# After a change, restart the server.
id = $0
cluster-id = "$1"
data-dir = "$2"
$3

$4
listen-zookeeper = "none"

# Every port has TLS, and admits only certificates of the ensemble's CA.
tls-cert = "$5"
tls-key = "$6"
tls-client-ca = "$7"
http-tls-client-ca = "$7"
peer-tls-cert = "$5"
peer-tls-key = "$6"
peer-tls-ca = "$7"
peer-names = "$8"

# This is the hash of the password in admin.profile. Only its holder can change the root.
super-digest = "$9"
closed-root = "on"

# An upgrade can be rolled back until `pando finalize-upgrade`.
hold-upgrades = "on"
)";

std::string AddressText(const Layout& layout, const std::string& host, PortOffset port) {
  return base::Address{host, static_cast<uint16_t>(layout.base_port + port)}.ToString();
}

bool HasOnly(const std::string& text, std::string_view punctuation) {
  return std::ranges::all_of(text, [&](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           punctuation.find(c) != punctuation.npos;
  });
}

bool IsAddressOf(int family, const std::string& host) {
  in6_addr address{};
  return ::inet_pton(family, host.c_str(), &address) == 1;
}

bool IsHostOfServer(const std::string& host) {
  if (IsAddressOf(AF_INET, host) || IsAddressOf(AF_INET6, host)) {
    return !base::Address{host, 0}.is_wildcard();
  }
  const std::vector<std::string> labels = absl::StrSplit(host, '.');
  const auto is_label = [](const std::string& label) {
    return !label.empty() && label.front() != '-' && HasOnly(label, "-_");
  };
  // A name that ends with a number is a mistyped address.
  return host.size() <= kHostBytesMax && std::ranges::all_of(labels, is_label) &&
         !std::ranges::all_of(labels.back(), absl::ascii_isdigit);
}

// A server at a loopback address listens only there, so that several fit on one machine. Any other
// listens on all interfaces, because its name may stand for an address that is translated.
std::string ListenHost(const std::string& host) {
  if (IsAddressOf(AF_INET6, host)) return host == "::1" ? host : "::";
  return IsAddressOf(AF_INET, host) && host.starts_with("127.") ? host : "0.0.0.0";
}

std::string MemberSettings(const Layout& layout, int64_t id, FirstStart start) {
  std::vector<std::string> members;
  for (const auto& [other, host] : layout.hosts) {
    const std::string peer = AddressText(layout, host, kPeerPort);
    if (start == FirstStart::kFound) {
      members.push_back(absl::StrCat(other, "=", peer));
    } else if (other != id) {
      members.push_back(peer);
    }
  }
  const std::string list = absl::StrJoin(members, ",");
  return start == FirstStart::kFound ? absl::StrCat("initial-cluster = \"", list, "\"")
                                     : absl::StrCat("join = \"", list, "\"\njoin-as = \"voter\"");
}

std::string PortSettings(const Layout& layout, const std::string& host) {
  std::vector<std::string> lines;
  const auto add = [&](const char* name, const std::string& at, PortOffset port) {
    lines.push_back(absl::StrCat(name, " = \"", AddressText(layout, at, port), "\""));
  };
  add("advertise-client", host, kClientPort);
  add("advertise-peer", host, kPeerPort);
  add("advertise-http", host, kHttpPort);
  add("listen-client", ListenHost(host), kClientPort);
  add("listen-peer", ListenHost(host), kPeerPort);
  add("listen-http", ListenHost(host), kHttpPort);
  add("listen-zookeeper-tls", ListenHost(host), kZooKeeperPort);
  return absl::StrJoin(lines, "\n");
}

std::string PeerDomain(const Layout& layout) { return layout.cluster_id + ".pando.internal"; }

absl::Status CheckFolderOfService(const char* option, const std::string& dir) {
  if (!dir.starts_with('/') || !HasOnly(dir, "/.-_")) {
    return absl::InvalidArgumentError(
        absl::StrCat(option, " must be an absolute path of letters, digits, '.', '-' and '_'"));
  }
  const std::string path = (std::filesystem::path(dir) / "").lexically_normal();
  // The sandbox of the services hides these folders, or makes them read-only or temporary.
  for (const char* closed :
       {"/boot/", "/dev/", "/etc/", "/home/", "/root/", "/run/", "/tmp/", "/usr/", "/var/tmp/"}) {
    if (path != "/" && (!path.starts_with(closed) || path.starts_with("/usr/local/"))) continue;
    return absl::InvalidArgumentError(absl::StrCat(option, ": the service cannot keep files in ",
                                                   dir, ": choose a folder such as /data/pando"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Layout::Add(const std::string& host) {
  const std::string canonical = base::CanonicalHost(host);
  if (!IsHostOfServer(canonical)) {
    return absl::InvalidArgumentError(absl::StrCat(
        base::Quoted(host), " is not the name or the IP address of a host, without a port"));
  }
  for (const auto& [id, other] : hosts) {
    if (other != canonical) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(host, " is the host of server ", id, " already"));
  }
  hosts[++last_id] = canonical;
  return absl::OkStatus();
}

std::string Layout::ClientAddress(int64_t id) const {
  return AddressText(*this, hosts.at(id), kClientPort);
}

std::string Layout::PeerName(int64_t id) const {
  return absl::StrCat("server-", id, ".", PeerDomain(*this));
}

absl::Status CheckLayout(const Layout& layout) {
  PANDO_RETURN_IF_ERROR(CheckFolderOfService("--data-dir", layout.data_dir));
  const std::string& to = layout.backup_to;
  if (to.starts_with('/')) return CheckFolderOfService("--backup-to", to);
  PANDO_RETURN_IF_ERROR(CheckHasNoKeys("--backup-to", to));
  if (to.empty() || (HasOnly(to, "/.-_:@+=,") && IsRemote(to))) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "--backup-to must be an absolute path or rclone's REMOTE:PATH, without blanks or quotes");
}

std::string LayoutText(const Layout& layout) {
  return absl::StrCat("# `pando add-server` gives these settings to a new server.\n",
                      "cluster-id = ", layout.cluster_id, "\nbase-port = ", layout.base_port,
                      "\ndata-dir = ", layout.data_dir, "\nbackup-to = ", layout.backup_to,
                      "\nlast-id = ", layout.last_id, "\n");
}

absl::StatusOr<Layout> ParseLayout(const std::string& text) {
  Layout layout;
  layout.cluster_id = FindSetting(text, "cluster-id");
  layout.data_dir = FindSetting(text, "data-dir");
  layout.backup_to = FindSetting(text, "backup-to");
  if (layout.cluster_id.size() != 16 || !HasOnly(layout.cluster_id, "") ||
      !absl::SimpleAtoi(FindSetting(text, "base-port"), &layout.base_port) ||
      !absl::SimpleAtoi(FindSetting(text, "last-id"), &layout.last_id) || layout.base_port < 1 ||
      layout.base_port > kBasePortMax || layout.last_id < 1 || layout.last_id >= UINT16_MAX) {
    return absl::InvalidArgumentError("cluster-id, base-port or last-id is missing or invalid");
  }
  PANDO_RETURN_IF_ERROR(CheckLayout(layout));
  return layout;
}

std::string ServerConfigText(const Layout& layout, int64_t id, FirstStart start,
                             const std::string& credential) {
  return absl::Substitute(
      kServerConfig, id, layout.cluster_id, layout.data_dir, MemberSettings(layout, id, start),
      PortSettings(layout, layout.hosts.at(id)), In(kInstalledFolder, kCertificateFile),
      In(kInstalledFolder, kKeyFile), In(kInstalledFolder, kCaFile), "*." + PeerDomain(layout),
      acl::DigestOf(credential.substr(credential.find(':') + 1)));
}

std::string BackupConfigText(const Layout& layout) {
  return absl::StrCat("# These are the settings of pando-backup.service.\nPANDO_PROFILE=",
                      In(kInstalledFolder, kAdminProfileFile),
                      "\n# Backups go to this folder, or to a remote of rclone.\n",
                      layout.backup_to.empty() ? "#PANDO_BACKUP_TO=/var/lib/pando/backups"
                                               : "PANDO_BACKUP_TO=" + layout.backup_to,
                      "\n");
}

}  // namespace pando::cli::setup
