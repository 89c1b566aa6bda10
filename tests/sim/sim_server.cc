#include "sim/sim_server.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "codec/key_reference.h"
#include "machine/machine.h"
#include "model/machine_version.h"
#include "model/upgrade_hold.h"
#include "model/zookeeper.h"
#include "replica/machine_builder.h"
#include "store/lineage_file.h"

namespace pando::sim {
namespace {

bool Same(const model::ChangeBatch* a, const model::ChangeBatch* b) {
  if (a == nullptr || b == nullptr) return a == b;
  if (a->changes.size() != b->changes.size()) return false;
  for (size_t i = 0; i < a->changes.size(); ++i) {
    const model::Change& x = a->changes[i];
    const model::Change& y = b->changes[i];
    if (x.kind != y.kind || x.path != y.path || x.stat != y.stat || x.data != y.data ||
        x.space != y.space || *x.acl != *y.acl || *x.parent_acl != *y.parent_acl) {
      return false;
    }
  }
  return true;
}

}  // namespace

class SimServer::Egress : public io::Egress {
 public:
  void Send(std::vector<Batch> batches) override {
    for (Batch& batch : batches) batch.sink->Deliver(std::move(batch.completions));
  }
};

// Reports every write to the server before it reaches the store.
class SimServer::CheckedStore : public io::Store {
 public:
  CheckedStore(SimServer* server, SimStore* store) : server_(server), store_(store) {}
  void Write(io::StoreWrite write) override {
    if (write.changes != nullptr) codec::ResolveKeyReferences(*write.changes, &write.delta);
    server_->Applied(write);
    store_->Write(std::move(write));
  }
  void ReadChanges(model::Revision from, size_t bytes_max) override {
    store_->ReadChanges(from, bytes_max);
  }
  void StartScan(io::Scan scan) override { store_->StartScan(std::move(scan)); }
  void Install(io::InstallId install) override { store_->Install(install); }
  void Discard(io::InstallId install) override { store_->Discard(install); }

 private:
  SimServer* const server_;
  SimStore* const store_;
};

// A job runs at the last moment, just before JobDone is handled, so that checks between two turns
// never see a state that the replica does not know of.
class SimServer::Worker : public io::Worker {
 public:
  Worker(SimServer* server, std::function<void(io::Event)> post)
      : server_(server), post_(std::move(post)) {}
  void Run(std::function<void()> job) override {
    CHECK(job_ == nullptr);
    job_ = std::move(job);
    const auto [min, max] = server_->job_delay_;
    const uint64_t ns = server_->rng_.Between(static_cast<uint64_t>(min.count()),
                                              static_cast<uint64_t>(max.count()));
    server_->schedule_->After(base::Duration(ns), [post = post_] { post(io::JobDone{}); });
  }
  void Finish() { std::exchange(job_, nullptr)(); }

