#include "cli/setup/install.h"

#include <netdb.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/host_port.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/backup/rclone.h"
#include "cli/connection/cluster_id.h"
#include "cli/ensemble/lifecycle.h"
#include "cli/files/files.h"
#include "cli/files/new_file.h"
#include "cli/output/output.h"
#include "cli/process/child.h"
#include "cli/setup/host_folder.h"
#include "cli/setup/layout.h"
#include "cli/setup/restart.h"
#include "cli/setup/service.h"
#include "cli/setup/settings.h"
#include "cli/setup/trials.h"
#include "cli/setup/trust.h"
#include "cli/setup/withdrawal_file.h"
#include "tls/ca_name.h"
#include "tls/certificate.h"

namespace pando::cli::setup {
namespace {

constexpr char kServiceUser[] = "pando";
// With this file, a moved server reads /etc/pando too.
constexpr char kMovedDropIn[] = "adopted.conf";
// This file exists from before a new configuration is installed until the server has restarted, so
// that a command that was killed in between can be repeated.
constexpr char kRestartIsDue[] = "/run/pando-restart-is-due";
constexpr char kHowToTakeSetting[] = "--replace takes the folder's, so make sure it is no old copy";
constexpr char kHowToTakeKeys[] =
    "the folder has never had these keys, and may be an old copy; to take its keys all the same, "
    "move this machine's file away";

// A socket can be bound only to an address of this machine.
bool IsThisMachine(const std::string& host) {
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), "0", nullptr, &found) != 0) return false;
  bool is_own = false;
  for (const addrinfo* one = found; one != nullptr && !is_own; one = one->ai_next) {
    const int socket = ::socket(one->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    is_own = ::bind(socket, one->ai_addr, one->ai_addrlen) == 0;
    ::close(socket);
  }
  ::freeaddrinfo(found);
  return is_own;
}

// A rehearsal has the id of a successor too, but another address.
bool IsSameServer(const std::string& config, const std::string& other) {
  const auto agree = [&](const char* name) {
    return FindSetting(config, name) == FindSetting(other, name);
  };
  const bool is_restored =
      agree("advertise-peer") &&
      NameOneEnsemble(FindSetting(config, "cluster-id"), FindSetting(other, "cluster-id"));
  return agree("id") && (agree("cluster-id") || is_restored);
}

// A configuration may be replaced only if no server has used it. An empty data directory alone does
// not prove that, because its disk may not be mounted. The package's own file has no ensemble's id.
absl::Status CheckIsUnusedConfig(const std::string& installed, bool runs) {
  if (!runs &&
      (installed.empty() || (FindSetting(installed, "cluster-id") == "unknown" &&
                             HoldsNoData(FindSetting(installed, "data-dir")).value_or(false)))) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "this machine has another server, so nothing was changed. To replace it, stop pandod, and "
      "move its data and ",
      In(kInstalledFolder, kServerConfigFile), " away"));
}

absl::Status CheckFirstInstall(const InstallOptions& options, const std::string& config) {
  const std::string host = base::SplitHostPort(FindSetting(config, "advertise-peer")).host;
  if (options.any_host || IsThisMachine(host)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(options.folder, " is for ", host,
                   ", which is not an address of this machine. If the others reach this machine by "
                   "it all the same, as through NAT, add --any-host"));
}

// A folder that has missed a step of a rotation would cut this server off from the others, and
// trust a withdrawn CA again. Its certificate can be new all the same, from `pando renew` in an old
// copy of the ensemble's folder.
absl::Status CheckHasInstalledRotations(const std::string& folder) {
  const auto installed = ReadOptionalText(In(kInstalledFolder, kRotationsFile));
  if (!installed.ok()) return installed.status();
  const absl::StatusOr<std::string> offered = ReadText(In(folder, kRotationsFile));
  if (!offered.ok() || offered->starts_with(*installed)) return offered.status();
  // The folder may replace a lost one. An old copy of such a folder has not adopted today's CAs.
  const std::set<std::string> trusted =
      Fingerprints(ReadText(In(kInstalledFolder, kCaFile)).value_or(""));
  if (std::ranges::includes(FingerprintsInSteps(*offered, "adopts"), trusted))
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      folder,
      " lacks a step of `pando rotate-ca` that this server has, so nothing was changed. Copy it "
      "from the ensemble's folder in which that command ran. If that is lost, `pando init --adopt` "
      "writes a new one"));
}

