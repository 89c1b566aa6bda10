#include "cli/snapshot/snapshot_to_zookeeper.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <string_view>
#include <system_error>
#include <tuple>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/read_file.h"
#include "base/status.h"
#include "cli/files/files.h"
#include "cli/files/new_file.h"
#include "cli/snapshot/snapshot_offline.h"
#include "migration/data_dir.h"
#include "migration/snapshot_writer.h"
#include "takeover/encoding.h"

namespace pando::cli {
namespace {

using Path = std::filesystem::path;

constexpr char kZooKeeperFolder[] = "version-2";
constexpr char kPandoFolder[] = "pando";

bool IsThere(const Path& path) { return ::access(path.c_str(), F_OK) == 0; }

bool AreOneFolder(const Path& a, const Path& b) {
  std::error_code error;
  return a == b || std::filesystem::equivalent(a, b, error);
}

absl::Status MoveTo(const Path& path, const Path& folder) {
  if (::rename(path.c_str(), (folder / path.filename()).c_str()) == 0) return absl::OkStatus();
  return LocalError("cannot move", path, errno);
}

// ZooKeeper does not run as root, and must write to what root makes for it.
absl::Status GiveToOwnerOfParent(const Path& path) {
  struct stat parent = {};
  if (::geteuid() != 0 || (::stat(path.parent_path().c_str(), &parent) == 0 &&
                           ::lchown(path.c_str(), parent.st_uid, parent.st_gid) == 0)) {
    return absl::OkStatus();
  }
  return LocalError("cannot change the owner of", path, errno);
}

absl::Status MakeOwnedFolder(const Path& path) {
  if (::mkdir(path.c_str(), 0755) != 0) {
    return errno == EEXIST ? absl::OkStatus() : LocalError("cannot create", path, errno);
  }
  PANDO_RETURN_IF_ERROR(GiveToOwnerOfParent(path));
  return SyncFolder(path.parent_path());
}

absl::Status WriteEpoch(const Path& path, uint64_t epoch) {
  const absl::StatusOr<std::unique_ptr<NewFile>> file = NewFile::Create(path);
  if (!file.ok()) return file.status();
  PANDO_RETURN_IF_ERROR((*file)->Write(absl::StrCat(epoch)));
  PANDO_RETURN_IF_ERROR((*file)->Finish());
  return GiveToOwnerOfParent(path);
}

// ZooKeeper's dataDir or dataLogDir.
struct ZooKeeperDir {
  Path path;
  bool fenced = false;
  std::vector<Path> files;  // in its folder version-2, without the fence
  Path aside;               // a name that is free
  Path last_aside;          // the newest that is taken; may be empty

  Path folder() const { return path / kZooKeeperFolder; }
};

absl::StatusOr<ZooKeeperDir> InspectZooKeeperDir(const std::string& name) {
  if (name.empty()) return absl::InvalidArgumentError("the name of a directory is empty");
  std::error_code error;
  ZooKeeperDir dir{.path = std::filesystem::absolute(name, error)};
  if (!dir.path.has_filename()) dir.path = dir.path.parent_path();
  if (dir.path.filename() == kZooKeeperFolder || IsThere(dir.path / "identity") ||
      (IsThere(dir.path) && !std::filesystem::is_directory(dir.path, error))) {
    return absl::InvalidArgumentError(absl::StrCat(
        name, " is not a directory as zoo.cfg names it, which has or gets the folder version-2"));
  }
  for (std::filesystem::directory_iterator entry(dir.folder(), error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->path().filename() == migration::kFenceFile) {
      dir.fenced = true;
    } else {
      dir.files.push_back(entry->path());
    }
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    return LocalError("cannot read", dir.folder(), error.value());
  }
  if (!dir.fenced && !dir.files.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(dir.folder().string(),
                     " has files of a ZooKeeper, which may be newer than Pando's data: if they are "
                     "not, stop that ZooKeeper and move the folder away, also in its dataLogDir"));
  }
  for (int number = 1; dir.aside.empty() || IsThere(dir.aside); ++number) {
    dir.last_aside = std::exchange(dir.aside, dir.path / absl::StrCat("replaced-", number));
  }
  return dir;
}

// The first is the dataDir.
absl::StatusOr<std::vector<ZooKeeperDir>> InspectZooKeeperDirs(const WayBack& way) {
  const absl::StatusOr<ZooKeeperDir> data = InspectZooKeeperDir(way.data_dir);
  if (!data.ok()) return data.status();
  const auto is_log = [](const Path& file) { return file.filename().string().starts_with("log."); };
  if (!way.log_dir && data->fenced && std::ranges::none_of(data->files, is_log)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "there is no transaction log in ", data->folder().string(),
        ": name the dataLogDir of zoo.cfg with --log-dir, or DATA_DIR if it has none"));
  }
  const absl::StatusOr<ZooKeeperDir> logs = way.log_dir ? InspectZooKeeperDir(*way.log_dir) : data;
  if (!logs.ok()) return logs.status();
  if (AreOneFolder(data->path, logs->path)) return std::vector{*data};
  return std::vector{*data, *logs};
}

