#include "data_dir/repair.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "codec/record.h"
#include "data_dir/log_check.h"
#include "data_dir/machine_version.h"
#include "store/data_dir.h"
#include "store/peers_file.h"
#include "store/recover.h"
#include "store/set_aside.h"
#include "store/snapshot_file.h"
#include "wal/recovery.h"

namespace pando::server {
namespace {

using LoadedMachine = absl::StatusOr<std::unique_ptr<machine::Machine>>;

bool HasDigest(const RecordSource& records, uint64_t digest) {
  uint64_t sum = 0;
  const absl::Status read = records([&](std::string_view key, std::string_view value) {
    sum += codec::RecordDigest(key, value);
    return absl::OkStatus();
  });
  return read.ok() && sum == digest;
}

// Returns the members according to a readable tree, or else the newest readable snapshot. Returns
// no members if there is neither.
absl::StatusOr<model::Membership> ReadStoredMembers(const Config& config, io::Disk* disk) {
  const absl::StatusOr<std::vector<std::string>> names = disk->List(".");
  if (!names.ok()) return names.status();
  const absl::StatusOr<std::vector<model::Revision>> snapshots = store::ListSnapshots(disk);
  if (!snapshots.ok()) return snapshots.status();
  std::vector<std::function<absl::StatusOr<StoredState>()>> sources;
  // Every folder with a state is tried, because the file CURRENT, which names the right one, may be
  // unreadable. A state that is not complete does not match its digest, and is skipped.
  for (const std::string& name : *names) {
    if (store::StateOf(name) == 0) continue;
    sources.emplace_back([&] { return OpenStoredTree(disk, name); });
  }
  for (auto revision = snapshots->rbegin(); revision != snapshots->rend(); ++revision) {
    sources.emplace_back([&, revision] { return OpenStoredSnapshot(disk, *revision); });
  }
  for (const auto& open : sources) {
    const absl::StatusOr<StoredState> stored = open();
    const LoadedMachine machine = stored.ok() ? LoadMachine(config, *stored) : stored.status();
    if (absl::IsFailedPrecondition(machine.status())) return machine.status();
    if (machine.ok() && !(*machine)->membership().members.empty()) return (*machine)->membership();
  }
  return model::Membership();
}

// Returns true if the directory has a cluster id or a log segment, which only a running server
// writes. A restore writes neither, and the directory of another program has neither.
bool HasServerRun(io::Disk* disk) {
  const absl::StatusOr<store::DataDir> dir = store::DataDir::OpenToRecover(disk);
  if (dir.ok() && dir->identity().cluster) return true;
  const absl::StatusOr<std::vector<std::string>> files = disk->List(kWalDir);
  return files.ok() && std::any_of(files->begin(), files->end(), [](const std::string& file) {
           return wal::SegmentName::Parse(file).has_value();
         });
}

}  // namespace

absl::StatusOr<StoredState> OpenStoredTree(io::Disk* disk, const std::string& state_dir) {
  absl::StatusOr<std::unique_ptr<store::TreeDb>> opened =
      store::TreeDb::OpenReadOnly(disk, absl::StrCat(state_dir, "/tree"), store::TreeDbOptions());
  if (!opened.ok()) return opened.status();
  const std::shared_ptr<store::TreeDb> tree = *std::move(opened);
  return StoredState{[tree](const auto& read) { return tree->Load(read); }, tree->mark()};
}

absl::StatusOr<StoredState> OpenStoredSnapshot(io::Disk* disk, model::Revision revision) {
  const std::string path = store::SnapshotPath(revision);
  const absl::StatusOr<store::SnapshotHeader> header = store::ReadSnapshotHeader(disk, path);
  if (!header.ok()) return header.status();
  return StoredState{
      [disk, path](const auto& read) { return store::ReadSnapshot(disk, path, read).status(); },
      header->mark};
}

LoadedMachine LoadMachine(const Config& config, const StoredState& stored) {
  const auto& [records, mark] = stored;
  auto machine = std::make_unique<machine::Machine>();
  absl::Status loaded = records(
      [&](std::string_view key, std::string_view value) { return machine->Load(key, value); });
  if (loaded.ok()) loaded = machine->FinishLoad(mark.revision, mark.digest);
  if (absl::IsDataLoss(loaded) && HasDigest(records, mark.digest)) {
    return absl::FailedPreconditionError(absl::StrCat(
        config.data_dir, ": ", loaded.message(),
        ". The tree matches its digest, so it is not damaged: install a newer pandod"));
  }
  PANDO_RETURN_IF_ERROR(loaded);
  PANDO_RETURN_IF_ERROR(CheckMachineVersion(config.data_dir, machine->version()));
  return machine;
}

absl::StatusOr<Verified> VerifyDataDir(io::Disk* disk) {
  absl::StatusOr<store::CheckResult> files = store::Check(disk, codec::RecordDigest);
  if (!files.ok()) return files.status();
  Verified verified;
  verified.files = *std::move(files);
  const absl::StatusOr<store::DataDir> dir = store::DataDir::OpenToRecover(disk);
  absl::Status log = wal::Wal::Check(disk, kWalDir, &verified.log);
  if (dir.ok()) verified.range = RangeOf(verified.log, *dir);
  if (log.ok()) {
    const bool has_tree = verified.files.tree_is_readable;
    log = CheckLogContinues(verified.range,
                            has_tree ? verified.files.mark.revision : verified.range.last);
  }
  if (!log.ok()) verified.files.damages.emplace_back(log.message());
  // An unreadable identity is usually among the damages already.
  if (!dir.ok() && verified.files.damages.empty()) return dir.status();
  return verified;
}

absl::StatusOr<model::Revision> FindSnapshotToRebuildFrom(io::Disk* disk, model::Revision stored) {
  const absl::StatusOr<store::DataDir> dir = store::DataDir::OpenToRecover(disk);
  if (!dir.ok()) return dir.status();
  const model::Revision none_kept(std::numeric_limits<uint64_t>::max());
  const absl::StatusOr<wal::Replayed> log = wal::Replay(disk, kWalDir, none_kept, 0);
  if (!log.ok()) return log.status();
  const absl::StatusOr<model::Revision> good = store::NewestGoodSnapshot(disk, codec::RecordDigest);
  if (!good.ok() && !absl::IsDataLoss(good.status())) return good.status();
  const model::Revision snapshot = good.value_or(model::Revision());
  const LogRange range = RangeOf(*log, *dir);
  // If the log does not reach back to the snapshot, a damaged segment or snapshot is reported
  // first, because it explains the gap better than the revisions do. Without a snapshot, a skipped
  // segment is always an error: a start would not skip it.
  if (range.previous > snapshot || !snapshot) PANDO_RETURN_IF_ERROR(log->skipped());
  if (range.previous > snapshot) PANDO_RETURN_IF_ERROR(good.status());
  PANDO_RETURN_IF_ERROR(CheckLogContinues(range, snapshot));
  PANDO_RETURN_IF_ERROR(CheckLogContinues(range, std::max(snapshot, stored)));
  // An empty log cannot rebuild anything. In a directory that was just restored, the tree did not
  // come from the log.
  if (!range.last) return absl::DataLossError(absl::StrCat(kWalDir, ": the log has no entries"));
  return snapshot;
}

absl::Status DamagedLog(const Config& config, const absl::Status& status) {
  if (!absl::IsDataLoss(status)) return status;
  return absl::DataLossError(absl::StrCat(
      config.data_dir, "/", status.message(),
      "; acknowledged writes may be lost. Put back what is missing, replace this server, or, if it "
      "is the only one, restore a backup (docs/backups.md)"));
}

absl::StatusOr<bool> CanRepairFromPeers(const Config& config, io::Disk* disk) {
  PANDO_RETURN_IF_ERROR(store::CheckNotCondemned(disk));
  if (!HasServerRun(disk)) return false;
  const absl::StatusOr<model::Membership> stored = ReadStoredMembers(config, disk);
  if (!stored.ok()) return stored.status();
  if (!stored->members.empty()) {
    return std::any_of(stored->members.begin(), stored->members.end(), [&](const auto& member) {
      return member.id != config.id && member.role == model::Member::Role::kVoter;
    });
  }
  const absl::StatusOr<store::SetAside> set_aside = store::FindSetAside(disk);
  if (!set_aside.ok()) return set_aside.status();
  return !set_aside->data.empty() || !config.join.empty() || config.initial_cluster.size() > 1 ||
         !store::ReadPeerPositions(disk).empty();
}

}  // namespace pando::server
