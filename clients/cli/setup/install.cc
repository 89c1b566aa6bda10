#include "cli/setup/install.h"

#include <netdb.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/host_port.h"
#include "base/status.h"
#include "cli/backup/rclone.h"
#include "cli/files/files.h"
#include "cli/output/output.h"
#include "cli/process/child.h"
#include "cli/setup/host_folder.h"

namespace pando::cli::setup {
namespace {

constexpr char kServiceUser[] = "pando";
constexpr char kDropInFolder[] = "/etc/systemd/system/pandod.service.d";

absl::Status RunCommand(const std::string& command) {
  FlushOutput();
  const absl::StatusOr<int> end = RunShell(command, "", {});
  if (!end.ok() || *end == 0) return end.status();
  return absl::FailedPreconditionError(absl::StrCat("`", command, "` ended with ", EndText(*end)));
}

bool IsPresent(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

// Returns true if the folder is missing, or has nothing but what a new file system has.
bool IsUnused(const std::string& folder) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->path().filename() != "lost+found") return false;
  }
  return !error || error == std::errc::no_such_file_or_directory;
}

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

bool IsSameServer(const std::string& config, const std::string& other) {
  return FindSetting(config, "cluster-id") == FindSetting(other, "cluster-id") &&
         FindSetting(config, "id") == FindSetting(other, "id");
}