absl::StatusOr<migration::ZooKeeperState> ReadStateForZooKeeper(const WayBack& way) {
  migration::BackupReader reader(way.namespaces_as_acls ? migration::NamespacePolicy::kAsAcls
                                                        : migration::NamespacePolicy::kRefuse);
  const auto named = [&](const absl::Status& status) {
    if (!absl::IsDataLoss(status)) return status;
    return absl::DataLossError(
        absl::StrCat(way.source, " is not an intact backup: ", status.message()));
  };
  const auto feed = [&](std::string_view bytes) { return named(reader.Feed(bytes)); };
  std::error_code error;
  PANDO_RETURN_IF_ERROR(std::filesystem::is_directory(way.source, error)
                            ? ReadDataDir({way.source}, feed)
                            : ReadInParts(way.source, feed));
  absl::StatusOr<migration::ZooKeeperState> state = std::move(reader).Finish();
  if (!state.ok()) return named(state.status());
  return state;
}

// A backup that lacks writes of the server would give their locks a second holder. A directory that
// cannot be read proves nothing, and is a reason to use a backup.
absl::Status CheckNotBehind(const WayBack& way, const codec::SnapshotHeader& backup,
                            const Path& pando) {
  if (!IsThere(pando) || AreOneFolder(way.source, pando)) return absl::OkStatus();
  codec::SnapshotDecoder decoder(nullptr);
  if (!ReadDataDir({pando}, [&](std::string_view bytes) { return decoder.Feed(bytes); }).ok()) {
    return absl::OkStatus();
  }
  const codec::SnapshotHeader own = decoder.header().value_or(backup);
  if (own.cluster == backup.cluster && std::tie(own.mark.term, own.mark.revision) <=
                                           std::tie(backup.mark.term, backup.mark.revision)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      way.source, " lacks writes that ", pando.string(), " has, up to revision ",
      own.mark.revision.value(),
      ": name that directory instead of the backup, or move it away to give those writes up"));
}

std::string VoterIdsText(const model::Membership& members) {
  std::vector<uint64_t> ids;
  for (const model::Member& member : members.members) {
    if (member.role == model::Member::Role::kVoter || member.becomes_voter)
      ids.push_back(member.id.value());
  }
  return absl::StrJoin(ids, ", ");
}

// With the old zoo.cfg, a majority of ZooKeepers could serve beside a majority of Pando's voters.
absl::Status CheckSameVoters(const ZooKeeperDir& dir, const model::Membership& members) {
  const std::optional<takeover::Record> fence = takeover::DecodeFence(
      base::ReadFileBytes(dir.folder() / migration::kFenceFile, takeover::kReportBytesMax)
          .value_or(""));
  const std::string now = VoterIdsText(members);
  if (!fence || now.empty() || now == VoterIdsText(fence->plan.members)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the voters were ", VoterIdsText(fence->plan.members), " at the takeover, and are ", now,
      " now: give zoo.cfg, or its dynamic file, the lines server.N of these, and add "
      "--new-members"));
}

// An earlier run may have ended after it had moved Pando's directory. Only the operator knows
// whether that directory is the newest data, or from a move long ago.
absl::Status CheckSourceNotMoved(const WayBack& way, const ZooKeeperDir& dir) {
  const Path moved = dir.last_aside / kPandoFolder;
  if (way.source == "-" || IsThere(way.source) || dir.last_aside.empty() || !IsThere(moved))
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("there is no ", way.source, "; if this command was interrupted, repeat it with ",
                   moved.string()));
}

absl::Status SetAside(const ZooKeeperDir& dir) {
  if (dir.files.empty()) return absl::OkStatus();
  const Path folder = dir.aside / kZooKeeperFolder;
  PANDO_RETURN_IF_ERROR(MakeOwnedFolder(dir.aside));
  PANDO_RETURN_IF_ERROR(MakeOwnedFolder(folder));
  for (const Path& file : dir.files) PANDO_RETURN_IF_ERROR(MoveTo(file, folder));
  PANDO_RETURN_IF_ERROR(SyncFolder(folder));
  return SyncFolder(dir.folder());
}