 private:
  SimServer* const server_;
  const std::function<void(io::Event)> post_;
  std::function<void()> job_;
};

struct SimServer::Process {
  uint64_t number = 0;
  std::optional<store::DataDir> dir;
  std::vector<std::string> set_aside;  // These folders are deleted once the server serves.
  std::unique_ptr<Worker> worker;
  Egress egress;
  io::SharedNamespaces namespaces;
  std::unique_ptr<SimStore> store;
  std::unique_ptr<CheckedStore> checked_store;
  std::unique_ptr<SimLog> log;
  std::unique_ptr<io::Peers> peers;
  std::unique_ptr<replica::Replica> replica;
  std::vector<io::Event> inbox;
  base::Instant next_turn = base::kNever;
};

SimServer::SimServer(Schedule* schedule, base::Rng rng, SimServerOptions options)
    : schedule_(schedule),
      rng_(rng),
      options_(std::move(options)),
      storage_(rng_.Next() | 1),
      disk_(std::make_unique<SimDisk>()),
      wall_offset_(options_.wall_offset),
      disk_delay_max_(options_.disk_delay_max) {}

SimServer::~SimServer() = default;

// The wall clock starts far from zero, like a real one.
base::WallTime SimServer::Wall() const {
  return {1'700'000'000'000 + (schedule_->now().since_start + wall_offset_).count() / 1'000'000};
}

replica::Options SimServer::ReplicaOptions(model::StartCount start) const {
  replica::Options options;
  options.id = options_.id;
  options.storage = storage_;
  options.start = start;
  options.version = "sim";
  options.self = {
      .id = options_.id,
      .storage = storage_,
      .peer_address = AddressOfHost(options_.advertised_host ? options_.advertised_host : host()),
      .version_min = model::kVersionMinOfHolder,
      .version_max = options_.machine_version_max};
  for (const model::ServerId id : options_.initial) {
    options.initial_membership.members.push_back(
        id == options_.id ? options.self
                          : model::Member{.id = id, .peer_address = AddressOfHost(id)});
  }
  for (const auto& [id, address] : options_.mistyped) {
    options.initial_membership.Find(id)->peer_address = address;
  }
  for (const model::ServerId id : options_.join)
    options.join_addresses.push_back(AddressOfHost(id));
  options.needs_bootstrap = options_.needs_bootstrap;
  options.cluster = options_.cluster;
  options.self_repair = options_.self_repair;
  options.joins_as_voter = options_.joins_as_voter;
  options.version_floor = std::min(options_.version_floor, options_.machine_version_max);
  options.raft = options_.raft;
  options.raft.id = options_.id;
  options.value_bytes_max = options_.value_bytes_max;
  options.unstored_bytes_max = options_.unstored_bytes_max;
  options.lane_unread_bytes_max = options_.lane_unread_bytes_max;
  options.long_job_cost = options_.long_job_cost;
  options.stall_timeout = options_.stall_timeout;
  options.sessions_max = options_.sessions_max;
  options.sessions_per_address_max = options_.sessions_per_address_max;
  options.sessions_per_identity_max = options_.sessions_per_identity_max;
  return options;
}

replica::Observer SimServer::Observer(store::DataDir* dir) {
  replica::Observer observer;
  observer.on_exit = [this](base::ExitStatus, const std::string& why) { stop_reason_ = why; };
  observer.on_restart = [this](const model::RestartCause& cause) { restart_cause_ = cause; };
  // An error of this small write can be ignored, because the next start repeats the write.
  observer.on_cluster = [this, dir](model::ClusterId cluster) {
    cluster_ = cluster;
    CHECK(store::ForbidPuttingBack(disk_.get()).ok());
    dir->JoinCluster(cluster).IgnoreError();
  };
  observer.on_lineage = [this](const model::Lineage& lineage) {
    return store::StoreLineage(disk_.get(), lineage);
  };
  observer.on_peer_positions = [this](const auto& positions) { data().peer_positions = positions; };
  observer.clock = [this] {
    if (job_delay_.second > options_.raft.heartbeat) turn_clock_ = turn_clock_ + job_delay_.second;
    return turn_clock_;
  };
  if (options_.on_event) {
    observer.on_event = [this](const std::string& event) { options_.on_event(options_.id, event); };
    observer.on_warning = observer.on_event;
  }
  return observer;
}

SimLoader::Options SimServer::LoaderOptions() {
  wal::Options wal;
  wal.segment_bytes = options_.wal_segment_bytes;
  // As in server/data_dir/start.cc: an old copy of the data dir does not repeat a start count.
  wal.start_count_min = static_cast<uint64_t>(schedule_->now().since_start.count() / 1'000'000);
  wal.tail_bytes_max = options_.raft.tail_bytes_max;
  // Move the clock past the start of 2026. Before then, a successor's first revision does not
  // depend on the time (machine/first_revision.h).
  const base::WallTime in_2027{Wall().ms + 100'000'000'000};
  return {disk_.get(), &data_, &rng_, options_.id, storage_, wal, in_2027, &upload_};
}

void SimServer::LosePowerInRestart(uint64_t operations) {
  CHECK(!running());
  disk_->MakeRenamesAtomic();
  disk_->StopAfter(operations);
  SimLoader::Options options = LoaderOptions();
  options.stops_before_loading = true;
  SimLoader loader(std::move(options));
  CHECK(!store::StartDataDir(disk_.get(), &loader,
                             {options_.self_repair, std::exchange(restart_cause_, {}), Wall()})
             .ok());
  disk_ = disk_->Crash(&rng_);
}

std::optional<store::Started> SimServer::OpenDataDir(SimLoader::Loaded* loaded) {
  SimLoader loader(LoaderOptions());
  const absl::StatusOr<store::Started> started = store::StartDataDir(
      disk_.get(), &loader, {options_.self_repair, std::exchange(restart_cause_, {}), Wall()});
  if (!started.ok()) {
    stop_reason_ = static_cast<std::string>(started.status().message());
    return std::nullopt;
  }
  *loaded = std::move(loader.loaded());
  cluster_ = loaded->dir->identity().cluster;
  if (const model::StorageId storage = loaded->dir->identity().storage; storage != storage_) {
    if (options_.on_event) options_.on_event(options_.id, "sets its data aside: " + loaded->damage);
    storage_ = storage;
    history_.clear();
    if (options_.on_data_lost) options_.on_data_lost(options_.id);
  }
  return *started;
}

void SimServer::Start() {
  CHECK(!running());
  CHECK(stop_reason_.empty());
  auto process = std::make_unique<Process>();
  process->number = ++incarnation_;
  const auto post = [this, number = process->number](io::Event event) {
    if (process_ != nullptr && process_->number == number) Post(std::move(event));
  };

  // The disk has space during a start; it is full again right after.
  disk_->SetCapacity(std::numeric_limits<uint64_t>::max());
  written_before_start_ = written_;
  SimLoader::Loaded loaded;
  const std::optional<store::Started> started = OpenDataDir(&loaded);
  if (!started) return;
  wal::Recovered& log = loaded.log;
  process->dir = std::move(loaded.dir);
  process->set_aside = started->facts.set_aside.data;
  // Entries are synced before they are applied.
  CHECK(history_.empty() || loaded.wal->last().index >= history_.rbegin()->first);

  replica::Recovered recovered;
  recovered.machine = std::move(loaded.machine);
  recovered.snapshot_revision =
      data().stored.snapshot ? data().stored.snapshot->revision : model::Revision();
  recovered.oldest_change = data().stored.changes_after + 1;
  recovered.formation = std::move(log.formation);
  recovered.peer_positions = data().peer_positions;
  recovered.set_aside = started->set_aside;
  recovered.cluster = cluster_;
  recovered.lineage = store::ReadLineage(disk_.get()).value();
  recovered.unfinished = started->unfinished;
  recovered.yielded_to = started->yielded_to;
  recovered.raft = {.term = log.term,
                    .vote = log.vote,
                    .previous = log.previous.index,
                    .previous_term = log.previous.term,
                    .entries = std::move(log.entries),
                    .first_on_disk = log.first_on_disk,
                    .doubtful_tail = log.doubtful_tail};

  SimStoreOptions store_options = options_.store;
  store_options.builder = [] { return std::make_shared<replica::MachineBuilder>(); };
  // As in server/storage_wiring.cc: the server died after it had installed a state.
  store_options.snapshot_at_once = recovered.snapshot_revision + 1 < log.first_on_disk;
  process->store =
      std::make_unique<SimStore>(schedule_, base::Rng(rng_.Next()), std::move(store_options),
                                 std::exchange(data().stored, {}), post);
  process->checked_store = std::make_unique<CheckedStore>(this, process->store.get());
  process->log = std::make_unique<SimLog>(schedule_, base::Rng(rng_.Next()), disk_delay_max_,
                                          std::move(loaded.wal), post);
  process->log->SetDelay(disk_delay_min_, disk_delay_max_);
  if (options_.network != nullptr) {
    process->peers =
        options_.network->Join({.id = host(),
                                .address = AddressOfHost(host()),
                                .post = post,
                                .receive =
                                    [store = process->store.get()](const io::StateMark& mark) {
                                      auto receiver = store->Receive(mark);
                                      return receiver.ok() ? *std::move(receiver) : nullptr;
                                    },
                                .has_certificate = options_.has_certificate});
  }
  replica::Adapters adapters;
  adapters.log = process->log.get();
  adapters.store = process->checked_store.get();
  adapters.peers = process->peers.get();
  adapters.egress = &process->egress;
  adapters.post = post;
  adapters.memory = memory_;
  adapters.namespaces = &process->namespaces;
  adapters.tree_bytes_max = [this] { return tree_bytes_max_; };
  process->worker = std::make_unique<Worker>(this, post);
  adapters.worker = process->worker.get();
  process->replica = std::make_unique<replica::Replica>(
      ReplicaOptions(log.start_count), std::move(recovered), std::move(adapters),
      Observer(&*process->dir), base::Rng(rng_.Next()), schedule_->now());
  process_ = std::move(process);
  ApplyDiskSpace();
  PlanTurn(schedule_->now());
}

void SimServer::Wipe() {
  CHECK(!running());
  disk_ = std::make_unique<SimDisk>();
  data_.clear();
  history_.clear();
  storage_ = model::StorageId(rng_.Next() | 1);
  stop_reason_.clear();
  cluster_ = {};
  if (options_.on_data_lost) options_.on_data_lost(options_.id);
}

void SimServer::Configure(const SimServerOptions& options) {
  CHECK(!running());
  options_.initial = options.initial;
  options_.join = options.join;
  options_.needs_bootstrap = options.needs_bootstrap;
  options_.cluster = options.cluster;
  stop_reason_.clear();
}

SimServer::Image SimServer::TakeImage() const {
  CHECK(running());
  const StoredState& stored = process_->store->stored();
  std::map<model::StorageId, SimData> all = data_;
  all[storage_].stored = stored;
  return {.storage = storage_,
          .disk = disk_->Kill(),
          .data = std::move(all),
          .last = std::max(process_->log->wal().last().index, stored.revision)};
}

void SimServer::StartFrom(const Image& image) {
  CHECK(!running());
  storage_ = image.storage;
  disk_ = image.disk->Kill();
  data_ = image.data;
  history_.clear();
  written_ = {};
  Start();
}

void SimServer::Restore(const Image& image, base::WallTime now) {
  Wipe();
  data() = RestoreData(image.stored(), {}, now);
  CHECK(CreateSimDataDir(disk_.get(), ".", {options_.id, storage_, {}}).ok());
}

bool SimServer::KnowsToBeOld(const Image& image) const {
  return data_.contains(storage_) &&
         std::ranges::any_of(data_.at(storage_).peer_positions, [&](const auto& position) {
           return position.storage == image.storage && position.revision > image.last;
         });
}

bool SimServer::DamageLog(Entries entries) {
  const StoredState& stored = running() ? process_->store->stored() : data().stored;
  const absl::StatusOr<wal::Replayed> log = wal::Replay(disk_.get(), "wal", model::Revision(1), 0);
  if (!log.ok() || stored.wal_reset || log->contents.empty()) return false;
  const wal::Contents& contents = log->contents;
  if (stored.revision <= contents.previous().index || stored.revision > contents.last().index) {
    return false;
  }
  const bool needed = entries == Entries::kNeeded;
  const model::Revision first = needed ? stored.revision + 1 : contents.previous().index + 1;
  const model::Revision end = contents.Find(needed ? contents.last().index : stored.revision).first;
  if (first >= end) return false;
  const wal::BatchPlace place = contents.Find(first + rng_.Below(end - first)).place;
  for (const wal::Segment& segment : log->segments) {
    if (segment.name.first != place.segment) continue;
    // In the header, or in the first bytes of the body.
    disk_->FlipBit("wal/" + segment.name.ToString(),
                   place.offset + rng_.Below(wal::kHeaderBytes + 4), 3);
  }
  return true;
}

bool SimServer::DamageLastBatch() {
  CHECK(!running());
  const absl::StatusOr<wal::Replayed> log = wal::Replay(disk_.get(), "wal", model::Revision(1), 0);
  if (!log.ok() || log->torn || log->contents.empty() || data().stored.wal_reset) return false;
  const wal::Segment& segment = log->segments.back();
  const std::string path = "wal/" + segment.name.ToString();
  const std::unique_ptr<io::File> file = disk_->Open(path, io::OpenMode::kRead).value();
  wal::SegmentReader reader(segment.name, file.get());
  std::optional<wal::SegmentReader::Batch> last;
  while (const auto batch = reader.Next().value()) last = batch;
  if (!last) return false;
  const wal::Contents::Extent& newest = log->contents.Find(log->contents.last().index);
  if (newest.place == wal::BatchPlace{segment.name.first, last->offset}) {
    if (newest.first <= data().stored.revision) return false;
    history_.erase(history_.lower_bound(newest.first), history_.end());
  }
  disk_->FlipBit(path, last->offset + rng_.Below(wal::kHeaderBytes + last->body.size()), 3);
  return true;
}

bool SimServer::DeleteLog() {
  CHECK(!running());
  return data().stored.revision && disk_->DeleteTree("wal").ok();
}

bool SimServer::DamageTree() {
  CHECK(!running());
  for (auto& [key, value] : data().stored.records) {
    if (value.empty()) continue;
    value[rng_.Below(value.size())] ^= 1;
    return true;
  }
  return false;
}

void SimServer::SetDiskDelay(base::Duration delay_max, base::Duration delay_min) {
  disk_delay_min_ = delay_min;
  disk_delay_max_ = delay_max;
  if (running()) process_->log->SetDelay(delay_min, delay_max);
}

void SimServer::SetDiskSpace(DiskSpace space) {
  disk_space_ = space;
  if (running()) ApplyDiskSpace();
}

void SimServer::ApplyDiskSpace() {
  const bool full = disk_space_ != DiskSpace::kEnough;
  const bool exhausted = disk_space_ == DiskSpace::kExhausted;
  process_->store->SetFull(full);
  disk_->SetCapacity(exhausted ? 0 : std::numeric_limits<uint64_t>::max());
  Post(io::DiskSpace{.free_bytes = full ? uint64_t{0} : uint64_t{1} << 40,
                     .reserve_bytes = exhausted ? uint64_t{0} : uint64_t{1} << 20});
}

void SimServer::Kill() { Crash(false); }
void SimServer::LosePower() { Crash(true); }

void SimServer::Crash(bool lose_power) {
  CHECK(running());
  if (options_.network != nullptr) options_.network->Leave(host(), lose_power);
  data().stored = process_->store->Crash();
  process_.reset();
  disk_ = lose_power ? disk_->Crash(&rng_) : disk_->Kill();
}

void SimServer::Post(io::Event event) {
  if (!running()) return;
  process_->inbox.push_back(std::move(event));
  PlanTurn(schedule_->now());
}

// Only the earliest planned turn counts; later ones find that next_turn has changed.
void SimServer::PlanTurn(base::Instant at) {
  at = std::max({at, schedule_->now(), paused_until_});
  if (at >= process_->next_turn) return;
  process_->next_turn = at;
  schedule_->At(at, [this, number = process_->number, at] {
    if (process_ == nullptr || process_->number != number || process_->next_turn != at) return;
    process_->next_turn = base::kNever;
    if (schedule_->now() < paused_until_) {
      PlanTurn(paused_until_);
    } else {
      Turn();
    }
  });
}

void SimServer::Turn() {
  ++turns_;
  Process* const process = process_.get();
  std::vector<io::Event> events = std::exchange(process->inbox, {});
  for (io::Event& event : events) {
    if (std::holds_alternative<io::JobDone>(event)) process->worker->Finish();
    process->replica->Handle(schedule_->now(), Wall(), std::move(event));
  }
  process->replica->Flush(schedule_->now(), Wall());
  if (!stop_reason_.empty()) return Kill();
  if (restarting()) {
    Kill();
    if (options_.restart_time == base::Duration(0)) return Start();
    return schedule_->After(options_.restart_time, [this, number = incarnation_] {
      if (number == incarnation_ && restarting()) Start();
    });
  }
  if (!process->set_aside.empty() && gauges().not_serving.empty()) {
    CHECK(store::DeleteSetAside(disk_.get(), std::exchange(process->set_aside, {})).ok());
    if (options_.on_repaired) options_.on_repaired(options_.id);
  }
  const base::Instant next = process->replica->NextDeadline();
  if (next == base::kNever) return;
  // A core that is always due at once would stop virtual time.
  PlanTurn(std::max(next, schedule_->now() + std::chrono::microseconds(100)));
}

void SimServer::Applied(const io::StoreWrite& write) {
  if (options_.on_applied) options_.on_applied(options_.id, write);
  if (write.changes != nullptr && write.changes->changes.front().path != model::kConfigPath) {
    written_ = std::max(written_, write.revision);
  }
  const auto [place, fresh] =
      history_.try_emplace(write.revision, Record{write.digest, write.changes});
  if (fresh) return;
  CHECK(place->second.digest == write.digest);
  CHECK(Same(place->second.changes.get(), write.changes.get()));
}

SimStore* SimServer::store() {
  CHECK(running());
  return process_->store.get();
}

const replica::Replica& SimServer::replica() const {
  CHECK(running());
  return *process_->replica;
}

const io::SharedNamespaces& SimServer::namespaces() const {
  CHECK(running());
  return process_->namespaces;
}

replica::Gauges SimServer::gauges() const { return replica().gauges(); }

}  // namespace pando::sim