absl::Status CheckIsNotOlder(const std::string& folder, const tls::Material& material) {
  const absl::StatusOr<tls::Material> installed = LoadHostCertificates(kInstalledFolder);
  if (!installed.ok() || installed->own.not_before <= material.own.not_before) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "the certificate in ", folder,
      " is older than the installed one: copy the folder again, or run `pando renew` first"));
}

// Returns the cluster id in the folder's certificate, or "" if it has none of `pando init`.
std::string EnsembleOfCertificate(const std::string& folder) {
  return ClusterIdInCertificate(ReadText(In(folder, kCertificateFile)).value_or(""));
}

// Returns the withdrawals of the folder and of this machine, so that an old copy of the folder
// readmits nobody. Those of another ensemble that this machine has served are left out.
absl::StatusOr<model::Withdrawals> MergeWithdrawals(const std::string& folder) {
  absl::StatusOr<model::Withdrawals> all = ReadWithdrawalFile(In(folder, kHostWithdrawnFile));
  const std::string earlier = EnsembleOfCertificate(kInstalledFolder);
  if (!all.ok() || (!earlier.empty() && !NameOneEnsemble(earlier, EnsembleOfCertificate(folder))))
    return all;
  absl::StatusOr<model::Withdrawals> installed =
      ReadWithdrawalFile(In(kInstalledFolder, kHostWithdrawnFile));
  if (installed.ok()) installed->merge(*all);
  return installed;
}

absl::Status CheckCaIsNotWithdrawn(const std::string& folder, const tls::Material& material,
                                   const model::Withdrawals& withdrawals) {
  for (const tls::X509Certificate& ca : tls::TrustedIssuers(material.certificate_pem, material)) {
    if (WithdrawnUntil(withdrawals, tls::CaNameOf(ca.get())) == 0) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the CA of ", folder,
                     " was withdrawn, so nothing was changed. Copy the folder from the ensemble's "
                     "folder in which `pando rotate-ca` has last run"));
  }
  return absl::OkStatus();
}

absl::Status GiveTo(const std::string& path, uid_t owner, gid_t group, mode_t mode) {
  if (::chown(path.c_str(), owner, group) == 0 && ::chmod(path.c_str(), mode) == 0) {
    return absl::OkStatus();
  }
  return LocalError("cannot set the owner of", path, errno);
}

// The service can read the file, but not change it.
absl::Status InstallText(const std::string& name, const std::string& text, gid_t group) {
  const std::string path = In(kInstalledFolder, name);
  PANDO_RETURN_IF_ERROR(ReplaceText(path, text));
  return GiveTo(path, 0, group, S_IRUSR | S_IWUSR | S_IRGRP);
}

absl::Status CopyFiles(const std::string& folder, const std::vector<std::string>& names,
                       const model::Withdrawals& withdrawals, gid_t group) {
  std::vector<std::string> texts;
  for (const std::string& name : names) {
    const absl::StatusOr<std::string> text = ReadText(In(folder, name));
    if (!text.ok()) return text.status();
    texts.push_back(*text);
  }
  // The withdrawals come first, so that no interrupted command leaves a server without them.
  if (!withdrawals.empty() || IsPresent(In(kInstalledFolder, kHostWithdrawnFile)))
    PANDO_RETURN_IF_ERROR(InstallText(kHostWithdrawnFile, WithdrawalFileText(withdrawals), group));
  for (size_t i = 0; i < names.size(); ++i) {
    PANDO_RETURN_IF_ERROR(InstallText(names[i], texts[i], group));
  }
  return absl::OkStatus();
}

// Leaves a folder as it is if it has files, or if `path` is none, such as a remote of rclone.
absl::Status PrepareFolder(const std::string& path, uid_t user, gid_t group) {
  if (!path.starts_with('/') || !HoldsNoData(path).value_or(false)) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(MakeFolders(path));
  return GiveTo(path, user, group, S_IRWXU);
}

