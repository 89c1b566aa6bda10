#include "sim/cluster.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/cluster_run.h"

namespace pando::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr base::Duration kSafetyPhase = seconds(60);
constexpr base::Duration kLivenessPhase = seconds(60);
constexpr uint64_t kHistoryTriesMax = 200'000;
constexpr size_t kCallsMin = 300;
constexpr size_t kFaultsMin = 10;
constexpr model::ClusterId kConfiguredCluster{0xfeed'0000'0000'0002};
// If the servers' timings differ, the slow ones have this many times the default election timeout.
constexpr int kSlowTimingFactor = 4;

}  // namespace

Cluster::Cluster(uint64_t seed, TraceLine trace)
    : seed_(seed),
      rng_(seed),
      trace_(std::move(trace)),
      truth_(&schedule_),
      network_(&schedule_, base::Rng(rng_.Next()), {}) {
  faults_.delay_max = std::chrono::microseconds(rng_.Between(100, 20'000));
  if (rng_.Chance(600)) {
    faults_.drop = rng_.Below(60);
    faults_.duplicate = rng_.Below(60);
    faults_.reorder = rng_.Below(100);
    faults_.break_channel = rng_.Below(4);
  }
  network_.SetFaults(faults_);
  network_.SetProbe([this](model::ServerId from, model::ServerId to, const io::PeerMessage& said) {
    if (const auto* message = std::get_if<raft::Message>(&said)) OnMessageSent(from, to, *message);
  });
  common_.network = &network_;
  common_.wal_segment_bytes = uint64_t{16} << 10;
  common_.disk_delay_max = milliseconds(rng_.Between(1, 15));
  common_.store.interval = milliseconds(rng_.Between(20, 800));
  common_.store.snapshot_revisions = rng_.Between(10, 1'000);
  common_.store.changes_bytes_max = size_t{1} << rng_.Between(11, 20);
  common_.store.scan_chunk_bytes = size_t{1} << rng_.Between(8, 14);
  if (seed % 5 == 0) common_.store.windows_per_tree_write = 4;
  common_.raft.tail_bytes_max = rng_.Between(1, 400) * 200;
  common_.raft.append_bytes_max = size_t{1} << rng_.Between(8, 20);
  // Most ensembles are founded as `pando init` does it, and the others without --cluster-id.
  common_.needs_bootstrap = true;
  if (seed % 4 != 3) common_.cluster = kConfiguredCluster;
  // In some runs, all servers begin with the last release's version and are upgraded one by one.
  common_.machine_version_max = rng_.Chance(750) ? kNewVersion : kPreviousVersion;
  common_.self_repair = rng_.Chance(900);
  // In some runs every request is a job for the worker, in others those that touch several nodes.
  if (rng_.Chance(500)) common_.long_job_cost = rng_.Between(1, 3);
  common_.stall_timeout = milliseconds(rng_.Between(2'000, 10'000));
  timings_differ_ = rng_.Chance(300);
  if (timings_differ_) common_.stall_timeout += kSlowTimingFactor * common_.raft.election_max;
  voter_crash_chance_ = rng_.Chance(300) ? rng_.Between(20, 200) : 0;
  for (uint64_t& weight : weights_) weight = rng_.Chance(700) ? rng_.Between(1, 10) : 0;
  weights_[static_cast<size_t>(Fault::kKill)] += 3;
  fault_pause_max_ = milliseconds(rng_.Between(2'000, 7'000));

  context_.schedule = &schedule_;
  context_.truth = &truth_;
  context_.pick = [this] { return Pick(); };
  context_.history = &history_;
  if (trace_) context_.trace = [this](const std::string& line) { Trace(line); };
  operator_ = std::make_shared<Operator>(&schedule_, [this] { return Pick(); });
  for (auto& hasty : hasty_) {
    hasty = std::make_shared<Operator>(&schedule_, [this] {
      SimServer* const leader = Leader();
      return leader == nullptr ? Pick() : leader;
    });
  }

  const uint64_t size = rng_.Between(1, 5);
  for (uint64_t id = 1; id <= size; ++id) initial_.emplace_back(id);
  for (uint64_t id = 1; id <= size; ++id) AddServer(Joins::kNo);
  Bootstrap();
}

void Cluster::Bootstrap() {
  if (is_founded_) return;
  AskForBootstrap(Pick());
  schedule_.After(seconds(2), [this] { Bootstrap(); });
}

void Cluster::AskForBootstrap(SimServer* server) {
  io::RequestBatch batch;
  batch.sink = operator_;  // It ignores the reply, whose tag it does not know.
  batch.requests.push_back(
      {.tag = UINT64_MAX, .deadline = schedule_.now() + seconds(2), .body = io::Bootstrap{}});
  server->Post(std::move(batch));
}

void Cluster::Trace(const std::string& line) {
  if (trace_) {
    trace_(absl::StrCat(schedule_.now().since_start.count() / 1'000, " us  ", line));
  }
}

raft::Config Cluster::ChooseTiming(uint64_t slow_chance) {
  raft::Config config = common_.raft;
  if (timings_differ_ && rng_.Chance(slow_chance)) {
    config.election_min *= kSlowTimingFactor;
    config.election_max *= kSlowTimingFactor;
  }
  return config;
}

Cluster::Server& Cluster::AddServer(Joins joins) {
  const model::ServerId id(servers_.size() + 1);
  SimServerOptions options = common_;
  options.id = id;
  if (joins != Joins::kNo) {
    options.machine_version_max = kNewVersion;
    options.initial.clear();
    options.join = Ids();
    options.joins_as_voter = joins == Joins::kAsVoter;
  } else {
    options.initial = initial_;
  }
  options.raft = ChooseTiming(1'000);
  options.wall_offset = milliseconds(rng_.Below(2'000));
  options.on_applied = [this](model::ServerId server, const io::StoreWrite& write) {
    truth_.Applied(server, write);
  };
  options.on_data_lost = [this](model::ServerId server) { OnDataLost(server); };
  options.on_repaired = [this](model::ServerId server) { OnRepaired(server); };
  if (trace_) {
    options.on_event = [this](model::ServerId server, const std::string& event) {
      Trace(absl::StrCat("server ", server.value(), ": ", event));
    };
  }
  Server& server = servers_[id];
  server.server = std::make_unique<SimServer>(&schedule_, base::Rng(rng_.Next()), options);
  server.server->Start();
  return server;
}

std::vector<model::ServerId> Cluster::Ids() const {
  std::vector<model::ServerId> ids;
  for (const auto& [id, server] : servers_) ids.push_back(id);
  return ids;
}

// --- Choosing servers ---------------------------------------------------------------------------

SimServer* Cluster::Pick() {
  std::vector<SimServer*> some;
  for (auto& [id, server] : servers_) {
    if (!server.removed && !server.wiped) some.push_back(server.server.get());
  }
  return some[rng_.Below(some.size())];
}

// Returns null if no server is running.
SimServer* Cluster::PickRunning() {
  std::vector<SimServer*> some;
  for (auto& [id, server] : servers_) {
    if (server.server->running() && !server.removed) some.push_back(server.server.get());
  }
  return some.empty() ? nullptr : some[rng_.Below(some.size())];
}

SimServer* Cluster::Leader() {
  SimServer* leader = nullptr;
  for (auto& [id, server] : servers_) {
    SimServer* const one = server.server.get();
    if (!one->running() || one->replica().raft().role() != raft::Role::kLeader) continue;
    if (leader == nullptr || one->replica().raft().term() > leader->replica().raft().term()) {
      leader = one;
    }
  }
  return leader;
}

size_t Cluster::Voters() {
  SimServer* const leader = Leader();
  if (leader == nullptr) return 0;
  size_t voters = 0;
  for (const model::Member& member : leader->replica().raft().membership().members) {
    voters += member.role == model::Member::Role::kVoter;
  }
  return voters;
}

// According to the leader.
bool Cluster::IsMember(model::ServerId id) {
  SimServer* const leader = Leader();
  return leader != nullptr && leader->replica().raft().membership().Find(id) != nullptr;
}

// True if one member may lose its data for good: a majority keeps its data.
bool Cluster::CanLoseMember() {
  if (Voters() < 3 || servers_.size() >= kServersMax || !OperatorsAreIdle()) return false;
  for (const auto& [id, server] : servers_) {
    if (server.removed) continue;
    if (server.lost() || server.repairing || server.leaving || server.lost_tail ||
        server.rolled_back_in != 0) {
      return false;
    }
  }
  return true;
}

bool Cluster::OperatorsAreIdle() const {
  return operator_->idle() && hasty_[0]->idle() && hasty_[1]->idle();
}

// --- After every event --------------------------------------------------------------------------

void Cluster::Check() {
  for (auto& [id, server] : servers_) {
    const std::string& why = server.server->stop_reason();
    if (!why.empty() && !server.wiped && !server.damaged) {
      FailInvariant(absl::StrCat("server ", id.value(), " has stopped for no reason: ", why));
    }
    if (!server.server->running()) continue;
    const replica::Replica& replica = server.server->replica();
    if (replica.raft().membership().Find(kIntruder) != nullptr) {
      FailInvariant("a server has joined without a certificate, and nobody has added it");
    }
    invariants_.Check(id, replica.raft(), committed_before_);
    if (replica.raft().role() == raft::Role::kLeader) {
      truth_.CheckLeader(id, replica.raft().term());
      CheckRepairs(replica.raft());
      totals_.terms = std::max(totals_.terms, replica.raft().term().value());
    }
    is_founded_ = is_founded_ || replica.machine().cluster();
    if (server.repairing) {
      const model::Member* self = replica.machine().membership().Find(id);
      server.repairing =
          self == nullptr || self->storage != server.server->storage() || self->becomes_voter;
      totals_.repaired += !server.repairing;
    }
    if (server.lost_tail && !replica.raft().doubts_tail()) {
      server.lost_tail = !server.server->gauges().not_serving.empty();
    }
    truth_.CheckState(id, replica.machine().applied(), replica.machine().digest());
    if (replica.machine().version() > server.server->machine_version_max()) {
      FailInvariant(absl::StrCat("the machine is too new for server ", id.value()));
    }
  }
  CheckOneHolder(lock_clients_);
  if (committed_before_ != truth_.last()) CheckHoldersHavePlaces(lock_clients_, truth_);
  committed_before_ = truth_.last();
}

void Cluster::OnMessageSent(model::ServerId from, model::ServerId to,
                            const raft::Message& message) {
  if (!servers_.contains(from)) return;  // a clone or an impostor
  invariants_.OnMessageSent(from, servers_.at(from).server->storage(), to, message);
  const auto* vote = std::get_if<raft::VoteReply>(&message);
  if (vote == nullptr || !vote->granted || vote->pre_vote || healing_) return;
  if (!rng_.Chance(voter_crash_chance_)) return;
  // After the current turn of the server.
  schedule_.After({}, [this, &server = servers_.at(from)] {
    if (!server.server->running()) return;
    ++totals_.faults[static_cast<size_t>(Fault::kPowerLoss)];
    Trace(absl::StrCat("server ", server.server->id().value(), " has voted, and dies"));
    server.server->LosePower();
    Restart(server, milliseconds(rng_.Between(1, 200)));
  });
}

void Cluster::Step(base::Instant until) {
  while (schedule_.Step(until)) Check();
}

// --- After the faults ---------------------------------------------------------------------------

void Cluster::Heal() {
  healing_ = true;
  Trace("heal");
  network_.SetFaults({});
  network_.UnblockAll();
  // Data that was queued on a narrow link would arrive at that link's speed, which may take
  // minutes.
  network_.BreakCongested(seconds(5));
  context_.quick = true;
  if (!impostors_.empty() && impostors_.back()->running()) impostors_.back()->Kill();
  for (auto& [id, server] : servers_) {
    server.server->SetDiskDelay(milliseconds(2));
    server.server->SetDiskSpace(SimServer::DiskSpace::kEnough);
    server.server->SetJobDelay({}, milliseconds(1));
    server.server->SetTreeBytesMax(0);
    server.server->SetOutOfDescriptors(false);
    Restart(server, milliseconds(rng_.Below(100)));
  }
}

bool Cluster::Converged() {
  if (!OperatorsAreIdle() || Leader() == nullptr) return false;
  const model::Revision applied = Leader()->replica().machine().applied();
  if (applied < context_.acknowledged || applied != truth_.last()) return false;
  for (const model::Member& member : Leader()->replica().raft().membership().members) {
    const Server& server = servers_.at(member.id);
    const SimServer* const one = server.server.get();
    if (!one->running() || one->replica().machine().applied() != applied) return false;
    if (one->incarnation() == server.rolled_back_in) return false;  // it must be stopped
    if (!one->gauges().not_serving.empty() || server.repairing || member.becomes_voter)
      return false;
  }
  const replica::Gauges gauges = Leader()->gauges();
  if (gauges.voters_healthy + gauges.learners_healthy != gauges.members) return false;
  if (multiplexed_->seen() < applied) return false;
  return std::all_of(watchers_.begin(), watchers_.end(),
                     [&](const auto& watcher) { return watcher->seen() >= applied; });
}

// A second process on a copy of a running member's data must stop, and change nothing.
void Cluster::CheckCloneIsRefused() {
  SimServer* const leader = Leader();
  const model::Membership members = leader->replica().raft().membership();
  if (members.members.size() < 2 || !rng_.Chance(300)) return;
  ++totals_.faults[static_cast<size_t>(Fault::kClone)];
  const model::Term term = leader->replica().raft().term();
  SimServerOptions options = common_;
  options.id = members.members[rng_.Below(members.members.size())].id;
  options.host = model::ServerId(100);
  options.initial.clear();
  options.machine_version_max = kNewVersion;
  clone_ = std::make_unique<SimServer>(&schedule_, base::Rng(rng_.Next()), options);
  clone_->StartFrom(servers_.at(options.id).server->TakeImage());
  Step(schedule_.now() + seconds(3));
  const std::string clone = absl::StrCat("a clone of server ", options.id.value());
  if (clone_->running()) FailInvariant(absl::StrCat(clone, " goes on running", Describe()));
  if (Leader() != leader || leader->replica().raft().term() != term) {
    FailInvariant(absl::StrCat(clone, " has disturbed the leader", Describe()));
  }
  if (leader->replica().raft().membership().Find(options.id)->peer_address !=
      members.Find(options.id)->peer_address) {
    FailInvariant(absl::StrCat(clone, " has taken its place", Describe()));
  }
}

// A server that was cut off must not disturb the others when it comes back (pre-vote, Raft thesis
// 9.6).
void Cluster::CheckPreVote() {
  if (Voters() < 3) return;
  SimServer* const leader = Leader();
  const model::Term term = leader->replica().raft().term();
  SimServer* away = leader;
  while (away == leader) away = PickRunning();
  for (const model::ServerId id : Ids()) {
    network_.Block(away->id(), id);
    network_.Block(id, away->id());
  }
  Step(schedule_.now() + seconds(2));
  network_.UnblockAll();
  Step(schedule_.now() + seconds(1));
  if (Leader() == leader && leader->replica().raft().term() == term) return;
  FailInvariant(absl::StrCat("server ", away->id().value(), " was away, and disturbed its leader ",
                             leader->id().value(), Describe()));
}

// A leader that receives nothing must step down, even if all others still receive its messages
// (check-quorum, Raft thesis 6.2).
void Cluster::CheckLeaderStepsDown() {
  if (Voters() < 3) return;
  SimServer* const leader = Leader();
  const model::Term term = leader->replica().raft().term();
  for (const model::ServerId id : Ids()) network_.Block(id, leader->id());
  Step(schedule_.now() + seconds(3) * (timings_differ_ ? kSlowTimingFactor : 1));
  network_.UnblockAll();
  if (Leader() != nullptr && Leader()->replica().raft().term() > term) return;
  FailInvariant(
      absl::StrCat("leader ", leader->id().value(), " hears nobody, and leads on", Describe()));
}

std::string Cluster::Describe() {
  std::string text =
      absl::StrCat("; last ", truth_.last().value(), ", told ", context_.acknowledged.value(),
                   ", operator ", OperatorsAreIdle() ? "idle" : "busy");
  for (const auto& watcher : watchers_) {
    absl::StrAppend(&text, ", a watcher is at ", watcher->seen().value());
  }
  absl::StrAppend(&text, ", the multiplexed one at ", multiplexed_->seen().value());
  for (const auto& client : clients_) absl::StrAppend(&text, ", client done ", client->done());
  for (auto& [id, server] : servers_) {
    absl::StrAppend(&text, "\n  server ", id.value(), ": ", server.removed ? "removed " : "",
                    server.wiped ? "wiped " : "", server.repairing ? "repairing " : "",
                    server.leaving ? "leaving " : "", server.server->stop_reason());
    if (!server.server->running()) continue;
    const replica::Gauges gauges = server.server->gauges();
    absl::StrAppend(&text, raft::RoleName(gauges.role), " term ", gauges.term.value(),
                    " committed ", gauges.committed.value(), " applied ", gauges.applied.value(),
                    " stored ", gauges.stored.value(), " (", gauges.not_serving, ")");
    for (const model::Member& member : server.server->replica().raft().membership().members) {
      absl::StrAppend(&text, " ", member.id.value(),
                      member.role == model::Member::Role::kVoter ? "" : "?");
    }
  }
  return text;
}

// --- The run ------------------------------------------------------------------------------------

// An administrator, two clients that get and lose roles, and one that never has any.
void Cluster::StartTenants() {
  const model::Identity outsider{"digest", "eve:3"};
  tenants_.push_back(std::make_shared<Tenant>(&context_, base::Rng(rng_.Next()), outsider,
                                              Tenant::Job::kAdminister));
  std::vector<model::Identity> identities = TenantIdentities();
  identities.push_back(outsider);
  for (const model::Identity& identity : identities) {
    tenants_.push_back(
        std::make_shared<Tenant>(&context_, base::Rng(rng_.Next()), identity, Tenant::Job::kUse));
    tenant_watchers_.push_back(
        std::make_unique<TenantWatcher>(&context_, base::Rng(rng_.Next()), identity));
  }
  for (const auto& tenant : tenants_) tenant->Start();
  for (const auto& watcher : tenant_watchers_) watcher->Start();
}

// With every fourth seed, two more clients use one of ZooKeeper's recipes, and all delete the path.
void Cluster::StartLockClients() {
  const bool is_mixed = seed_ % 4 == 3;
  for (int i = 0; i < (is_mixed ? 5 : 3); ++i) {
    LockClient::Habits habits{.uses_claims = rng_.Chance(300),
                              .keeps_place = i != 0,
                              .stays_at_its_server = rng_.Chance(500),
                              .session_timeout = milliseconds(rng_.Between(1'500, 4'000)),
                              .deletes_path = is_mixed};
    if (i >= 3) habits.recipe = static_cast<ForeignRecipe>(seed_ / 4 % 3);
    lock_clients_.push_back(
        std::make_shared<LockClient>(&context_, base::Rng(rng_.Next()), habits));
    lock_clients_.back()->Start();
  }
}

ClusterTotals Cluster::Run() {
  Trace(absl::StrCat(initial_.size(), " servers"));
  const uint64_t clients = rng_.Between(3, 6);
  for (uint64_t i = 0; i < clients; ++i) {
    clients_.push_back(std::make_shared<ClusterClient>(&context_, base::Rng(rng_.Next()), i + 1));
    clients_.back()->Start();
  }
  watchers_.push_back(
      std::make_unique<Watcher>(&context_, base::Rng(rng_.Next()), Watcher::Everything()));
  for (uint64_t i = rng_.Between(1, 3); i > 0; --i) {
    std::vector<model::WatchTarget> targets = Watcher::Some(&rng_);
    watchers_.push_back(
        std::make_unique<Watcher>(&context_, base::Rng(rng_.Next()), std::move(targets)));
  }
  for (const auto& watcher : watchers_) watcher->Start();
  multiplexed_ = std::make_unique<MultiplexedWatcher>(&context_, base::Rng(rng_.Next()));
  multiplexed_->Start();
  for (int i = 0; i < 2; ++i) {
    lanes_.push_back(std::make_shared<LaneWriter>(&context_, base::Rng(rng_.Next())));
    lanes_.back()->Start();
  }
  mover_ = std::make_shared<SessionMover>(&context_, base::Rng(rng_.Next()));
  mover_->Start();
  lister_ = std::make_shared<Lister>(&context_, base::Rng(seed_));
  lister_->Start();
  if (seed_ % 3 == 0) StartTenants();
  StartLockClients();
  if (timings_differ_) schedule_.After(seconds(6), [this] { LowerTimingsButTheLeaders(); });
  schedule_.After(seconds(timings_differ_ ? 12 : 2), [this] { Nemesis(); });
  ReplaceLostMembers();
  const auto faults = [this] {
    uint64_t sum = 0;
    for (const uint64_t count : totals_.faults) sum += count;
    return sum;
  };
  // Run until the minimum time, number of faults and number of calls are all reached.
  do {
    Step(schedule_.now() + kSafetyPhase / 4);
  } while (schedule_.now() < base::Instant{kSafetyPhase} || faults() < kFaultsMin ||
           context_.calls < kCallsMin);

  // From here on faults only end; no new ones begin.
  Heal();
  std::vector<uint64_t> done;
  for (const auto& client : clients_) done.push_back(client->done());
  const base::Instant deadline = schedule_.now() + kLivenessPhase;
  const auto grants = [this] {
    uint64_t sum = 0;
    for (const auto& client : lock_clients_) sum += client->grants();
    return sum;
  };
  const auto served = [&, granted = grants()] {
    if (grants() == granted) return false;
    for (size_t i = 0; i < clients_.size(); ++i) {
      if (clients_[i]->done() < done[i] + 3) return false;
    }
    return true;
  };
  while (!served() || !OperatorsAreIdle()) {
    if (schedule_.now() >= deadline)
      FailInvariant("no liveness: clients are not served" + Describe());
    Step(schedule_.now() + milliseconds(200));
  }
  for (const auto& client : clients_) client->Stop();
  for (const auto& lane : lanes_) lane->Stop();
  mover_->Stop();
  lister_->Stop();
  for (const auto& client : lock_clients_) client->Stop();
  for (const auto& tenant : tenants_) tenant->Stop();
  while (!Converged()) {
    if (schedule_.now() >= deadline + kLivenessPhase) {
      FailInvariant("no liveness: not converged" + Describe());
    }
    Step(schedule_.now() + milliseconds(200));
  }
  CheckCloneIsRefused();
  CheckPreVote();
  CheckLeaderStepsDown();
  CheckNothingIsFoundedAnew();

  for (const auto& client : clients_) client->Abandon();
  // A write without a known outcome took effect when its unique data was written, or never. For a
  // Delete there is no way to tell.
  for (Call& call : history_) {
    if (call.outcome) continue;
    for (const auto* steps : {&call.then_steps, &call.else_steps}) {
      for (const Call::Step& step : *steps) {
        const auto written = truth_.WrittenAt(step.data);
        if (written) call.returned = *written;
      }
    }
  }
  std::erase_if(history_, [](const Call& call) {
    return !call.outcome && call.returned == base::kNever && !call.then_steps[0].data.empty();
  });
  const Linearizability verdict = CheckLinearizable(history_, kHistoryTriesMax);
  if (verdict.verdict == Linearizability::Verdict::kNo) {
    FailInvariant("the history is not linearizable: " + verdict.report);
  }

  totals_.seeds = 1;
  totals_.calls = context_.calls;
  for (const auto& client : clients_) totals_.calls_done += client->done();
  totals_.history_calls = history_.size();
  totals_.history_given_up = verdict.verdict == Linearizability::Verdict::kGaveUp;
  totals_.revisions = truth_.last().value();
  const NetworkTotals& network = network_.totals();
  totals_.messages = network.sent;
  totals_.dropped = network.dropped;
  totals_.duplicated = network.duplicated;
  totals_.reordered = network.reordered;
  totals_.channels_broken = network.channels_broken;
  totals_.snapshots = network.snapshots_sent;
  totals_.snapshots_broken = network.snapshots_broken;
  for (const auto& watcher : watchers_) totals_.streams += watcher->resumed();
  totals_.denials = context_.denials;
  totals_.moves = mover_->moves();
  for (const auto& [id, server] : servers_) totals_.turns += server.server->turns();
  totals_.virtual_ms = static_cast<uint64_t>(schedule_.now().since_start.count() / 1'000'000);
  return totals_;
}

ClusterTotals RunCluster(uint64_t seed, TraceLine trace) {
  return Cluster(seed, std::move(trace)).Run();
}

}  // namespace pando::sim