// The epochs follow the snapshot: with them alone, a ZooKeeper would win an election without data.
absl::Status ReplaceFiles(const std::vector<ZooKeeperDir>& dirs, const WrittenFiles& written) {
  for (const ZooKeeperDir& dir : dirs) {
    PANDO_RETURN_IF_ERROR(MakeOwnedFolder(dir.path));
    PANDO_RETURN_IF_ERROR(MakeOwnedFolder(dir.folder()));
  }
  const absl::StatusOr<std::unique_ptr<NewFile>> file = NewFile::Create(written.snapshot);
  if (!file.ok()) return file.status();
  const migration::ZooKeeperState& state = written.state;
  PANDO_RETURN_IF_ERROR(migration::WriteSnapshot(
      state.tree, [&](std::string_view bytes) { return (*file)->Write(bytes); }));
  for (const ZooKeeperDir& dir : dirs) PANDO_RETURN_IF_ERROR(SetAside(dir));
  PANDO_RETURN_IF_ERROR((*file)->Finish());
  PANDO_RETURN_IF_ERROR(GiveToOwnerOfParent(written.snapshot));
  const Path folder = dirs.front().folder();
  PANDO_RETURN_IF_ERROR(WriteEpoch(folder / "acceptedEpoch", state.accepted_epoch));
  return WriteEpoch(folder / "currentEpoch", static_cast<uint64_t>(state.zxid) >> 32);
}

absl::Status LiftFences(const std::vector<ZooKeeperDir>& dirs, const Path& pando) {
  if (IsThere(pando)) {
    PANDO_RETURN_IF_ERROR(MakeOwnedFolder(dirs.front().aside));
    PANDO_RETURN_IF_ERROR(MoveTo(pando, dirs.front().aside));
    PANDO_RETURN_IF_ERROR(SyncFolder(dirs.front().aside));
    PANDO_RETURN_IF_ERROR(SyncFolder(dirs.front().path));
  }
  // That of the dataDir goes last, so that a repeated command still finds the new files fenced.
  for (auto dir = dirs.rbegin(); dir != dirs.rend(); ++dir) {
    if (!dir->fenced) continue;
    const Path fence = dir->folder() / migration::kFenceFile;
    if (::unlink(fence.c_str()) != 0) return LocalError("cannot delete", fence, errno);
    PANDO_RETURN_IF_ERROR(SyncFolder(dir->folder()));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<WrittenFiles> WriteZooKeeperFiles(const WayBack& way) {
  const absl::StatusOr<std::vector<ZooKeeperDir>> dirs = InspectZooKeeperDirs(way);
  if (!dirs.ok()) return dirs.status();
  PANDO_RETURN_IF_ERROR(CheckSourceNotMoved(way, dirs->front()));
  const Path pando = dirs->front().path / kPandoFolder;
  // The shared lock keeps out a server that a supervisor restarts, but not `pandod --backup`.
  const int lock = ::open((pando / "lock").c_str(), O_RDONLY | O_CLOEXEC);
  if (lock < 0 && errno != ENOENT) return LocalError("cannot lock", pando, errno);
  const absl::Cleanup unlock = [lock] {
    if (lock >= 0) ::close(lock);
  };
  if (lock >= 0 && ::flock(lock, LOCK_SH | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return LocalError("cannot lock", pando, errno);
    return absl::FailedPreconditionError(
        absl::StrCat("pandod still runs on ", pando.string(), ": stop it first"));
  }

  absl::StatusOr<migration::ZooKeeperState> state = ReadStateForZooKeeper(way);
  if (!state.ok()) return state.status();
  PANDO_RETURN_IF_ERROR(CheckNotBehind(way, state->backup, pando));
  if (!way.new_members) PANDO_RETURN_IF_ERROR(CheckSameVoters(dirs->front(), state->members));
  WrittenFiles written{.state = *std::move(state)};
  written.snapshot =
      dirs->front().folder() / absl::StrCat("snapshot.", absl::Hex(written.state.zxid));
  PANDO_RETURN_IF_ERROR(ReplaceFiles(*dirs, written));
  PANDO_RETURN_IF_ERROR(LiftFences(*dirs, pando));
  for (const ZooKeeperDir& dir : *dirs) {
    if (IsThere(dir.aside)) written.set_aside.push_back(dir.aside);
  }
  return written;
}

}  // namespace pando::cli