absl::Status PrepareDataDir(const std::string& data_dir, uid_t user, gid_t group) {
  // The service then does not start on the bare mount point of a disk that fstab lists.
  PANDO_RETURN_IF_ERROR(
      WriteDropIn(kServerUnit, "data-dir.conf",
                  absl::StrCat("[Unit]\nRequiresMountsFor=\"", data_dir, "\"\n")));
  return PrepareFolder(data_dir, user, group);
}

// These are the facts about this machine and the folder that decide an installation.
struct Installation {
  std::string unit;
  bool runs = false;
  bool is_adopted = false;  // The folder is in the first stage of `pando init --adopt`.
  std::string installed;    // the configuration that the unit reads, or ""
  std::string offered;      // that of the folder
  std::string changes;      // the folder's changes.conf, if it is newer than this machine's
  // This is true if the folder's server exists here. Otherwise it gets the whole configuration.
  bool has_server = false;
  // These are the texts of backup.env and rclone.conf with which the machine ends.
  Settings backup_files;
  bool has_new_backup_files = false;
  // The server restarts if this configuration has other settings than `installed`.
  std::string wanted;
  Settings changed;   // the new values in `wanted`
  Settings replaced;  // the present texts of the files that the folder's replace
  // These name the settings and the files in which the folder differs from this machine.
  std::vector<std::string> taken;
  std::map<std::string, std::string> kept;  // with what to do about each
};

// An old copy of the folder looks like an edited one, so only the operator can say that its
// settings count. Keys need more: the folder must have issued those that this machine has.
absl::Status PlanBackupFiles(const InstallOptions& options, Installation* facts) {
  const std::string issued_keys = ReadText(In(options.folder, kIssuedKeysFile)).value_or("");
  for (const std::string name : {kBackupConfigFile, kRcloneConfigFile}) {
    const absl::StatusOr<std::string> offered = ReadOptionalText(In(options.folder, name));
    const absl::StatusOr<std::string> installed = ReadOptionalText(In(kInstalledFolder, name));
    if (!offered.ok() || !installed.ok())
      return offered.ok() ? installed.status() : offered.status();
    std::string& text = facts->backup_files[name] = *installed;
    const bool has_keys = name == kRcloneConfigFile;
    if (*offered == text) continue;
    const bool may_replace =
        has_keys ? absl::StrContains(issued_keys, IssuedKeysLine(text)) : options.replaces;
    if (offered->empty()) {
      facts->kept[name] = "the folder has no such file";
    } else if (facts->has_server && !text.empty() && !may_replace) {
      facts->kept[name] = has_keys ? kHowToTakeKeys : kHowToTakeSetting;
    } else {
      facts->taken.push_back(name);
      facts->has_new_backup_files = true;
      if (!text.empty()) facts->replaced[name] = text;
      text = *offered;
    }
  }
  return absl::OkStatus();
}

// Sets the configuration with which an installed server goes on.
void PlanSettings(const InstallOptions& options, Installation* facts) {
  Settings offered = ParseSettings(facts->offered);
  std::string config = facts->installed;
  if (!IsSameServer(facts->offered, config))
    config = WithSettings(config, {{"id", offered["id"]}, {"cluster-id", offered["cluster-id"]}});
  // changes.conf only names the settings. The operator may have edited their values since.
  for (const auto& change : ParseSettings(facts->changes))
    facts->changed[change.first] = offered[change.first];
  facts->wanted = WithSettings(config, facts->changed);
  const Settings installed = ParseSettings(facts->wanted);
  // A moved server has its data directory from zoo.cfg.
  if (facts->unit == kServerUnit && ValueOf(installed, "data-dir") != offered["data-dir"])
    facts->kept["data-dir"] = "this command moves no data, not even with --replace";
  // The data directory decides these, so the folder's matter only to a server without data.
  Settings of_data;
  for (const char* name : {"data-dir", "id", "cluster-id", "initial-cluster", "join", "join-as"})
    offered[name] = of_data[name] = ValueOf(installed, name);
  for (const auto& [name, value] : installed) offered.emplace(name, "");
  for (const auto& [name, value] : offered) {
    if (value == ValueOf(installed, name)) continue;
    if (!options.replaces) {
      facts->kept[name] = kHowToTakeSetting;
      continue;
    }
    facts->taken.push_back(name);
    facts->changed.erase(name);
    if (!value.empty()) facts->changed[name] = value;
    facts->replaced[kServerConfigFile] = facts->installed;
  }
  if (facts->replaced.contains(kServerConfigFile))
    facts->wanted = WithSettings(facts->offered, of_data, /*removes_empty=*/true);
}

