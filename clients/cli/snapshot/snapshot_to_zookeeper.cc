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
#include "base/read_file.h"
#include "base/status.h"
#include "cli/files/files.h"
#include "cli/files/new_file.h"
#include "cli/snapshot/snapshot_check.h"
#include "cli/snapshot/snapshot_offline.h"
#include "migration/data_dir.h"
#include "migration/quorum.h"
#include "migration/snapshot_writer.h"
#include "migration/zoo_config.h"
#include "takeover/encoding.h"

namespace pando::cli {
namespace {

using Path = std::filesystem::path;

constexpr char kZooKeeperFolder[] = "version-2";

bool AreOneFolder(const Path& a, const Path& b) {
  std::error_code error;
  return a == b || std::filesystem::equivalent(a, b, error);
}

absl::Status MovePath(const Path& from, const Path& to) {
  if (::rename(from.c_str(), to.c_str()) == 0) return absl::OkStatus();
  return LocalError("cannot move", from, errno);
}

absl::Status MoveDurably(const Path& from, const Path& to) {
  PANDO_RETURN_IF_ERROR(MovePath(from, to));
  PANDO_RETURN_IF_ERROR(SyncFolder(to.parent_path()));
  return SyncFolder(from.parent_path());
}

// If this runs as root, gives `path` to the owner of its parent, so that ZooKeeper can write to it.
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
  PANDO_RETURN_IF_ERROR(ReplaceText(path, absl::StrCat(epoch)));
  return GiveToOwnerOfParent(path);
}

// ZooKeeper's dataDir or dataLogDir.
struct ZooKeeperDir {
  Path path;
  bool fenced = false;
  std::vector<Path> files;  // in its folder version-2, without the fence
  Path aside;               // a name that is free in both directories

  Path folder() const { return path / kZooKeeperFolder; }
};

absl::StatusOr<ZooKeeperDir> InspectZooKeeperDir(const std::string& name) {
  if (name.empty()) return absl::InvalidArgumentError("the name of a directory is empty");
  std::error_code error;
  ZooKeeperDir dir{.path = std::filesystem::absolute(name, error)};
  if (!dir.path.has_filename()) dir.path = dir.path.parent_path();
  if (dir.path.filename() == kZooKeeperFolder || IsPresent(dir.path / "identity") ||
      (IsPresent(dir.path) && !std::filesystem::is_directory(dir.path, error))) {
    return absl::InvalidArgumentError(absl::StrCat(
        name, " is not a directory as zoo.cfg names it, which has or gets the folder version-2"));
  }
  const FolderListing listing = ListFolder(dir.folder());
  if (listing.error && listing.error != std::errc::no_such_file_or_directory) {
    return LocalError("cannot read", dir.folder(), listing.error.value());
  }
  for (const std::string& file : listing.names) {
    if (file == migration::kFenceFile) {
      dir.fenced = true;
    } else {
      dir.files.push_back(dir.folder() / file);
    }
  }
  if (!dir.fenced && !dir.files.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(dir.folder().string(),
                     " has files of a ZooKeeper, which may be newer than Pando's data: if they are "
                     "not, stop that ZooKeeper and move the folder away, also in its dataLogDir"));
  }
  return dir;
}

// Chooses the same folder name in both directories. pandod relies on that to find its data when it
// undoes the way back.
std::vector<ZooKeeperDir> WithAsideFolders(std::vector<ZooKeeperDir> dirs) {
  const auto is_taken = [](const ZooKeeperDir& dir) { return IsPresent(dir.aside); };
  int number = 0;
  do {
    ++number;
    for (ZooKeeperDir& dir : dirs) dir.aside = dir.path / migration::ReplacedFolderName(number);
  } while (std::ranges::any_of(dirs, is_taken));
  return dirs;
}

// As in pandod, a Pando folder in the dataLogDir takes precedence over one in the dataDir
// (migration/draft_storage.cc).
bool HasPandoFolder(const Path& dir) { return IsPresent(dir / migration::kPandoFolder); }

