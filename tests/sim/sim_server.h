// SimServer: one server under virtual time: the real replica and the real WAL on a simulated disk
// and store. It can be killed or lose power at any moment, and be started again.
//
// It starts, repairs itself and becomes a successor by the same steps as pandod (sim_loader.h).
//
// Checks across all restarts that a revision applied again gives the same digest and the same
// changes, and that applied entries are never lost.
//
// Single-threaded.
#ifndef PANDO_SIM_SIM_SERVER_H_
#define PANDO_SIM_SIM_SERVER_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/rng.h"
#include "base/time.h"
#include "io/client.h"
#include "io/event.h"
#include "model/change.h"
#include "model/ids.h"
#include "model/limits.h"
#include "model/machine_version.h"
#include "raft/raft.h"
#include "replica/replica.h"
#include "sim/network.h"
#include "sim/schedule.h"
#include "sim/sim_disk.h"
#include "sim/sim_loader.h"
#include "sim/sim_log.h"
#include "sim/sim_store.h"

namespace pando::sim {

struct SimServerOptions {
  model::ServerId id{1};
  // The first membership of a new ensemble. Empty: the server joins the ensemble of `join`.
  std::vector<model::ServerId> initial = {model::ServerId(1)};
  std::vector<model::ServerId> join;
  // These two are as in replica::Options.
  bool needs_bootstrap = false;
  model::ClusterId cluster;
  Network* network = nullptr;  // null: an ensemble of one server
  // A server with a version below model::kOldestServedVersion stands for a release before 0.6.0.
  uint32_t machine_version_max = model::kNewestVersion;
  uint32_t version_floor = model::kOldestServedVersion;  // at most `machine_version_max` counts
  bool self_repair = true;
  bool joins_as_voter = false;
  bool has_certificate = true;  // a peer's
  raft::Config raft;
  base::Duration wall_offset{0};
  // Called for every entry that this server applies, and for every event that the replica reports.
  std::function<void(model::ServerId, const io::StoreWrite&)> on_applied;
  std::function<void(model::ServerId, const std::string&)> on_event;
  // Called when its data was wiped or set aside, and when it deletes what it has set aside.
  std::function<void(model::ServerId)> on_data_lost;
  std::function<void(model::ServerId)> on_repaired;
  base::Duration disk_delay_max = std::chrono::milliseconds(5);
  uint64_t wal_segment_bytes = uint64_t{256} << 10;
  SimStoreOptions store;
  size_t value_bytes_max = size_t{1} << 20;
  size_t unstored_bytes_max = model::kUnstoredBytesMax;
  size_t lane_unread_bytes_max = model::kLaneUnreadBytesMax;
  uint64_t long_job_cost = replica::Options().long_job_cost;
  base::Duration stall_timeout = replica::Options().stall_timeout;
  int64_t sessions_max = 0;
  int64_t sessions_per_address_max = 0;
  int64_t sessions_per_identity_max = 0;
  // Differs from `id` for a second process on a copy of a server's data; none: the same.
  model::ServerId host;
  // The host whose address it advertises; none: its own.
  model::ServerId advertised_host;
  // A server that restarts by itself is down for this long.
  base::Duration restart_time{0};
  // The peer addresses in `initial` that are not those of the servers.
  std::map<model::ServerId, std::string> mistyped;
};

class SimServer {
 public:
  // The result of applying one revision.
  struct Record {
    uint64_t digest = 0;
    std::shared_ptr<const model::ChangeBatch> changes;  // null: none
  };

  // A copy of the data dir, as from the snapshot of a virtual machine.
  struct Image {
    const StoredState& stored() const { return data.at(storage).stored; }

    model::StorageId storage;
    std::shared_ptr<const SimDisk> disk;
    std::map<model::StorageId, SimData> data;
    model::Revision last;  // no entry in its log is newer
  };

  // `schedule` and the network must outlive this object. Does not start the server.
  SimServer(Schedule* schedule, base::Rng rng, SimServerOptions options);
  ~SimServer();