absl::StatusOr<Installation> InspectMachine(const InstallOptions& options,
                                            const std::string& offered) {
  const auto installed = ReadOptionalText(In(kInstalledFolder, kServerConfigFile));
  if (!installed.ok()) return installed.status();
  const auto changes = ReadOptionalText(In(options.folder, kChangesFile));
  if (!changes.ok()) return changes.status();
  Installation facts;
  facts.unit = FindServerUnit();
  facts.runs = Systemctl("is-active --quiet " + facts.unit).ok();
  if (facts.unit == kServerUnit || IsPresent(DropInPath(kMovedUnit, kMovedDropIn)))
    facts.installed = *installed;
  facts.offered = offered;
  facts.is_adopted = IsPresent(In(options.folder, kProfileBeforeFile));
  if (*changes > ReadText(In(kInstalledFolder, kChangesFile)).value_or(""))
    facts.changes = *changes;
  // A server that is being adopted has to show who it is, before it restarts.
  facts.has_server = IsSameServer(offered, facts.installed) ||
                     (facts.runs && !facts.changes.empty() && facts.is_adopted);
  PANDO_RETURN_IF_ERROR(PlanBackupFiles(options, &facts));
  if (facts.has_server) PlanSettings(options, &facts);
  return facts;
}

bool NeedsRestart(const Installation& facts) {
  return facts.has_server && (!facts.changes.empty() || IsPresent(kRestartIsDue) ||
                              ParseSettings(facts.wanted) != ParseSettings(facts.installed));
}

// A first installation goes on without its remote, which may be lost together with the old hosts.
// It then gets the failure in `*deferred`, to report it at the end.
absl::Status CheckBackups(const InstallOptions& options, const Installation& facts, uid_t user,
                          gid_t group, absl::Status* deferred) {
  const std::string& backups = facts.backup_files.at(kBackupConfigFile);
  if (!facts.has_new_backup_files && IsSameServer(facts.offered, facts.installed))
    return absl::OkStatus();
  if (!facts.is_adopted) PANDO_RETURN_IF_ERROR(CheckBackupConfig(backups));
  if (IsRemote(FindSetting(backups, "PANDO_BACKUP_TO")) && FindProgram("rclone").empty()) {
    return absl::FailedPreconditionError(
        "this host's backups go to a remote, so it needs rclone: run `apt install rclone` first");
  }
  const absl::Status tried =
      TryBackups(backups, facts.backup_files.at(kRcloneConfigFile),
                 absl::StrCat("setpriv --clear-groups --reuid=", user, " --regid=", group, " "));
  if (facts.has_server && !facts.is_adopted)
    return base::Annotate(tried, "nothing was changed with " + options.folder);
  *deferred = tried;
  return absl::OkStatus();
}

absl::Status CheckInstallation(const InstallOptions& options, const Installation& facts,
                               const tls::Material& material) {
  if (!IsSameServer(facts.offered, facts.installed)) {
    // The host comes first, so that a mixed-up folder does not get the advice to replace a server.
    PANDO_RETURN_IF_ERROR(CheckFirstInstall(options, facts.offered));
    if (!facts.has_server && facts.unit == kMovedUnit) {
      return absl::FailedPreconditionError(absl::StrCat(
          "this machine has ", kMovedUnit,
          ", which takes only a folder of `pando init --adopt`, and only while it runs"));
    }
    if (!facts.has_server) PANDO_RETURN_IF_ERROR(CheckIsUnusedConfig(facts.installed, facts.runs));
  }
  if (!facts.has_server) return absl::OkStatus();
  if (options.replaces && facts.is_adopted) {
    return absl::FailedPreconditionError(
        "leave out --replace, and edit this machine's files until the adoption has ended");
  }
  if (IsPresent(In(kInstalledFolder, kRotationsFile)))
    PANDO_RETURN_IF_ERROR(CheckIsNotOlder(options.folder, material));
  PANDO_RETURN_IF_ERROR(CheckHasInstalledRotations(options.folder));
  if (!facts.runs || !NeedsRestart(facts)) return absl::OkStatus();
  return base::Annotate(AwaitHealthyVoters(options.folder, options.timeout),
                        "nothing was changed, because it is not safe to restart the server (to "
                        "change it all the same, stop it first)");
}