// The first directory of the result is the dataDir.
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
  if (AreOneFolder(data->path, logs->path)) return WithAsideFolders({*data});
  return WithAsideFolders({*data, *logs});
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
  PANDO_RETURN_IF_ERROR(
      std::filesystem::is_directory(way.source, error)
          ? ReadDataDir({.path = way.source, .must_be_complete = !way.allow_stale}, feed)
          : UnpackBackupFile(way.source, feed));
  absl::StatusOr<migration::ZooKeeperState> state = std::move(reader).Finish();
  if (!state.ok()) return named(state.status());
  return state;
}

// Fails if the source may lack writes that this server has acknowledged. Its ZooKeeper could then
// form a quorum with others that never had those writes, and they would be lost even if a third
// server still has them.
absl::Status CheckHasOwnWrites(const WayBack& way, const ZooKeeperDir& dir, const Path& pando,
                               migration::ZooKeeperState* state) {
  if (AreOneFolder(way.source, pando)) return absl::OkStatus();
  codec::SnapshotDecoder decoder(nullptr);
  const auto feed = [&](std::string_view bytes) { return decoder.Feed(bytes); };
  const codec::SnapshotHeader& backup = state->backup;
  if (IsPresent(pando) &&
      ReadDataDir({.path = pando, .must_be_complete = !way.allow_stale}, feed).ok()) {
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
  // A source directory elsewhere is this server's own, which it had because of --data-dir.
  if (std::error_code error; std::filesystem::is_directory(way.source, error)) {
    return absl::OkStatus();
  }
  const std::string lack =
      absl::StrCat("the backup lacks any writes after revision ", backup.mark.revision.value());
  if (way.allow_stale || !dir.fenced || migration::QuorumOf(state->members).voters.size() <= 1) {
    state->warnings.push_back(lack);
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      lack,
      ", and ZooKeeper could lose them even though other servers have them: take those "
      "servers back first. Once their ZooKeepers serve, or if too few have their data for that, "
      "add --allow-stale"));
}

// Fails if ZooKeeper would have other voters than Pando. Both ensembles could then serve at once
// while the servers go back one by one.
absl::Status CheckQuorum(const WayBack& way, const ZooKeeperDir& dir,
                         const model::Membership& members) {
  const auto with_advice = [](const absl::Status& same, const char* advice) {
    if (same.ok()) return same;
    return absl::FailedPreconditionError(
        absl::StrCat(same.message(), ". ZooKeeper could then serve beside Pando: ", advice));
  };
  // A backup in directories without a fence begins a new ensemble, which may have any voters.
  std::error_code error;
  if (members.members.empty() ||
      (!dir.fenced && !std::filesystem::is_directory(way.source, error))) {
    return absl::OkStatus();
  }
  if (way.configured) {
    return with_advice(
        migration::CheckSameQuorum(base::FileDisplayName(way.configured->config_file),
                                   migration::QuorumOf(*way.configured), "Pando",
                                   migration::QuorumOf(members, *way.configured)),
        "give every zoo.cfg, or its dynamic file, the lines server.N of Pando's voters, and no "
        "groups or weights");
  }
  // Without zoo.cfg, the fence that pandod wrote at the takeover is the best record of its voters.
  const std::optional<takeover::Record> fence = takeover::DecodeFence(
      base::ReadFileBytes(dir.folder() / migration::kFenceFile, takeover::kReportBytesMax)
          .value_or(""));
  migration::Quorum recorded =
      migration::QuorumOf(fence && !way.new_members ? fence->plan.members : members);
  recorded.is_weighted = IsPresent(dir.folder() / migration::kWeightsFile);
  return with_advice(migration::CheckSameQuorum("the record of the takeover", recorded, "Pando",
                                                migration::QuorumOf(members)),
                     "give every zoo.cfg the lines server.N of Pando's voters, and no groups or "
                     "weights, and name that file instead of the directories");
}

