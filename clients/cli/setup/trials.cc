#include "cli/setup/trials.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/backup/rclone.h"
#include "cli/process/child.h"
#include "cli/process/exit_code.h"
#include "cli/setup/layout.h"
#include "cli/setup/settings.h"

namespace pando::cli::setup {
namespace {

// These are the commands of rclone that a backup uses (backup/destination.cc), so a key that passes
// needs no further rights. The configuration is the standard input.
constexpr char kRemoteTrial[] = R"(sh -ec '
  work=$(mktemp -d /tmp/pando-trial-XXXXXX) && trap "rm -r $work" EXIT && cd "$work"
  cat >config && mkdir upload && echo trial >"upload/${work##*/}"
  export RCLONE_CONFIG="${RCLONE_CONFIG:-$work/config}" RCLONE_RETRIES=1 RCLONE_LOW_LEVEL_RETRIES=2
  export RCLONE_CONTIMEOUT=10s RCLONE_TIMEOUT=20s
  case $PANDO_BACKUP_TO in *[:/]) to=$PANDO_BACKUP_TO ;; *) to=$PANDO_BACKUP_TO/ ;; esac
  rclone copy -- upload "$to"
  rclone cat -- "$to${work##*/}" >/dev/null
  rclone deletefile -- "$to${work##*/}"')";

}  // namespace

absl::Status TryServerConfig(const std::string& config) {
  for (const auto& [name, value] : ParseSettings(config)) {
    if (name.find_first_of(".ABCDEFGHIJKLMNOPQRSTUVWXYZ") == name.npos) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        base::Quoted(name),
        " is not a setting of Pando. For ZooKeeper's jute.maxbuffer write max-value-bytes, and for "
        "4lw.commands.whitelist write zookeeper-words; `pando config from-zookeeper` translates a "
        "whole zoo.cfg"));
  }
  // Only pandod knows its flags. Where it is missing, `pando install` shows a mistake instead.
  const std::string pandod = SiblingBinary("pandod");
  if (!IsPresent(pandod)) return absl::OkStatus();
  const absl::StatusOr<std::string> file = FileInMemory(config);
  const absl::StatusOr<std::string> log = FileInMemory("");
  if (!file.ok() || !log.ok()) return file.ok() ? log.status() : file.status();
  absl::StatusOr<Child> child = Child::Start(
      {.binary = pandod, .arguments = {"--check-config", "--config", *file}, .log_path = *log});
  if (!child.ok()) return child.status();
  // Any other failure is about files, which may exist only after the installation.
  const int end = child->WaitForEnd();
  if (!WIFEXITED(end) || WEXITSTATUS(end) != kExitUsage) return absl::OkStatus();
  const std::string said = ReadText(*log).value_or("");
  return absl::InvalidArgumentError(
      absl::StrReplaceAll(said.substr(0, said.find('\n')), {{*file, kServerConfigFile}}));
}

absl::Status CheckBackupConfig(const std::string& backups) {
  for (const base::Line& line : base::NonBlankLines(backups)) {
    const std::string_view text = base::TrimBlanks(line.text);
    const size_t hash = std::min(text.find(" #"), text.find("\t#"));
    const bool has_comment = hash != text.npos && text.find_first_of("\"'", hash) == text.npos;
    const bool is_plain =
        !has_comment && text.find('=') != text.npos && !text.starts_with("export ");
    if (text.find_first_of("#;") == 0 || is_plain) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(kBackupConfigFile, ":", line.number,
                     ": systemd reads only NAME=VALUE, without `export` or a comment behind it"));
  }
  return absl::OkStatus();
}

absl::Status TryBackups(const std::string& backups, const std::string& rclone_config,
                        const std::string& prefix) {
  Settings variables = ParseSettings(backups);
  const std::string to =
      variables.contains("PANDO_BACKUP_TO") ? variables["PANDO_BACKUP_TO"] : kDefaultBackupDir;
  if (!IsRemote(to)) PANDO_RETURN_IF_ERROR(CheckFolderOfService("PANDO_BACKUP_TO", to));
  variables.emplace("RCLONE_CONFIG", "");
  std::vector<std::string> environment;
  for (const auto& [name, value] : variables) environment.push_back(absl::StrCat(name, "=", value));
  // Before a command prints its help, it reports each variable that is invalid or misspelt.
  const std::string trial =
      absl::StrCat("! /proc/", ::getpid(), "/exe backup --help 2>&1 >/dev/null | grep . >&2",
                   IsRemote(to) ? " && " + prefix + kRemoteTrial : "");
  const absl::StatusOr<int> end = RunShell(trial, rclone_config, environment);
  if (!end.ok() || *end == 0) return end.status();
  return absl::FailedPreconditionError(
      absl::StrCat("backups to ", base::Printable(to), " would fail, for the reason above"));
}

}  // namespace pando::cli::setup