  // Starts the server. If it cannot repair its disk, it does not run afterwards: see stop_reason().
  void Start();
  // REQUIRES: the server is running. After a power loss, only some of the unsynced data is left.
  void Kill();
  void LosePower();
  // Cuts the power of a server that is restarting, after `operations` operations on its disk.
  void LosePowerInRestart(uint64_t operations);
  bool restarting() const { return !std::holds_alternative<std::monostate>(restart_cause_); }
  // The next start is on another host. REQUIRES: the server is not running.
  void MoveTo(model::ServerId host) { options_.host = host; }
  model::ServerId host() const { return options_.host ? options_.host : options_.id; }
  bool running() const { return process_ != nullptr; }
  // Why the server must never run again on its data, and does not; empty if it may.
  const std::string& stop_reason() const { return stop_reason_; }
  // Replaces the disk by an empty one, under the same server id. REQUIRES: the server is not
  // running.
  void Wipe();
  // REQUIRES: the server is running.
  Image TakeImage() const;
  // Replaces the data dir. REQUIRES: the server is not running.
  void StartFrom(const Image& image);
  // Replaces the data dir by one that is restored from a backup of `image`, for a new ensemble.
  // `now` is by this server's clock. REQUIRES: the server is not running.
  void Restore(const Image& image, base::WallTime now);
  // Gives the server the backup for an io::Restore.
  void Upload(const Image& image) { upload_ = image.stored(); }
  // Returns true if this server has saved that the one of `image` has more than that.
  bool KnowsToBeOld(const Image& image) const;
  // Flips a bit in a batch of the log other than the last, whose damage would look like a torn
  // write. Its entries are below those that the tree needs, or among them. Returns false if there
  // is no such batch, or if the log is damaged already.
  enum class Entries : uint8_t { kApplied, kNeeded };
  bool DamageLog(Entries entries);
  // These return false if there is nothing to damage. REQUIRES: the server is not running.
  bool DamageTree();
  // Flips a bit in the last batch of the log, unless the stored tree shows that it was synced.
  bool DamageLastBatch();
  bool DeleteLog();
  void MoveWallClock(base::Duration by) { wall_offset_ += by; }
  // From now on, each batch of the log takes up to `delay_max`, and at least `delay_min`.
  void SetDiskDelay(base::Duration delay_max, base::Duration delay_min = {});
  // From now on, each job of the worker takes between these times, and the turns of the core use up
  // their budget quickly if `max` is over a heartbeat.
  void SetJobDelay(base::Duration min, base::Duration max) { job_delay_ = {min, max}; }
  // Sets the limit on the memory of the state; 0: none.
  void SetTreeBytesMax(uint64_t bytes) { tree_bytes_max_ = bytes; }
  const std::shared_ptr<io::MemoryAccount>& memory() const { return memory_; }
  // While the process has no file descriptor left, its log cannot open files. A restart ends it.
  void SetOutOfDescriptors(bool out) {
    if (running()) disk_->SetOutOfDescriptors(out);
  }
  // kFull leaves only the reserve, kExhausted not even that.
  enum class DiskSpace : uint8_t { kEnough, kFull, kExhausted };
  void SetDiskSpace(DiskSpace space);
  // Suspends the server for this long, as with SIGSTOP; events that arrive meanwhile are queued.
  void Pause(base::Duration duration) { paused_until_ = schedule_->now() + duration; }

  // Sets the highest machine version that the binary of the next start supports.
  void SetVersionFloor(uint32_t version) { options_.version_floor = version; }
  // Installs another binary, after which the server may be started even if it has stopped itself.
  void SetMachineVersion(uint32_t version_max) {
    options_.machine_version_max = version_max;
    stop_reason_.clear();
  }
  // Sets the heartbeat interval and the election timeout of the next start.
  void SetTiming(const raft::Config& config) { options_.raft = config; }
  // Sets the flags of the next start that say to which ensemble the server belongs. That start is
  // allowed even if the server has stopped itself.
  void Configure(const SimServerOptions& options);
  // Gives the next start the id of its ensemble.
  void SetCluster(model::ClusterId cluster) {
    options_.needs_bootstrap = true;
    options_.cluster = cluster;
  }
  void CorrectInitialList() { options_.mistyped.clear(); }
  uint32_t machine_version_max() const { return options_.machine_version_max; }
  uint64_t incarnation() const { return incarnation_; }
  // Number of times that the core has run.
  uint64_t turns() const { return turns_; }
  model::ServerId id() const { return options_.id; }
  // The ensemble that its data directory has recorded; none if there is none yet.
  model::ClusterId cluster() const { return cluster_; }
  model::StorageId storage() const { return storage_; }

  // Posts to the server's Inbox. The event is dropped while the server is not running.
  void Post(io::Event event);

  SimDisk* disk() { return disk_.get(); }
  SimStore* store();
  // REQUIRES: the server is running.
  const replica::Replica& replica() const;
  replica::Gauges gauges() const;
  const io::SharedNamespaces& namespaces() const;
  // The last write to a node that this server had applied before its start, on whatever disk.
  model::Revision written_before_start() const { return written_before_start_; }
  // Everything that this server has ever applied, by revision.
  const std::map<model::Revision, Record>& history() const { return history_; }

 private:
  class Egress;
  class CheckedStore;
  class Worker;
  struct Process;

  SimLoader::Options LoaderOptions();
  // Returns nullopt, and sets the stop reason, if the start is refused.
  std::optional<store::Started> OpenDataDir(SimLoader::Loaded* loaded);
  SimData& data() { return data_[storage_]; }
  void Crash(bool lose_power);
  void PlanTurn(base::Instant at);
  void Turn();
  base::WallTime Wall() const;
  void Applied(const io::StoreWrite& write);
  void ApplyDiskSpace();
  replica::Observer Observer(store::DataDir* dir);
  replica::Options ReplicaOptions(model::StartCount start) const;

  Schedule* const schedule_;
  base::Rng rng_;
  SimServerOptions options_;
  model::StorageId storage_;
  std::unique_ptr<SimDisk> disk_;
  std::map<model::StorageId, SimData> data_;
  StoredState upload_;
  model::ClusterId cluster_;  // as in the file `identity`
  model::RestartCause restart_cause_;
  model::Revision written_;
  model::Revision written_before_start_;
  std::unique_ptr<Process> process_;
  uint64_t incarnation_ = 0;
  uint64_t turns_ = 0;
  base::Instant paused_until_;
  base::Duration wall_offset_{0};
  base::Duration disk_delay_min_{0};
  base::Duration disk_delay_max_{0};
  std::pair<base::Duration, base::Duration> job_delay_{base::Duration(0),
                                                       std::chrono::microseconds(200)};
  base::Instant turn_clock_;  // as the replica reads it within a turn
  uint64_t tree_bytes_max_ = 0;
  const std::shared_ptr<io::MemoryAccount> memory_ = std::make_shared<io::MemoryAccount>();
  DiskSpace disk_space_ = DiskSpace::kEnough;
  std::string stop_reason_;
  std::map<model::Revision, Record> history_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_SIM_SERVER_H_
