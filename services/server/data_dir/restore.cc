#include "data_dir/restore.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "codec/snapshot.h"
#include "data_dir/backup_file.h"
#include "data_dir/changed_records.h"
#include "data_dir/foreign_files.h"
#include "data_dir/machine_version.h"
#include "data_dir/offline.h"
#include "data_dir/start.h"
#include "machine/first_revision.h"
#include "machine/machine.h"
#include "migration/largest_value.h"
#include "model/limits.h"
#include "model/lineage.h"
#include "model/machine_version.h"
#include "posix/clock.h"
#include "posix/lock.h"
#include "posix/posix_disk.h"
#include "posix/random.h"
#include "store/data_dir.h"
#include "store/peers_file.h"
#include "store/snapshot_file.h"
#include "store/state_writer.h"

namespace pando::server {
namespace {

namespace fs = std::filesystem;

constexpr uint64_t kState = 1;  // the N of state-N
// At a million changes a second, more than a century's worth.
constexpr uint64_t kRevisionsInReach = uint64_t{1} << 52;

// A backup file in any directory.
struct Backup {
  std::unique_ptr<posix::PosixDisk> folder;
  std::string name;
  std::string path;  // as given by the user

  absl::StatusOr<store::SnapshotHeader> Read(const store::TreeDb::RecordReader& read) const {
    return ReadBackupFile(folder.get(), name, path, read);
  }
};

// Whether `path` is a data directory of ZooKeeper, or a file in its folder version-2.
bool IsInZooKeeperDataDir(const fs::path& path) {
  std::error_code error;
  const std::string name = path.filename().string();
  return fs::is_directory(path / "version-2", error) || name == "version-2" ||
         (fs::absolute(path, error).parent_path().filename() == "version-2" &&
          (name.empty() || name.starts_with("snapshot.") || name.starts_with("log.")));
}

absl::StatusOr<Backup> OpenBackup(const std::string& path) {
  std::error_code error;
  if (IsInZooKeeperDataDir(path)) {
    return absl::InvalidArgumentError(absl::StrCat(
        path,
        " is ZooKeeper's, not a backup; `pando snapshot from-zookeeper` makes a backup "
        "of ZooKeeper's data directory"));
  }
  if (fs::is_directory(path, error)) {
    return absl::InvalidArgumentError(
        absl::StrCat(path,
                     " is a folder, not a backup; `pando snapshot save --from-data-dir` makes a "
                     "backup of a data directory"));
  }
  if (path == "-" || fs::is_other(path, error)) {
    return absl::InvalidArgumentError(absl::StrCat(
        path, " is not a regular file: a backup is read twice, so save it to a file first"));
  }
  const fs::path parent = fs::path(path).parent_path();
  absl::StatusOr<std::unique_ptr<posix::PosixDisk>> folder = posix::PosixDisk::Open(
      parent.empty() ? "." : parent.string(), posix::PosixDisk::IfMissing::kFail, 0);
  if (!folder.ok()) return folder.status();
  Backup backup{*std::move(folder), fs::path(path).filename().string(), path};
  const auto readable = backup.folder->Open(backup.name, io::OpenMode::kRead);
  if (!readable.ok()) return readable.status();
  return backup;
}

// The initial state of the new ensemble: the backup's records, except those in `changed`.
struct InitialState {
  store::SnapshotHeader from;
  io::StateMark mark;
  ChangedRecords changed;
  machine::Machine::Counts before;
  machine::Machine::Counts after;
  std::unique_ptr<machine::Machine> machine;
  // The members of the backup's ensemble, if it had several. They tell a restored server that has
  // yet to form its ensemble that it was not alone.
  std::vector<io::PeerPosition> peers = {};
};

// The id of a new session is its revision, so revisions must not reach the id of a session that has
// come from ZooKeeper. That has its server's id in the top byte: only those of server 0 are near.
model::Revision AboveNearSessions(model::Revision revision, const machine::Machine& machine) {
  for (const auto& [id, session] : machine.sessions()) {
    if (id.value() >= revision.value() && id.value() - revision.value() < kRevisionsInReach) {
      revision = model::Revision(id.value() + 1);
    }
  }
  return revision;
}

absl::StatusOr<InitialState> Plan(const Backup& backup, const Config& config,
                                  const model::Membership& members,
                                  const model::Succession* succession) {
  auto loaded = std::make_unique<machine::Machine>();
  machine::Machine& machine = *loaded;
  migration::LargestValue largest;
  const absl::StatusOr<store::SnapshotHeader> header =
      backup.Read([&](std::string_view key, std::string_view value) {
        largest.Add(key, value);
        return machine.Load(key, value);
      });
  if (!header.ok()) return header.status();
  PANDO_RETURN_IF_ERROR(
      base::Annotate(machine.FinishLoad(header->mark.revision, header->mark.digest), backup.path));
  PANDO_RETURN_IF_ERROR(CheckMachineVersion(backup.path, machine.version()));
  // A backup without a cluster id was converted from ZooKeeper's files.
  const bool is_move = !machine.cluster();
  if (is_move) PANDO_RETURN_IF_ERROR(largest.CheckFits(config.value_bytes_max));
  const model::Revision above = succession != nullptr ? succession->above : config.restore_above;
  const model::Revision known = std::max(header->mark.revision, above);
  if (known.value() > model::kRestoreRevisionMax) {
    return absl::DataLossError(
        absl::StrCat(backup.path, ": revision ", known.value(), " is too high to be restored"));
  }
  const model::Revision first = machine::FirstRevisionOfRestore(machine, above, posix::WallNow());
  InitialState initial{.from = *header, .before = machine.counts(), .machine = std::move(loaded)};
  // Servers that each restore the backup must get the same records, so their clocks must not affect
  // the revision at which these change.
  initial.mark.revision = known + (is_move ? model::kRestoreRevisionGap : 1);
  if (succession != nullptr) initial.mark.revision = first;
  if (is_move) initial.mark.revision = AboveNearSessions(initial.mark.revision, machine);
  initial.mark.term =
      succession != nullptr ? succession->BaseTerm(header->mark.term) : header->mark.term;
  const uint64_t origin =
      succession != nullptr
          ? succession->Id(machine.cluster()).value()
          : model::OriginOf(machine.cluster(),
                            base::Hash64(codec::SnapshotEncoder(*header).encoded(),
                                         initial.mark.revision.value()));
  if (members.members.empty() && machine.membership().members.size() > 1) {
    for (const model::Member& member : machine.membership().members) {
      if (member.storage) initial.peers.push_back({.storage = member.storage});
    }
  }
  // A backup from ZooKeeper contains sessions only if the operator has asked for them, so keep
  // them.
  const bool keep_sessions = is_move;
  initial.changed.Add(
      machine.ResetForNewEnsemble(initial.mark.revision, origin, keep_sessions).delta);
  // Kept sessions might not outlast the snapshot with which the servers then agree on a revision.
  if (!keep_sessions && members.members.empty()) {
    initial.mark.revision = first + 1;
    machine.ApplyNoop(initial.mark.revision);
  }
  if (!members.members.empty()) {
    // On servers without data, the backup of an earlier release begins an upgrade, which is held.
    model::Membership held = members;
    if (succession != nullptr && succession->predecessors.empty() && !is_move) {
      const uint32_t version = std::max(machine.version(), model::kOldestServedVersion);
      for (model::Member& member : held.members)
        member.version_max = std::min(member.version_max, version);
    }
    initial.mark.revision = initial.mark.revision + 1;
    initial.changed.Add(machine.ApplyMembership(initial.mark.revision, held).delta);
  }
  // A successor has its cluster id from the start. Any other ensemble gets one from its first
  // leader.
  if (succession != nullptr) {
    initial.mark.revision = initial.mark.revision + 1;
    const model::Command founding{.body = model::Bootstrap{.cluster = model::ClusterId(origin)}};
    initial.changed.Add(machine.Apply(initial.mark.revision, founding).delta);
  }
  initial.mark.digest = machine.digest();
  initial.after = machine.counts();
  return initial;
}

// Writes the backup's records and the changed ones, in key order.
absl::Status Write(const Backup& backup, const InitialState& initial, store::StateWriter* writer) {
  const auto source = [&](const store::TreeDb::RecordReader& read) -> absl::Status {
    const absl::StatusOr<store::SnapshotHeader> header = backup.Read(read);
    if (!header.ok() || *header == initial.from) return header.status();
    return absl::DataLossError(
        absl::StrCat(backup.path, " was replaced while it was being restored: try again"));
  };
  return initial.changed.Merge(source, [&](std::string_view key, std::string_view value) {
    return writer->Add(key, value);
  });
}

absl::Status NotEmpty(const std::string& path, const std::string& what,
                      const std::string& advice = "") {
  return absl::FailedPreconditionError(absl::StrCat(path, " is not an empty folder: it ", what,
                                                    "; name an empty or new directory", advice));
}

absl::StatusOr<InitialState> Restore(const Config& config, const model::Membership& members,
                                     const model::Succession* succession) {
  absl::StatusOr<Backup> backup = OpenBackup(config.restore_file);
  if (!backup.ok()) return backup.status();
  std::error_code error;
  const bool was_there = fs::exists(config.data_dir, error);
  PANDO_RETURN_IF_ERROR(CheckCanRestoreTo(config.data_dir));
  const auto disk =
      posix::PosixDisk::Open(config.data_dir, posix::PosixDisk::IfMissing::kCreate, 0);
  if (!disk.ok()) return disk.status();
  absl::StatusOr<std::unique_ptr<posix::Lock>> lock;  // released after the cleanup
  absl::Cleanup delete_data_dir = [&] {
    DeleteEntriesOfPando(config.data_dir);
    if (!was_there) fs::remove(config.data_dir, error);
  };
  // First of all: no server starts on a directory with a state but without an identity, which is
  // written last. Otherwise, if this process were killed while it reads the backup, a server
  // would start empty.
  PANDO_RETURN_IF_ERROR((*disk)->MakeDir(store::Current{.state = kState}.state_dir()));
  PANDO_RETURN_IF_ERROR((*disk)->SyncDir("."));
  lock = posix::Lock::Acquire(**disk);
  if (!lock.ok()) {
    // Another process is creating it.
    std::move(delete_data_dir).Cancel();
    return lock.status();
  }

  absl::StatusOr<InitialState> initial = Plan(*backup, config, members, succession);
  if (!initial.ok()) return initial.status();

  const io::StateMark& mark = initial->mark;
  // The log begins after this state.
  const store::Current current{.state = kState,
                               .wal_reset = store::Current::WalReset{mark.revision, mark.term}};
  {
    absl::StatusOr<std::unique_ptr<store::StateWriter>> writer =
        store::StateWriter::Create(disk->get(), current.state_dir(), mark, StateOptionsOf(config));
    if (!writer.ok()) return writer.status();
    PANDO_RETURN_IF_ERROR(Write(*backup, *initial, writer->get()));
    const absl::StatusOr<store::State> state = (*writer)->Finish();
    if (!state.ok()) return state.status();
  }
  if (!initial->peers.empty()) {
    PANDO_RETURN_IF_ERROR(store::WritePeerPositions(disk->get(), initial->peers));
  }
  const model::Member* const self = members.Find(config.id);
  const store::Identity identity{
      config.id, self != nullptr ? self->storage : model::StorageId(posix::RandomNumber()), {}};
  PANDO_RETURN_IF_ERROR(store::DataDir::Make(disk->get(), identity, current));
  std::move(delete_data_dir).Cancel();
  return initial;
}

}  // namespace

absl::Status CheckCanRestoreTo(const std::string& data_dir) {
  std::error_code error;
  if (!fs::exists(data_dir, error)) return absl::OkStatus();
  if (!fs::is_directory(data_dir, error)) return NotEmpty(data_dir, "is a file");
  const auto disk = posix::PosixDisk::Open(data_dir, posix::PosixDisk::IfMissing::kFail, 0);
  if (!disk.ok()) return disk.status();
  const absl::StatusOr<std::vector<std::string>> names = ListContents(disk->get());
  if (!names.ok() || names->empty()) return names.status();
  return NotEmpty(data_dir, "holds " + DescribeContents(disk->get(), *names),
                  AdviceOnContents(disk->get(), *names));
}

absl::StatusOr<std::unique_ptr<machine::Machine>> RestoreMember(
    const Config& config, const model::Membership& members, const model::Succession* succession) {
  absl::StatusOr<InitialState> initial = Restore(config, members, succession);
  if (!initial.ok()) return initial.status();
  return std::move(initial->machine);
}

int RestoreDataDir(const Config& config) {
  const absl::StatusOr<InitialState> initial = Restore(config, {}, /*succession=*/nullptr);
  if (!initial.ok()) return PrintFailure(initial.status());
  const bool kept = initial->after.sessions > 0;
  std::printf("%s\n",
              absl::StrCat("restored ", initial->after.nodes, " nodes of revision ",
                           initial->from.mark.revision.value(), " as revision ",
                           initial->mark.revision.value(), " for server ", config.id.value(),
                           kept ? "; kept " : "; left out ", initial->before.sessions,
                           " sessions with ", initial->before.ephemerals, " ephemeral nodes")
                  .c_str());
  return 0;
}

}  // namespace pando::server