// A configuration may be replaced only if no server has used it. An empty data directory alone does
// not prove that, because its disk may not be mounted. The package's own file has no ensemble's id.
absl::Status CheckIsUnusedConfig(const std::string& installed, bool runs) {
  if (!runs && (installed.empty() || (FindSetting(installed, "cluster-id") == "unknown" &&
                                      IsUnused(FindSetting(installed, "data-dir"))))) {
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

absl::Status CheckHasRclone(const std::string& folder) {
  const std::string backups = ReadText(In(folder, kBackupConfigFile)).value_or("");
  if (!IsRemote(FindSetting(backups, "PANDO_BACKUP_TO")) || !FindProgram("rclone").empty()) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      "this host's backups go to a remote, so it needs rclone: run `apt install rclone` first");
}

// A folder that has missed a step of a rotation would cut this server off from the others, and
// trust a withdrawn CA again. Its certificate can be new all the same, from `pando renew` in an old
// copy of the ensemble's folder.
absl::Status CheckHasInstalledRotations(const std::string& folder) {
  const std::string file = In(kInstalledFolder, kRotationsFile);
  const absl::StatusOr<std::string> installed = ReadText(file);
  if (!installed.ok())
    return absl::IsNotFound(installed.status()) ? absl::OkStatus() : installed.status();
  const absl::StatusOr<std::string> offered = ReadText(In(folder, kRotationsFile));
  if (!offered.ok() || offered->starts_with(*installed)) return offered.status();
  return absl::FailedPreconditionError(absl::StrCat(
      folder,
      " lacks a step of `pando rotate-ca` that this server has, so nothing was changed. Copy it "
      "from the ensemble's folder in which that command ran. If that is lost, delete ",
      file, " on all hosts first; the servers refuse each other until all have the same CA"));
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

absl::Status GiveTo(const std::string& path, uid_t owner, gid_t group, mode_t mode) {
  if (::chown(path.c_str(), owner, group) == 0 && ::chmod(path.c_str(), mode) == 0) {
    return absl::OkStatus();
  }
  return LocalError("cannot set the owner of", path, errno);
}

absl::Status MakeFolders(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  return error ? LocalError("cannot make the folder", path, error.value()) : absl::OkStatus();
}

// The service can read the copies, but not change them.
absl::Status CopyFiles(const std::string& folder, const std::vector<std::string>& names,
                       gid_t group) {
  std::vector<std::string> texts;
  for (const std::string& name : names) {
    const absl::StatusOr<std::string> text = ReadText(In(folder, name));
    if (!text.ok()) return text.status();
    texts.push_back(*text);
  }
  PANDO_RETURN_IF_ERROR(MakeFolders(In(kInstalledFolder, "tls")));
  for (size_t i = 0; i < names.size(); ++i) {
    const std::string path = In(kInstalledFolder, names[i]);
    PANDO_RETURN_IF_ERROR(ReplaceText(path, texts[i]));
    PANDO_RETURN_IF_ERROR(GiveTo(path, 0, group, S_IRUSR | S_IWUSR | S_IRGRP));
  }
  return absl::OkStatus();
}

// Leaves a folder as it is if it has files, or if `path` is none, such as a remote of rclone.
absl::Status PrepareFolder(const std::string& path, uid_t user, gid_t group) {
  if (!path.starts_with('/') || !IsUnused(path)) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(MakeFolders(path));
  return GiveTo(path, user, group, S_IRWXU);
}

absl::Status PrepareDataDir(const std::string& data_dir, uid_t user, gid_t group) {
  // The service then does not start on the bare mount point of a disk that fstab lists.
  PANDO_RETURN_IF_ERROR(MakeFolders(kDropInFolder));
  PANDO_RETURN_IF_ERROR(WriteRegularFile(
      In(kDropInFolder, "data-dir.conf"),
      absl::StrCat("# `pando install` writes this file.\n[Unit]\nRequiresMountsFor=\"", data_dir,
                   "\"\n")));
  return PrepareFolder(data_dir, user, group);
}

absl::Status StartServices(bool runs) {
  PANDO_RETURN_IF_ERROR(RunCommand("systemctl daemon-reload"));
  PANDO_RETURN_IF_ERROR(RunCommand("systemctl enable --quiet pandod.service pando-backup.timer"));
  if (runs) {
    PANDO_RETURN_IF_ERROR(RunCommand("systemctl reload pandod.service"));
  } else if (!RunCommand("systemctl start --quiet pandod.service").ok()) {
    RunCommand("journalctl --sync; journalctl --unit=pandod --lines=8 --output=cat --no-pager >&2")
        .IgnoreError();
    return absl::FailedPreconditionError(
        "the server has not started, and its log above says why; run this command again "
        "afterwards");
  }
  // The timer saves the first backup as soon as the ensemble serves.
  return RunCommand("systemctl start pando-backup.timer");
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
  const passwd* const user = ::getpwnam(kServiceUser);
  if (::geteuid() != 0 || user == nullptr || !IsPresent("/run/systemd/system")) {
    return absl::FailedPreconditionError(
        "this command needs root, systemd, and the user pando that the Debian package creates");
  }
  const uid_t uid = user->pw_uid;
  const gid_t gid = user->pw_gid;

  const absl::StatusOr<std::string> found = ReadText(In(kInstalledFolder, kServerConfigFile));
  if (!found.ok() && !absl::IsNotFound(found.status())) return found.status();
  const std::string installed = found.value_or("");
  const bool is_renewal = IsSameServer(*config, installed);
  const bool runs = RunCommand("systemctl is-active --quiet pandod.service").ok();
  // The CAs come before the certificate that may need them. The configuration is the last, so that
  // a command that was interrupted does not pass for a complete one.
  std::vector<std::string> names = {kCaFile, kKeyFile, kCertificateFile, kAdminProfileFile,
                                    kRotationsFile};
  if (IsPresent(In(options.folder, kRcloneConfigFile))) names.emplace_back(kRcloneConfigFile);
  if (is_renewal) {
    PANDO_RETURN_IF_ERROR(CheckIsNotOlder(options.folder, *material));
    PANDO_RETURN_IF_ERROR(CheckHasInstalledRotations(options.folder));
  } else {
    // The host comes first, so that a mixed-up folder does not get the advice to replace a server.
    PANDO_RETURN_IF_ERROR(CheckFirstInstall(options, *config));
    PANDO_RETURN_IF_ERROR(CheckIsUnusedConfig(installed, runs));
    PANDO_RETURN_IF_ERROR(CheckHasRclone(options.folder));
    names.insert(names.end(), {kBackupConfigFile, kServerConfigFile});
  }
  // The service must be able to enter the folders that are made here, whatever root's umask is.
  ::umask(S_IWGRP | S_IWOTH);
  PANDO_RETURN_IF_ERROR(CopyFiles(options.folder, names, gid));
  const std::string data_dir = FindSetting(is_renewal ? installed : *config, "data-dir");
  if (data_dir.starts_with('/')) PANDO_RETURN_IF_ERROR(PrepareDataDir(data_dir, uid, gid));
  const std::string backups = ReadText(In(kInstalledFolder, kBackupConfigFile)).value_or("");
  PANDO_RETURN_IF_ERROR(PrepareFolder(FindSetting(backups, "PANDO_BACKUP_TO"), uid, gid));
  if (is_renewal && installed != *config) {
    Note(absl::StrCat(In(kInstalledFolder, kServerConfigFile), " differs from the one in ",
                      options.folder, ", and was kept"));
  }
  PANDO_RETURN_IF_ERROR(StartServices(runs));
  Print(absl::StrCat("server ", FindSetting(*config, "id"),
                     runs ? " has the certificates of " : " has started with ", options.folder,
                     "\n"));
  return absl::OkStatus();
}

}  // namespace pando::cli::setup