// The CAs come before the certificate that may need them. The configuration is the last, so that a
// command that was interrupted does not pass for a complete one.
std::vector<std::string> FilesToCopy(const std::string& folder, const Installation& facts) {
  const std::string steps = ReadText(In(folder, kRotationsFile)).value_or("");
  // An adopted server keeps its certificate until all clients trust the new CA.
  const bool keeps_certificate =
      facts.has_server && IsPresent(In(kInstalledFolder, kCertificateFile)) &&
      !FingerprintsInSteps(steps, "adopts").empty() && FingerprintsInSteps(steps, "signs").empty();
  std::vector<std::string> names = {kCaFile};
  if (!keeps_certificate) names.insert(names.end(), {kKeyFile, kCertificateFile});
  names.insert(names.end(), {kAdminProfileFile, kRotationsFile});
  if (!facts.has_server && !facts.changes.empty()) names.emplace_back(kChangesFile);
  if (!facts.has_server) names.emplace_back(kServerConfigFile);
  return names;
}

absl::Status PrepareBackups(const Installation& facts, uid_t user, gid_t group) {
  Settings files = facts.backup_files;
  std::string& settings = files[kBackupConfigFile];
  // The backups of an adopted host keep their settings, but need the new profile.
  if (!facts.changes.empty() && FindSetting(settings, "PANDO_PROFILE").empty()) {
    absl::StrAppend(
        &settings,
        "\n# `pando install` has replaced the earlier credentials by a profile.\nPANDO_PROFILE=",
        In(kInstalledFolder, kAdminProfileFile), "\n");
    for (const char* name : {"ENDPOINTS", "AUTH", "AUTH_FILE", "TLS_CA", "TLS_CERT", "TLS_KEY"})
      absl::StrAppend(&settings, "PANDO_", name, "=\n");
  }
  for (const auto& [name, text] : files) {
    if (!text.empty()) PANDO_RETURN_IF_ERROR(InstallText(name, text, group));
  }
  return PrepareFolder(FindSetting(settings, "PANDO_BACKUP_TO"), user, group);
}

// If the server does not serve with the new settings, it gets its old ones back.
absl::Status RestartWithChanges(const InstallOptions& options, const Installation& facts,
                                gid_t group) {
  PANDO_RETURN_IF_ERROR(WriteRegularFile(kRestartIsDue, ""));
  PANDO_RETURN_IF_ERROR(InstallText(kServerConfigFile, facts.wanted, group));
  if (facts.unit == kMovedUnit) {
    PANDO_RETURN_IF_ERROR(WriteDropIn(kMovedUnit, kMovedDropIn,
                                      absl::StrCat("[Service]\nEnvironment=PANDO_CONFIG=",
                                                   In(kInstalledFolder, kServerConfigFile),
                                                   "\nSupplementaryGroups=", kServiceUser, "\n")));
    PANDO_RETURN_IF_ERROR(Systemctl("daemon-reload"));
  }
  absl::Status status = StartUnit("restart", facts.unit);
  ::unlink(kRestartIsDue);
  if (status.ok() && facts.runs)
    status = AwaitChangedServer(options.folder, facts.changed, options.timeout);
  if (status.ok())
    return facts.changes.empty() ? status : InstallText(kChangesFile, facts.changes, group);
  PANDO_RETURN_IF_ERROR(InstallText(kServerConfigFile, facts.installed, group));
  PANDO_RETURN_IF_ERROR(StartUnit("restart", facts.unit));
  return base::Annotate(status, "the server runs with its old pandod.conf again");
}

