// The part of Server that opens its data directory, and starts the threads that work on it.
#include <functional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "codec/membership.h"
#include "codec/record.h"
#include "data_dir/scrubbed_files.h"
#include "from_zookeeper/member_lines.h"
#include "model/lineage.h"
#include "posix/clock.h"
#include "process/service_manager.h"
#include "process/signals.h"
#include "replica/machine_builder.h"
#include "server/server.h"
#include "store/set_aside.h"

namespace pando::server {
namespace {

using admin::Counter;
using admin::Timing;

bool HasPeers(const Opened& opened) {
  model::Membership membership = opened.recovered.machine->membership();
  for (const model::Entry& entry : opened.recovered.raft.entries) {
    if (membership.members.size() > 1) break;
    model::Membership logged;
    if (entry.kind == model::EntryKind::kMembership &&
        codec::DecodeMembership(entry.payload, &logged)) {
      membership = std::move(logged);
    }
  }
  if (!membership.members.empty()) return membership.members.size() > 1;
  // Data that was set aside shows that the server has peers, because a server sets all its data
  // aside only in order to get it back from other servers.
  return !store::FindSetAside(opened.disk.get()).value_or(store::SetAside()).data.empty();
}

// Up to release 0.6.0, a server that had founded an ensemble alone stopped if another ensemble
// called it as a member, and recorded that call. It must not serve that tree after an upgrade.
absl::Status CheckIsNotClaimed(const Config& config, const Opened& opened) {
  const absl::StatusOr<model::ClusterId> claim = opened.data_dir->ReadClaim();
  if (!claim.ok()) return base::Annotate(claim.status(), config.data_dir);
  const model::ClusterId own = opened.data_dir->identity().cluster;
  const bool may_serve_alone = own ? !HasPeers(opened) : !config.replica.needs_bootstrap;
  if (!*claim || config.replica.cluster || !may_serve_alone || model::IsOrReplaces(own, *claim)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "the ensemble ", model::ClusterIdText(*claim),
      " has this server as a member, so its data directory was probably empty by mistake. To "
      "return to that ensemble, start it with --cluster-id ",
      model::ClusterIdText(*claim),
      " on its earlier directory or on an empty one. To go on alone instead, delete ",
      config.data_dir, "/claimed"));
}

bool WaitForDisk(base::Duration duration) {
  NotifyStatus("waiting until the disk of the data directory can be read");
  return PauseUnlessStopped(duration);
}

}  // namespace

absl::Status Server::Open(std::unique_ptr<machine::Machine> restored) {
  const base::Instant started = posix::Now();
  const auto on_sync = [this](base::Duration taken) {
    metrics_.Observe(Timing::kWalSync, taken);
    diagnostics_.RecordSync(taken);
  };
  absl::StatusOr<Opened> opened = OpenDataDir(config_, {.on_sync = on_sync,
                                                        .record = &damage_,
                                                        .cause = restart_.cause(),
                                                        .restored = std::move(restored),
                                                        .pause = WaitForDisk});
  if (!opened.ok()) return opened.status();
  opened_ = *std::move(opened);
  PANDO_RETURN_IF_ERROR(CheckIsNotClaimed(config_, opened_));
  opened_.recovered.cluster = opened_.data_dir->identity().cluster;
  awaits_repair_ = damage_.summary().set_aside;
  may_put_back_ = opened_.may_put_back;
  if (opened_.damage_has_passed) restart_.ForgetRestarts();
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(posix::Now() - started);
  base::Log(base::Severity::kInfo, "data dir opened",
            {{"data_dir", config_.data_dir},
             {"storage", opened_.data_dir->identity().storage},
             {"start", opened_.start},
             {"stored_revision", opened_.recovered.machine->applied()},
             {"log_revision", opened_.last_entry},
             {"nodes", opened_.recovered.machine->counts().nodes},
             {"elapsed_ms", took.count()}});
  facts_.started_with_peers = HasPeers(opened_);
  if (opened_.recovered.machine->membership().members.size() > 1 &&
      !PeerListenAddress(config_, /*has_peers=*/true)) {
    return absl::FailedPreconditionError(
        "this server has no peer port, but its ensemble has other members: give it --listen-peer "
        "with the address at which they reach it");
  }
  if (config_.replaced) {
    CompareMemberLines(*config_.replaced, opened_.recovered.machine->membership());
  }
  return absl::OkStatus();
}

