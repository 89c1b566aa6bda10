#include "data_dir/start.h"

#include <chrono>
#include <cstdio>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "base/rng.h"
#include "data_dir/foreign_files.h"
#include "data_dir/log_check.h"
#include "data_dir/offline.h"
#include "data_dir/quorum_recovery.h"
#include "data_dir/recheck.h"
#include "data_dir/repair.h"
#include "data_dir/set_aside_data.h"
#include "machine/machine.h"
#include "posix/clock.h"
#include "posix/random.h"
#include "posix/thread.h"
#include "posix/uncached_disk.h"
#include "store/peers_file.h"
#include "store/recover.h"
#include "store/set_aside.h"
#include "store/snapshot_file.h"

namespace pando::server {
namespace {

absl::StatusOr<store::State> OpenState(const store::StateOptions& options, io::Disk* disk,
                                       store::DataDir* data_dir) {
  if (data_dir->current()) {
    const std::string dir = data_dir->current()->state_dir();
    absl::StatusOr<store::State> state = store::OpenState(disk, dir, options);
    if (!absl::IsResourceExhausted(state.status())) return state;
    // LevelDB writes a table when it is opened. A state that was being received may fill the disk.
    PANDO_RETURN_IF_ERROR(data_dir->DeleteOtherStates());
    state = store::OpenState(disk, dir, options);
    if (!absl::IsResourceExhausted(state.status())) return state;
    base::Log(base::Severity::kWarning,
              "disk full, the store starts read-only until there is space",
              {{"error", std::string(state.status().message())}});
    return store::OpenStateOnFullDisk(disk, dir, options);
  }
  const absl::StatusOr<uint64_t> number = data_dir->NextStateNumber();
  if (!number.ok()) return number.status();
  const store::Current current{.state = *number};
  absl::StatusOr<store::State> state =
      store::CreateState(disk, current.state_dir(), model::Revision(), options);
  if (!state.ok()) return store::WriteFailed(state.status());
  PANDO_RETURN_IF_ERROR(store::WriteFailed(data_dir->SetCurrent(current)));
  return state;
}

wal::Options WalOptionsOf(const Config& config, const store::Current& current,
                          const io::StateMark& mark, std::function<void(base::Duration)> on_sync) {
  wal::Options options = config.wal;
  options.keep_from = mark.revision + 1;
  if (current.wal_reset) {
    options.reset = wal::Position{current.wal_reset->revision, current.wal_reset->term};
  }
  options.start_count_min = static_cast<uint64_t>(posix::WallNow().ms);
  options.clock = posix::Now;
  options.on_sync = std::move(on_sync);
  return options;
}

// Adds to the error of a damaged tree how to rebuild it.
absl::Status DamagedTree(const Config& config, const absl::Status& status) {
  if (!absl::IsDataLoss(status)) return status;
  return absl::DataLossError(absl::StrCat(status.message(), "; `pandod --recover ", config.data_dir,
                                          "` rebuilds the tree from the newest snapshot and the "
                                          "log"));
}

// A restored server cannot follow another ensemble's log, whose revisions are far below its own.
absl::Status CheckCanJoin(const Config& config, const machine::Machine& machine) {
  const bool restored = machine.origin() != 0 && !machine.cluster();
  const bool has_members = !machine.membership().members.empty();
  if (!restored || has_members || config.join.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(config.data_dir,
                   " was restored from a backup: its server forms a new ensemble with "
                   "--initial-cluster, and cannot --join an existing one"));
}

// Adds to the error of a damaged log what can be done.
absl::Status DamagedLog(const Config& config, const absl::Status& status) {
  if (!absl::IsDataLoss(status)) return status;
  return absl::DataLossError(absl::StrCat(
      config.data_dir, "/", status.message(),
      "; acknowledged writes may be lost. Put back what is missing, replace this server, or, if it "
      "is the only one, restore a backup (docs/backups.md)"));
}

// Returns true if the disk cannot even read the smallest file. The cause of a failed start is then
// more likely an outage of the storage than damage.
bool FailsToRead(posix::PosixDisk* disk) {
  posix::UncachedDisk uncached(disk, [](size_t) { return true; });
  return absl::IsDataLoss(io::ReadFile(&uncached, store::kIdentityFile).status());
}

// Returns true if all files pass `pandod --check` when they are read past the page cache.
bool IsSound(posix::PosixDisk* disk) {
  posix::UncachedDisk uncached(disk, [](size_t) { return true; });
  return CheckSound(&uncached).ok();
}

// Opens the parts of a locked data dir, and repairs them. Each repair is tried once:
//
//   load ── damaged ──► rebuild the tree, load ── damaged ──► set all data aside, load
//
// Data that was set aside as damaged is put back first, if it is sound by now (recheck.h).
class Loader {
 public:
  Loader(const Config& config, OpenOptions& options, Opened* opened)
      : config_(config), options_(options), opened_(*opened), disk_(opened->disk.get()) {}