// Shows no value, because some are secret.
void ReportDifferences(const Installation& facts) {
  for (const std::string& name : facts.taken) {
    if (facts.has_server) Print(absl::StrCat(base::Printable(name), " is now as in the folder\n"));
  }
  // Until an adoption ends, its servers differ from the folder on purpose.
  if (facts.kept.empty() || facts.is_adopted) return;
  for (const auto& [name, advice] : facts.kept)
    Note(absl::StrCat(base::Printable(name), " differs from the folder's, and was kept: ", advice));
  Note(absl::StrCat(
      "a new host would get only what the ensemble's folder has, so put the values of ",
      kInstalledFolder, " there if they are the right ones"));
}

}  // namespace

absl::Status Install(const InstallOptions& options) {
  const absl::StatusOr<std::string> config = ReadText(In(options.folder, kServerConfigFile));
  if (!config.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        config.status().message(), "; name one of the folders that `pando init` writes to hosts/"));
  }
  const absl::StatusOr<tls::Material> material = LoadHostCertificates(options.folder);
  if (!material.ok()) return material.status();
  PANDO_RETURN_IF_ERROR(base::Annotate(TryServerConfig(*config), options.folder));
  const passwd* const user = ::getpwnam(kServiceUser);
  if (::geteuid() != 0 || user == nullptr || !IsPresent("/run/systemd/system")) {
    return absl::FailedPreconditionError(
        "this command needs root, systemd, and the user pando that the Debian package creates");
  }
  const uid_t uid = user->pw_uid;
  const gid_t gid = user->pw_gid;

  const absl::StatusOr<Installation> facts = InspectMachine(options, *config);
  if (!facts.ok()) return facts.status();
  PANDO_RETURN_IF_ERROR(CheckInstallation(options, *facts, *material));
  const absl::StatusOr<model::Withdrawals> withdrawals = MergeWithdrawals(options.folder);
  if (!withdrawals.ok()) return withdrawals.status();
  PANDO_RETURN_IF_ERROR(CheckCaIsNotWithdrawn(options.folder, *material, *withdrawals));
  absl::Status backups;
  PANDO_RETURN_IF_ERROR(CheckBackups(options, *facts, uid, gid, &backups));
  // The service must be able to enter the folders that are made here, whatever root's umask is.
  ::umask(S_IWGRP | S_IWOTH);
  PANDO_RETURN_IF_ERROR(MakeFolders(In(kInstalledFolder, "tls")));
  for (const auto& [name, text] : facts->replaced) {
    PANDO_RETURN_IF_ERROR(InstallText(name + ".replaced", text, gid));
    Print(absl::StrCat("the earlier ", name, " is in ", In(kInstalledFolder, name), ".replaced\n"));
  }
  PANDO_RETURN_IF_ERROR(PrepareBackups(*facts, uid, gid));
  PANDO_RETURN_IF_ERROR(
      CopyFiles(options.folder, FilesToCopy(options.folder, *facts), *withdrawals, gid));
  const std::string data_dir =
      FindSetting(facts->has_server ? facts->installed : *config, "data-dir");
  if (facts->unit == kServerUnit && data_dir.starts_with('/'))
    PANDO_RETURN_IF_ERROR(PrepareDataDir(data_dir, uid, gid));

  PANDO_RETURN_IF_ERROR(Systemctl("daemon-reload"));
  PANDO_RETURN_IF_ERROR(
      Systemctl(absl::StrCat("enable --quiet ", facts->unit, " pando-backup.timer")));
  const bool restarts = NeedsRestart(*facts);
  PANDO_RETURN_IF_ERROR(restarts      ? RestartWithChanges(options, *facts, gid)
                        : facts->runs ? Systemctl("reload " + facts->unit)
                                      : StartUnit("start", facts->unit));
  // The timer saves the first backup as soon as the ensemble serves.
  PANDO_RETURN_IF_ERROR(Systemctl("start pando-backup.timer"));
  ReportDifferences(*facts);
  Print(absl::StrCat("server ", FindSetting(*config, "id"),
                     facts->runs && !restarts ? " has the certificates of " : " has started with ",
                     options.folder, "\n"));
  return base::Annotate(backups, "the server is installed, but it has no working backups");
}

}  // namespace pando::cli::setup