absl::Status SetAside(const ZooKeeperDir& dir) {
  if (dir.files.empty()) return absl::OkStatus();
  const Path folder = dir.aside / kZooKeeperFolder;
  PANDO_RETURN_IF_ERROR(MakeOwnedFolder(dir.aside));
  PANDO_RETURN_IF_ERROR(MakeOwnedFolder(folder));
  for (const Path& file : dir.files)
    PANDO_RETURN_IF_ERROR(MovePath(file, folder / file.filename()));
  PANDO_RETURN_IF_ERROR(SyncFolder(folder));
  return SyncFolder(dir.folder());
}

// The epoch files are written after the snapshot. If the command were interrupted with only them in
// place, this ZooKeeper could win an election without any data.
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

// The fence of the dataDir is lifted last, so that a repeated command still finds the new files
// fenced. That fence is moved instead of deleted, because pandod needs it to undo the way back.
absl::Status LiftFences(const std::vector<ZooKeeperDir>& dirs, migration::Zxid zxid) {
  const ZooKeeperDir& data = dirs.front();
  if (const ZooKeeperDir& logs = dirs.back(); &logs != &data && logs.fenced) {
    const Path fence = logs.folder() / migration::kFenceFile;
    if (::unlink(fence.c_str()) != 0) return LocalError("cannot delete", fence, errno);
    PANDO_RETURN_IF_ERROR(SyncFolder(logs.folder()));
  }
  if (!data.fenced) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(MakeOwnedFolder(data.aside));
  return MoveDurably(data.folder() / migration::kFenceFile,
                     data.aside / migration::LiftedFenceName(zxid));
}

}  // namespace

absl::Status ReadZooCfg(const std::string& zoo_cfg, WayBack* way) {
  if (way->log_dir || way->new_members) {
    return absl::InvalidArgumentError(
        "zoo.cfg has the dataLogDir and the voters: leave out --log-dir and --new-members");
  }
  const auto config = migration::ZooConfig::Read(zoo_cfg, {}, migration::ThisProcess());
  if (!config.ok()) return config.status();
  way->configured = config->server();
  way->data_dir = config->server().data_dir;
  way->log_dir = config->server().log_dir;
  const Path home = HasPandoFolder(*way->log_dir) ? *way->log_dir : way->data_dir;
  if (way->source.empty()) way->source = home / migration::kPandoFolder;
  return absl::OkStatus();
}

absl::StatusOr<WrittenFiles> WriteZooKeeperFiles(const WayBack& way) {
  const absl::StatusOr<std::vector<ZooKeeperDir>> dirs = InspectZooKeeperDirs(way);
  if (!dirs.ok()) return dirs.status();
  const ZooKeeperDir& data = dirs->front();
  const ZooKeeperDir& home = HasPandoFolder(dirs->back().path) ? dirs->back() : data;
  const Path pando = home.path / migration::kPandoFolder;
  if (const Path second = data.path / migration::kPandoFolder;
      &home != &data && IsPresent(second / "identity") && !way.allow_stale) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this server has also run on ", second.string(), ", so ", pando.string(),
        " may lack writes that it has acknowledged: start pandod until it serves, stop it, and "
        "delete the former; or give --allow-stale"));
  }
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
  PANDO_RETURN_IF_ERROR(CheckHasOwnWrites(way, data, pando, &*state));
  PANDO_RETURN_IF_ERROR(CheckQuorum(way, data, state->members));
  WrittenFiles written{.state = *std::move(state)};
  written.snapshot = data.folder() / absl::StrCat("snapshot.", absl::Hex(written.state.zxid));
  PANDO_RETURN_IF_ERROR(ReplaceFiles(*dirs, written));
  PANDO_RETURN_IF_ERROR(LiftFences(*dirs, written.state.zxid));
  if (IsPresent(pando)) {
    PANDO_RETURN_IF_ERROR(MakeOwnedFolder(home.aside));
    PANDO_RETURN_IF_ERROR(MoveDurably(pando, home.aside / migration::kPandoFolder));
  }
  for (const ZooKeeperDir& dir : *dirs) {
    if (IsPresent(dir.aside)) written.set_aside.push_back(dir.aside);
  }
  return written;
}

}  // namespace pando::cli