  // Goes on trying while a repair fails because the disk fails as a whole.
  absl::Status LoadOrWait();

 private:
  absl::Status LoadOrRepair();
  absl::Status PutBackIfSound();
  // Sets `damage_` if it fails for a reason that a repair may remove.
  absl::Status Load();
  absl::Status OpenIdentity();
  absl::Status LoadTreeAndLog();
  absl::Status CheckLog(const absl::StatusOr<wal::Replayed>& log, const machine::Machine& machine);
  absl::Status FitSizes(wal::Options* log);
  absl::Status OpenLog(const wal::Options& options, wal::Replayed replayed);
  // Notes that `part` is damaged if `status` is DATA_LOSS. Returns it with advice.
  absl::Status Blame(DamagedPart part, const absl::Status& status);
  // Returns false if the dir's own files do not suffice.
  absl::StatusOr<bool> RebuildTree();
  absl::Status StartEmpty(const Damage& damage);

  const Config& config_;
  OpenOptions& options_;
  Opened& opened_;
  posix::PosixDisk* const disk_;
  std::optional<Damage> damage_;
  model::Revision stored_;               // of the tree; zero if that is unreadable
  bool new_tree_is_unreadable_ = false;  // the one that RebuildTree has begun
};

absl::Status Loader::LoadOrWait() {
  base::LogLimit limit(std::chrono::minutes(1));
  while (true) {
    const absl::Status status = LoadOrRepair();
    // INTERNAL is what DATA_LOSS becomes while a new state is created (store::WriteFailed).
    const bool disk_fails = absl::IsDataLoss(status) || absl::IsInternal(status);
    if (!disk_fails || !config_.replica.self_repair) return status;
    const bool is_successor = store::MayPutBack(disk_).value_or(false);
    if (!is_successor && !new_tree_is_unreadable_ && !FailsToRead(disk_)) return status;
    if (uint64_t suppressed = 0; limit.Due(posix::Now(), &suppressed)) {
      base::Log(base::Severity::kError,
                "the disk fails as a whole; this server keeps its data, and waits until the disk "
                "works again",
                {{"error", std::string(status.message())}});
    }
    options_.known.reset();
    opened_.wal.reset();
    opened_.state = {};
    if (is_successor) PANDO_RETURN_IF_ERROR(store::DeleteSuccessor(disk_));
    if (!options_.pause(kRecheckInterval)) {
      return absl::CancelledError("stopped while waiting for the disk");
    }
  }
}

absl::Status Loader::PutBackIfSound() {
  PANDO_RETURN_IF_ERROR(ForbidPuttingBackOverData(disk_));
  const absl::StatusOr<bool> may_put_back = store::MayPutBack(disk_);
  if (!may_put_back.ok()) return may_put_back.status();
  if (!*may_put_back || !config_.replica.self_repair) return absl::OkStatus();
  if (!VerifySetAsideData(config_.data_dir, [] { return true; }).ok()) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(store::PutDataBack(disk_));
  base::Log(base::Severity::kWarning,
            "put the data back that was set aside, because it is sound; the disk had failed to "
            "read it for a while");
  // Any damage that the server has restarted for was in the files that are deleted now.
  options_.known.reset();
  opened_.damage_has_passed = true;
  return absl::OkStatus();
}

absl::Status Loader::LoadOrRepair() {
  damage_.reset();
  stored_ = {};
  new_tree_is_unreadable_ = false;
  PANDO_RETURN_IF_ERROR(store::ResumeMoving(disk_));
  PANDO_RETURN_IF_ERROR(PutBackIfSound());
  // The reads that have failed before the restart may work again. Rebuilding a sound tree would
  // cost its history.
  if (options_.known && options_.known->part == DamagedPart::kTree && IsSound(disk_)) {
    base::Log(base::Severity::kWarning,
              "the tree is sound; the disk had failed to read it for a while");
    options_.known.reset();
    opened_.damage_has_passed = true;
  }
  const std::optional<Damage>& known = options_.known;
  if (known && absl::IsNotFound(disk_->List(kWalDir).status()) &&
      absl::IsNotFound(store::DataDir::OpenToRecover(disk_).status())) {
    // The dir was deleted under the running server, which must not serve an empty tree now.
    options_.record->Add(*known);
    return StartEmpty(*known);
  }
  absl::Status status = OpenIdentity();
  if (status.ok() && known && known->part != DamagedPart::kIdentity) {
    status = Blame(known->part, absl::DataLossError(known->what));
  } else if (status.ok()) {
    if (known) options_.record->Add(*known);
    status = LoadTreeAndLog();
  }
  if (!damage_ || !config_.replica.self_repair) return status;

  options_.record->Add(*damage_);
  opened_.state = {};
  const absl::StatusOr<bool> is_successor = store::MayPutBack(disk_);
  if (!is_successor.ok()) return is_successor.status();
  if (*is_successor) {
    PANDO_RETURN_IF_ERROR(store::DeleteSuccessor(disk_));
    return Load();
  }
  if (damage_->part == DamagedPart::kTree) {
    const absl::StatusOr<bool> rebuilt = RebuildTree();
    if (!rebuilt.ok()) return rebuilt.status();
    if (*rebuilt) status = Load();
    if (!damage_) return status;
    opened_.state = {};
  }
  const absl::StatusOr<bool> has_peers = CanRepairFromPeers(config_, disk_);
  if (!has_peers.ok()) return base::Annotate(has_peers.status(), config_.data_dir);
  return *has_peers ? StartEmpty(*damage_) : status;
}

absl::Status Loader::StartEmpty(const Damage& damage) {
  // A running server restarts for its log only if that lacks entries which it has acknowledged, as
  // an old copy does. No check of the files can refute that.
  const bool lacks_entries = options_.known && options_.known->part == DamagedPart::kLog;
  PANDO_RETURN_IF_ERROR(lacks_entries ? store::SetDataAside(disk_, damage.what)
                                      : store::SetDamagedDataAside(disk_, damage.what));
  base::Log(base::Severity::kWarning,
            "set the damaged data aside; this server starts empty, and has no vote until it has "
            "got the data from the other servers",
            {{"moved_to", std::string(absl::StrCat(config_.data_dir, "/", store::kDamagedDir))}});
  return Load();
}

absl::StatusOr<bool> Loader::RebuildTree() {
  const absl::StatusOr<model::Revision> snapshot = FindSnapshotToRebuildFrom(disk_, stored_);
  if (absl::IsDataLoss(snapshot.status())) {
    base::Log(base::Severity::kWarning, "cannot rebuild the tree from a snapshot and the log",
              {{"error", std::string(snapshot.status().message())}});
    return false;
  }
  if (!snapshot.ok()) return snapshot.status();
  const absl::Status recovered = store::Recover(disk_, *snapshot, StateOptionsOf(config_)).status();
  new_tree_is_unreadable_ = absl::IsDataLoss(recovered);
  PANDO_RETURN_IF_ERROR(recovered);
  PANDO_RETURN_IF_ERROR(store::SetTreeAside(disk_, *snapshot));
  base::Log(base::Severity::kInfo, "rebuilt the tree; the rest of the log is applied to it",
            {{"snapshot_revision", *snapshot}});
  return true;
}

absl::Status Loader::Blame(DamagedPart part, const absl::Status& status) {
  if (!absl::IsDataLoss(status)) return status;
  damage_ = Damage{part, std::string(status.message())};
  return part == DamagedPart::kTree ? DamagedTree(config_, status) : DamagedLog(config_, status);
}

absl::Status Loader::Load() {
  damage_.reset();
  PANDO_RETURN_IF_ERROR(OpenIdentity());
  return LoadTreeAndLog();
}

absl::Status Loader::OpenIdentity() {
  absl::StatusOr<store::DataDir> dir =
      store::DataDir::Open(disk_, config_.id, model::StorageId(posix::RandomNumber()));
  if (dir.ok()) {
    opened_.data_dir = std::make_unique<store::DataDir>(*std::move(dir));
    // Before the tree is opened or rebuilt, which needs space on the disk.
    PANDO_RETURN_IF_ERROR(wal::Spares(disk_, kWalDir, config_.wal.segment_bytes).Clear());
    return store::DeleteUnfinishedSnapshots(disk_);
  }
  // DATA_LOSS may also come from a failed sync, so the two files are read once more.
  const absl::Status identity = store::DataDir::OpenToRecover(disk_).status();
  const bool lost = absl::IsNotFound(identity) && absl::IsFailedPrecondition(dir.status());
  if (lost) {
    damage_ = Damage{DamagedPart::kIdentity, absl::StrCat(store::kIdentityFile, ": missing")};
  } else if (absl::IsDataLoss(dir.status()) &&
             absl::IsDataLoss(store::DataDir::OpenExisting(disk_).status())) {
    damage_ = Damage{identity.ok() ? DamagedPart::kTree : DamagedPart::kIdentity,
                     std::string(dir.status().message())};
  }
  return base::Annotate(dir.status(), config_.data_dir);
}

absl::Status Loader::LoadTreeAndLog() {
  store::StateOptions state_options = StateOptionsOf(config_, options_.record);
  FitWriteBuffer(*opened_.disk, &state_options.tree.write_buffer_bytes);
  absl::StatusOr<store::State> state = OpenState(state_options, disk_, opened_.data_dir.get());
  if (!state.ok()) return Blame(DamagedPart::kTree, state.status());
  opened_.state = *std::move(state);
  const io::StateMark mark = opened_.state.tree->mark();
  stored_ = mark.revision;
  wal::Options options =
      WalOptionsOf(config_, *opened_.data_dir->current(), mark, options_.on_sync);

  // The log is read while the tree is loaded, but not written before the tree is known to be good.
  absl::StatusOr<wal::Replayed> replayed;
  posix::Thread replay("pando-replay", [&] {
    disk_->DropCached(kWalDir);
    replayed = wal::Replay(disk_, kWalDir, options.keep_from, options.tail_bytes_max);
  });
  absl::StatusOr<std::unique_ptr<machine::Machine>> machine = std::move(options_.restored);
  if (*machine == nullptr || (*machine)->digest() != mark.digest) {
    machine = LoadMachine(
        config_, {[this](const auto& read) { return opened_.state.tree->Load(read); }, mark});
  }
  replay.Join();
  if (!machine.ok()) return Blame(DamagedPart::kTree, machine.status());
  PANDO_RETURN_IF_ERROR(CheckCanJoin(config_, **machine));
  const absl::StatusOr<model::Revision> snapshot = store::NewestSnapshot(disk_);
  if (!snapshot.ok()) return snapshot.status();
  if (const absl::Status fits = CheckLog(replayed, **machine); !fits.ok()) {
    // A tree that has lost its newest writes needs more of the log than it should.
    const bool snapshot_fills_gap =
        stored_ < *snapshot && FindSnapshotToRebuildFrom(disk_, stored_).ok();
    return Blame(snapshot_fills_gap ? DamagedPart::kTree : DamagedPart::kLog, fits);
  }
  PANDO_RETURN_IF_ERROR(FitSizes(&options));
  PANDO_RETURN_IF_ERROR(OpenLog(options, *std::move(replayed)));
  opened_.recovered.machine = *std::move(machine);
  opened_.recovered.snapshot_revision = *snapshot;
  opened_.recovered.oldest_change = opened_.state.changes->oldest();
  opened_.recovered.kept = opened_.state.changes->kept();
  opened_.recovered.peer_positions = store::ReadPeerPositions(disk_);
  return absl::OkStatus();
}

absl::Status Loader::CheckLog(const absl::StatusOr<wal::Replayed>& log,
                              const machine::Machine& machine) {
  if (!log.ok()) return log.status();
  // Until the tree has the members, the formation is needed, which the damage may hide.
  if (machine.membership().members.empty()) PANDO_RETURN_IF_ERROR(log->skipped());
  return CheckLogContinues(RangeOf(*log, *opened_.data_dir), stored_);
}

// On a full volume, this frees the space that the log needs to be opened.
absl::Status Loader::FitSizes(wal::Options* log) {
  const absl::StatusOr<FileSizes> sizes = MeasureFileSizes(
      config_, *disk_, opened_.data_dir->current()->state_dir(), disk_->UsedBytes().value_or(0));
  if (!sizes.ok()) return sizes.status();
  opened_.sizes = *sizes;
  opened_.state.changes->Resize(sizes->changes_bytes, stored_);
  log->segment_bytes = sizes->wal_segment_bytes;
  return absl::OkStatus();
}

absl::Status Loader::OpenLog(const wal::Options& options, wal::Replayed replayed) {
  wal::Recovered log;
  absl::StatusOr<std::unique_ptr<wal::Wal>> wal = wal::Wal::Open(
      disk_, kWalDir, options, base::Rng(posix::RandomNumber()), std::move(replayed), &log);
  if (!wal.ok()) return wal.status();
  opened_.wal = *std::move(wal);
  opened_.last_entry = opened_.wal->last().index;
  if (const store::Current current = *opened_.data_dir->current(); current.wal_reset) {
    PANDO_RETURN_IF_ERROR(opened_.data_dir->SetCurrent({.state = current.state}));
  }
  opened_.start = log.start_count;
  opened_.recovered.formation = std::move(log.formation);
  opened_.recovered.raft = {.term = log.term,
                            .vote = log.vote,
                            .previous = log.previous.index,
                            .previous_term = log.previous.term,
                            .entries = std::move(log.entries),
                            .first_on_disk = log.first_on_disk,
                            .doubtful_tail = log.doubtful_tail};
  return opened_.data_dir->DeleteOtherStates();
}

// Tells the replica that the data in `set_aside` is lost, unless the server has other data by now.
// Data that may not be deleted stays in the dir long after its repair.
void NoteLostData(const Config& config, const store::SetAside& set_aside, Opened* opened) {
  model::ClusterId lost;
  for (const std::string& dir : set_aside.data) {
    if (!lost) lost = ReadClusterOf(absl::StrCat(config.data_dir, "/", dir));
  }
  const machine::Machine& machine = *opened->recovered.machine;
  const model::Member* const self = machine.membership().Find(config.id);
  const bool has_rejoined = self != nullptr && !self->becomes_voter &&
                            self->storage == opened->data_dir->identity().storage;
  const bool has_other_data =
      machine.cluster() ? lost && machine.cluster() != lost : machine.origin() != 0;
  if (has_rejoined || has_other_data) return;
  opened->recovered.lost_data = true;
  opened->recovered.lost_cluster = lost;
}

}  // namespace

store::StateOptions StateOptionsOf(const Config& config, DamageRecord* record) {
  store::StateOptions options = config.store.states;
  options.changes.wall_clock = posix::WallNow;
  if (record == nullptr) return options;
  options.changes.on_damage = [record](const std::string& what) {
    record->Add({DamagedPart::kChanges, what});
  };
  return options;
}

absl::StatusOr<Opened> OpenDataDir(const Config& config, OpenOptions options) {
  Opened opened;
  absl::StatusOr<std::unique_ptr<posix::PosixDisk>> disk = posix::PosixDisk::Open(
      config.data_dir, posix::PosixDisk::IfMissing::kCreate, config.disk_reserve_bytes);
  if (!disk.ok()) return disk.status();
  opened.disk = *std::move(disk);
  if (config.fitted.disk_reserve) opened.disk->FitReserveToVolume();
  PANDO_RETURN_IF_ERROR(CheckForeignFiles(opened.disk.get()));
  absl::StatusOr<std::unique_ptr<posix::Lock>> lock = posix::Lock::Acquire(*opened.disk);
  if (!lock.ok()) return lock.status();
  opened.lock = *std::move(lock);

  if (options.known && options.known->part == DamagedPart::kQuorum) {
    options.known.reset();
    BeginQuorumRecovery(config, opened.disk.get());
  }
  PANDO_RETURN_IF_ERROR(FinishQuorumRecovery(config, opened.disk.get()));
  PANDO_RETURN_IF_ERROR(Loader(config, options, &opened).LoadOrWait());
  const absl::StatusOr<store::SetAside> set_aside = store::FindSetAside(opened.disk.get());
  if (!set_aside.ok()) return set_aside.status();
  const absl::StatusOr<bool> may_put_back = store::MayPutBack(opened.disk.get());
  if (!may_put_back.ok()) return may_put_back.status();
  opened.may_put_back = *may_put_back;
  if (!set_aside->data.empty()) NoteLostData(config, *set_aside, &opened);
  options.record->SetHasSetAside(!set_aside->data.empty() || set_aside->tree);
  opened.disk->WaitWithoutLimit();
  return opened;
}

// --- Offline ----------------------------------------------------------------------------------

namespace {

// Prints what is not damage, but worth knowing.
void PrintRemarks(const wal::CheckReport& log, const LogRange& range,
                  const store::CheckResult& result) {
  if (!log.torn_file.empty()) {
    std::puts(absl::StrCat("incomplete write at ", log.torn_file, ", offset ", log.torn_offset,
                           ": the next start removes it. After a crash this is a write that was "
                           "never acknowledged; damage to the last write looks the same")
                  .c_str());
  }
  const model::Revision snapshot =
      result.snapshots.empty() ? model::Revision() : result.snapshots.back();
  if (log.segments > 0 && snapshot < range.previous) {
    std::puts(absl::StrCat("no snapshot reaches the start of the log, revision ",
                           range.previous.value() + 1,
                           ": unless the server has just been restored or has just received a "
                           "snapshot, a file in snapshots/ or the oldest in wal/ is missing. No "
                           "write is lost, and the next start takes a new snapshot")
                  .c_str());
  }
}

}  // namespace

int CheckDataDir(const Config& config) {
  const absl::StatusOr<Offline> offline = OpenOffline(config.data_dir, OfflineAccess::kRead);
  if (!offline.ok()) return PrintFailure(offline.status());
  io::Disk* const disk = offline->disk.get();
  const absl::StatusOr<Verified> verified = VerifyDataDir(disk);
  if (!verified.ok()) return PrintFailure(verified.status());
  const auto& [files, log, range] = *verified;
  for (const std::string& damage : files.damages) std::fprintf(stderr, "%s\n", damage.c_str());
  if (!files.damages.empty()) return 1;
  std::puts(absl::StrCat("intact: ", files.records, " records at revision ",
                         files.mark.revision.value(), ", log to revision ", log.last.index.value(),
                         ", ", files.snapshots.size(), " snapshots")
                .c_str());
  PrintRemarks(log, range, files);
  const store::SetAside set_aside = store::FindSetAside(disk).value_or(store::SetAside());
  for (const std::string& dir : set_aside.data) {
    std::puts(absl::StrCat("data was set aside: the earlier data is in ", config.data_dir, "/", dir,
                           ", which is a data directory of its own")
                  .c_str());
  }
  return 0;
}

int RecoverDataDir(const Config& config) {
  const absl::StatusOr<Offline> offline = OpenOffline(config.data_dir, OfflineAccess::kWrite);
  if (!offline.ok()) return PrintFailure(offline.status());
  // A tree must not be replaced by an older one that the log cannot bring up to date.
  const absl::StatusOr<model::Revision> snapshot =
      FindSnapshotToRebuildFrom(offline->disk.get(), model::Revision());
  if (!snapshot.ok()) {
    return PrintFailure(
        base::Annotate(DamagedLog(config, snapshot.status()),
                       "a tree rebuilt from the newest snapshot could not be used"));
  }
  const absl::StatusOr<io::StateMark> mark =
      store::Recover(offline->disk.get(), *snapshot, StateOptionsOf(config));
  if (!mark.ok()) return PrintFailure(mark.status());
  std::printf("rebuilt the tree at revision %s; the next start applies the rest of the log\n",
              absl::StrCat(mark->revision.value()).c_str());
  return 0;
}

}  // namespace pando::server
