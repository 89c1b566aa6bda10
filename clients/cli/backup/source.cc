#include "cli/backup/source.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/backup/destination.h"
#include "cli/backup/rclone.h"
#include "cli/ensemble/restore_plan.h"
#include "cli/files/files.h"

namespace pando::cli {
namespace {

absl::StatusOr<std::string> FindNewestBackup(const std::string& location, uint64_t cluster) {
  Signals signals;
  const Destination folder(location, &signals);
  const absl::StatusOr<std::vector<std::string>> files = folder.ListFiles();
  if (!files.ok()) return files.status();
  std::optional<BackupName> newest;
  for (const std::string& file : *files) {
    const std::optional<BackupName> name = BackupName::Parse(file);
    if (!name || !AreRelated(name->cluster, cluster)) continue;
    if (newest && !AreRelated(name->cluster, newest->cluster)) {
      return absl::FailedPreconditionError(location +
                                           " has backups of several ensembles: name a file");
    }
    if (!newest || name->time > newest->time) newest = name;
  }
  if (newest) return folder.PathOf(*newest);
  return absl::FailedPreconditionError(
      location + " has no backup that `pando backup` has saved of this ensemble: name a file");
}

// A local name wins, because people put the time of day into the names of files.
bool NeedsRclone(const std::string& location) {
  std::error_code error;
  return IsRemote(location) && !std::filesystem::exists(location, error);
}

// For a file, rclone lists its name alone. It takes a missing object for an empty folder.
absl::StatusOr<bool> IsBackupFolder(const std::string& location) {
  std::error_code error;
  if (!NeedsRclone(location)) return std::filesystem::is_directory(location, error);
  PANDO_RETURN_IF_ERROR(CheckHasNoKeys("the backup", location));
  Signals signals;
  std::string names;
  PANDO_RETURN_IF_ERROR(RunRclone({"lsf", "--", location}, &signals, [&](std::string_view part) {
    names += part;
    return absl::OkStatus();
  }));
  if (names.empty()) return absl::FailedPreconditionError("there is nothing at " + location);
  return names != location.substr(location.find_last_of(":/") + 1) + "\n";
}

}  // namespace

absl::StatusOr<BackupSource> BackupSource::Open(const std::string& location, uint64_t cluster) {
  const absl::StatusOr<bool> is_folder = IsBackupFolder(location);
  if (!is_folder.ok()) return is_folder.status();
  const absl::StatusOr<std::string> name =
      *is_folder ? FindNewestBackup(location, cluster) : location;
  if (!name.ok()) return name.status();
  BackupSource source;
  source.name_ = *name;
  PANDO_RETURN_IF_ERROR(source.OpenFile());
  if (source.name_ == "-") source.name_ = "the standard input";
  SnapshotCheck check(source.name_);
  PANDO_RETURN_IF_ERROR(source.Read([&](std::string_view part) { return check.Feed(part); }));
  const absl::StatusOr<SnapshotFacts> facts = check.Finish();
  if (!facts.ok()) return facts.status();
  source.facts_ = *facts;
  return source;
}

absl::Status BackupSource::OpenFile() {
  std::error_code error;
  if (std::filesystem::is_regular_file(name_, error)) {
    file_.reset(std::fopen(name_.c_str(), "rbe"));
    return file_ != nullptr ? absl::OkStatus() : LocalError("cannot read", name_, errno);
  }
  std::string copy = std::filesystem::temp_directory_path(error) / "pando-restore-XXXXXX";
  const int fd = ::mkstemp(copy.data());
  if (fd < 0) return LocalError("cannot create", copy, errno);
  ::unlink(copy.c_str());
  file_.reset(::fdopen(fd, "w+b"));
  // An endless input that is no backup must not fill the disk.
  SnapshotCheck check(name_ == "-" ? "the standard input" : name_);
  const TakeBytes keep = [&](std::string_view part) {
    const absl::Status sound = check.Feed(part);
    return sound.ok() ? WriteAll(fd, copy, part) : sound;
  };
  if (!NeedsRclone(name_)) return ReadInParts(name_, keep);
  Signals signals;
  return RunRclone({"cat", "--", name_}, &signals, keep);
}

absl::Status BackupSource::Read(const TakeBytes& take) const {
  const int fd = ::fileno(file_.get());
  if (::lseek(fd, 0, SEEK_SET) < 0) return LocalError("cannot read", name_, errno);
  return ReadInParts(fd, name_, take);
}

}  // namespace pando::cli