store::StoreOptions Server::StoreOptions() {
  store::StoreOptions options = config_.store;
  options.states = StateOptionsOf(config_, &damage_);
  options.builder = [] { return std::make_shared<replica::MachineBuilder>(); };
  options.snapshots.at_once =
      opened_.recovered.snapshot_revision + 1 < opened_.recovered.raft.first_on_disk;
  options.snapshots.wal_bytes_written = [this] { return disk_thread_->gauges().written_bytes; };
  if (config_.fitted.snapshot_wal) {
    options.snapshots.wal_bytes_at_start = disk_thread_->gauges().wal_bytes;
  }
  options.snapshots.free_reserve_bytes = [this] {
    return opened_.disk->FreeReserveBytes().value_or(0);
  };
  options.snapshots.state_bytes = [this] { return facts_.tree_bytes.load(); };
  FitWriteBuffer(*opened_.disk, &options.window_bytes);
  FitWriteBuffer(*opened_.disk, &options.states.tree.write_buffer_bytes);
  options.size_limits = std::bind_front(&Server::FollowVolume, this);
  options.snapshots.wanted = [this] { return disk_thread_->gauges().above_damage; };
  options.snapshots.on_damaged_tree = [this](const std::string& what) {
    RestartToRepair(DamagedPart::kTree, what);
  };
  options.snapshots.cluster = [this] { return model::ClusterId(facts_.cluster.load()); };
  options.snapshots.digest = codec::RecordDigest;
  options.snapshots.on_snapshot = [this](base::Duration taken, uint64_t) {
    metrics_.Observe(Timing::kSnapshot, taken);
    metrics_.Add(Counter::kSnapshots);
  };
  options.on_stored = [this](const store::StoreProgress& progress) {
    facts_.disk_bytes = opened_.disk->UsedBytes().value_or(0);
    metrics_.Observe(Timing::kStoreWrite, progress.taken);
    metrics_.Add(Counter::kStoreBytes, progress.window_bytes);
    metrics_.SetTotal(Counter::kChangesSegmentsDeleted, progress.trimmed_segments);
  };
  return options;
}

// This runs on the store thread.
store::SizeLimits Server::FollowVolume(const std::string& state_dir) {
  if (const auto space = opened_.disk->MeasureSpace(); space.ok()) {
    facts_.disk_warning_bytes = DiskWarningBytes(config_, *space);
  }
  const FileSizes before = opened_.sizes;
  const FileSizes& sizes = opened_.sizes =
      MeasureFileSizes(config_, *opened_.disk, state_dir, facts_.disk_bytes).value_or(before);
  if (sizes.wal_segment_bytes != before.wal_segment_bytes) {
    disk_thread_->SetSegmentBytes(sizes.wal_segment_bytes);
  }
  // Only the size of the change log concerns clients, so it decides when the sizes are logged.
  if (sizes.changes_bytes <= logged_changes_bytes_ / 2 ||
      sizes.changes_bytes >= logged_changes_bytes_ * 2) {
    logged_changes_bytes_ = sizes.changes_bytes;
    base::Log(base::Severity::kInfo, "fitted the log and the change log to the volume",
              {{"wal_segment_bytes", sizes.wal_segment_bytes},
               {"snapshot_wal_bytes", sizes.snapshot_wal_bytes},
               {"changes_bytes", sizes.changes_bytes}});
  }
  return {.changes_bytes = sizes.changes_bytes, .snapshot_wal_bytes = sizes.snapshot_wal_bytes};
}

void Server::StartStorage() {
  const auto post = [this](io::Event event) { inbox_.Post(std::move(event)); };
  facts_.disk_bytes = opened_.disk->UsedBytes().value_or(0);
  posix::DiskThreadOptions log;
  log.free_reserve_bytes = [this] { return opened_.disk->FreeReserveBytes(); };
  log.on_damage = [this](const std::string& what) { damage_.Add({DamagedPart::kLog, what}); };
  log.on_missing = [this](const std::string& why) { RestartToRepair(DamagedPart::kLog, why); };
  disk_thread_ = std::make_unique<posix::DiskThread>(std::move(opened_.wal), opened_.disk.get(),
                                                     &inbox_, std::move(log));
  store_thread_ = std::make_unique<store::StoreThread>(
      opened_.disk.get(), opened_.data_dir.get(), std::move(opened_.state),
      opened_.recovered.snapshot_revision, StoreOptions(), post);
}

void Server::StartScrubber() {
  if (config_.scrub_interval == base::Duration(0)) return;
  const FileOwners owners{.disk = opened_.disk.get(),
                          .data_dir = opened_.data_dir.get(),
                          .log = disk_thread_.get(),
                          .store = store_thread_.get(),
                          .record = &damage_,
                          .restart = config_.replica.self_repair ? &restart_ : nullptr};
  // Until the server gets data, its new files have nothing worth a repair. A disk that still fails
  // to read would otherwise restart it again and again.
  const auto list = [this, owners] {
    return may_put_back_ ? std::vector<ScrubbedFile>() : ListScrubbedFiles(owners);
  };
  scrubber_ =
      std::make_unique<Scrubber>(opened_.disk.get(), config_.scrub_interval, list, &metrics_);
}

void Server::RestartToRepair(DamagedPart part, const std::string& what) {
  if (config_.replica.self_repair) restart_.Request(Damage{part, what});
}

void Server::StartRecheck() {
  if (!may_put_back_ || !config_.replica.self_repair) return;
  recheck_ = std::make_unique<Recheck>(config_.data_dir, [this] { restart_.RequestToPutBack(); });
}

}  // namespace pando::server
