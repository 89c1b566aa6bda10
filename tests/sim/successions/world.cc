#include "sim/successions/world.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/lineage.h"
#include "model/machine_version.h"
#include "sim/testing/calls.h"
#include "sim/truth.h"
#include "store/lineage_file.h"

namespace pando::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr model::ClusterId kConfiguredId{0x1234'5678'9abc'def1};
constexpr milliseconds kCheckInterval(100);
// A request that a command has sent before its end takes effect within this time.
constexpr milliseconds kCallTimeMax(300);
// Within this time, an unfinished successor is abandoned and all servers have called each other.
constexpr seconds kSettleTimeMax(16);
constexpr uint64_t kAdviceMax = 4;

base::WallTime FoundingOf(const SimServer& server) {
  return server.replica().machine().StatOf("/").value_or(model::Stat()).ctime;
}

// Returns the id and the founding of the server's ensemble, and of all that commands have replaced
// by it.
std::set<std::pair<model::ClusterId, uint64_t>> LineOf(SimServer* server) {
  std::set<std::pair<model::ClusterId, uint64_t>> line = {
      {server->replica().machine().cluster(), static_cast<uint64_t>(FoundingOf(*server).ms)}};
  const model::Lineage lineage = store::ReadLineage(server->disk()).value();
  for (const model::Predecessor& one : lineage.predecessors) line.emplace(one.cluster, one.founded);
  return line;
}

}  // namespace

World::World(Options options)
    : options_(std::move(options)),
      rng_(options_.seed),
      network_(&schedule_, base::Rng(rng_.Next()), options_.network) {
  network_.RouteByAddress();
  const auto error_max = static_cast<uint64_t>(options_.clock_error_max.count());
  for (uint64_t id = 1; id <= kHosts; ++id) {
    hosts_[id] = {
        .number = model::ServerId(id),
        .clock_error = base::Duration(rng_.Below(2 * error_max + 1)) - options_.clock_error_max};
  }
  KeepWriting();
}

void World::Trace(const std::string& line) const {
  if (options_.trace)
    options_.trace(absl::StrCat(schedule_.now().since_start / milliseconds(1), " ms: ", line));
}

World::Volume* World::NewVolume(uint64_t id, model::ServerId host, model::ServerId advertised_host,
                                const std::function<void(SimServerOptions*)>& adjust) {
  Volume* const volume = volumes_.emplace_back(std::make_unique<Volume>()).get();
  SimServerOptions options{.id = model::ServerId(id),
                           .initial = {model::ServerId(1), model::ServerId(2), model::ServerId(3)}};
  options.needs_bootstrap = true;
  if (options_.has_id) options.cluster = kConfiguredId;
  options.network = &network_;
  if (hosts_.contains(id)) options.wall_offset = hosts_.at(id).clock_error;
  options.host = host;
  options.advertised_host = advertised_host;
  options.restart_time = milliseconds(50);
  options.on_applied = [volume](model::ServerId, const io::StoreWrite& write) {
    if (write.changes != nullptr) volume->applied.emplace(write.changes->changes.front().path);
  };
  options.on_data_lost = [this, volume](model::ServerId) { OnDataLost(volume); };
  if (options_.trace) {
    options.on_event = [this, volume](model::ServerId server, const std::string& event) {
      Trace(absl::StrCat(volume->is_clone ? "the copy of server " : "server ", server.value(), ": ",
                         event));
    };
  }
  if (adjust) adjust(&options);
  volume->server = std::make_unique<SimServer>(&schedule_, base::Rng(rng_.Next()), options);
  return volume;
}

void World::Found() {
  Trace("the operator founds an ensemble");
  for (auto& [id, host] : hosts_) {
    if (host.volume != nullptr) PowerOff(id);
    host.volume = NewVolume(id, host.number, {});
  }
  guarded_.clear();
  acknowledged_.clear();
  acknowledged_revision_max_ = {};
  handovers_.clear();
  foreign_ = founders_;
  for (const auto& [id, host] : hosts_) PowerOn(id);
  for (int attempt = 0; attempt < 5 && !AwaitWhole(seconds(1)); ++attempt) {
    Ask(1, {.body = io::Bootstrap{}});
  }
  if (!AwaitWhole(kSettleTimeMax)) FailInvariant("the ensemble has not formed");
  WriteAt(1);
  RunFor(seconds(1));
  backup_ = server(1).TakeImage();
  founded_ = FoundingOf(server(1));
  for (const auto& [id, host] : hosts_) founders_.insert(server(id).storage());
}

void World::RunFor(base::Duration duration) {
  const base::Instant end = schedule_.now() + duration;
  while (schedule_.now() < end) {
    schedule_.RunFor(std::min<base::Duration>(kCheckInterval, end - schedule_.now()));
    CheckUndisturbed();
    CheckRoles();
    CheckHandovers();
  }
}

// --- Hosts --------------------------------------------------------------------------------------

model::ClusterId World::ClusterOf(const SimServer& server) {
  return server.running() ? server.replica().machine().cluster() : model::ClusterId();
}

bool World::Serves(uint64_t id) const {
  return server(id).running() && server(id).gauges().not_serving.empty();
}

bool World::IsWhole() const {
  return std::ranges::all_of(hosts_, [this](const auto& host) {
    const SimServer& one = server(host.first);
    if (!Serves(host.first) || host.second.is_cut_off || ClusterOf(one) != ClusterOf(server(1)))
      return false;
    const std::vector<model::Member>& members = one.replica().machine().membership().members;
    return members.size() == kHosts && std::ranges::all_of(members, [this](const auto& member) {
             return member.role == model::Member::Role::kVoter &&
                    member.storage == server(member.id.value()).storage() &&
                    member.peer_address == AddressOfHost(hosts_.at(member.id.value()).number);
           });
  });
}

bool World::AwaitWhole(base::Duration time_max) {
  const base::Instant end = schedule_.now() + time_max;
  while (!IsWhole() && schedule_.now() < end) RunFor(kCheckInterval);
  return IsWhole();
}

void World::PowerOff(uint64_t id) {
  if (!IsOn(id)) return;
  Trace(absl::StrCat("host ", id, " loses power"));
  constexpr uint64_t kOperationsOfExchangeMax = 50;
  if (server(id).running()) return server(id).LosePower();
  server(id).LosePowerInRestart(rng_.Below(kOperationsOfExchangeMax));
}

void World::PowerOn(uint64_t id) {
  if (IsOn(id) || !server(id).stop_reason().empty()) return;
  Trace(absl::StrCat("host ", id, " starts"));
  server(id).Start();
}

void World::SetCutOff(uint64_t id, bool is_cut_off) {
  if (std::exchange(hosts_.at(id).is_cut_off, is_cut_off) == is_cut_off) return;
  Trace(absl::StrCat("host ", id, is_cut_off ? " is cut off" : " is connected again"));
  ApplyPartitions();
}

void World::ApplyPartitions() {
  std::map<model::ServerId, uint64_t> sides;
  for (const auto& [id, host] : hosts_) sides[host.number] = host.is_cut_off;
  for (const Volume* const clone : clones_) {
    const model::ServerId number = clone->server->host();
    sides[number] = isolated_clones_.contains(number) ? number.value() : 0;
  }
  for (const auto& [from, from_side] : sides) {
    for (const auto& [to, to_side] : sides)
      from_side == to_side ? network_.Unblock(from, to) : network_.Block(from, to);
  }
}

void World::ReplaceVolume(uint64_t id, const SimServer::Image* image) {
  const bool others_have_all = IsWhole() && !guarded_.empty();
  if (!others_have_all) {
    for (auto& [path, write] : acknowledged_) write.may_be_destroyed = true;
  }
  PowerOff(id);
  Trace(absl::StrCat("host ", id, " gets ", image != nullptr ? "an old" : "an empty", " volume"));
  Host& host = hosts_.at(id);
  guarded_.erase(host.volume);
  host.volume = NewVolume(id, host.number, {});
  if (image == nullptr) return server(id).Start();
  server(id).StartFrom(*image);
}

bool World::MountOldVolume(const SimServer::Image& image) {
  store::Identity identity;
  CHECK(store::ParseIdentity(io::ReadFile(image.disk->Kill().get(), store::kIdentityFile).value(),
                             &identity));
  if (identity.cluster == ClusterOf(server(1)) && !foreign_.contains(image.storage)) return false;
  ReplaceVolume(identity.server.value(), &image);
  return true;
}

void World::Move(uint64_t id) {
  PowerOff(id);
  Trace(absl::StrCat("the volume of host ", id, " moves to another address"));
  server(id).MoveTo(hosts_.at(id).number = model::ServerId(++last_host_));
  ApplyPartitions();
  PowerOn(id);
}

void World::RemoveMember(uint64_t at, uint64_t id) {
  Trace(absl::StrCat("the operator removes member ", id, " at server ", at));
  Ask(at, {.body = io::Administer{io::RemoveMember{model::ServerId(id)}}});
}

void World::RestoreOnEmptyVolumes(uint64_t joiner) {
  Trace(absl::StrCat("all hosts get empty volumes, and host ", joiner, " has --join"));
  for (auto& [path, write] : acknowledged_) write.may_be_destroyed = true;
  guarded_.clear();
  std::map<uint64_t, SimServerOptions> usual_flags;
  for (auto& [id, host] : hosts_) {
    PowerOff(id);
    host.volume = NewVolume(id, host.number, {}, [&](SimServerOptions* flags) {
      usual_flags[id] = *flags;
      std::erase(flags->initial, model::ServerId(joiner));
      if (id == joiner) flags->join = std::exchange(flags->initial, {});
    });
  }
  for (const auto& [id, host] : hosts_) PowerOn(id);
  RunFor(seconds(1));
  Start({.restores = true});
  AwaitCommands();
  if (!AwaitWhole(kSettleTimeMax))
    FailInvariant("rule 4: the restore has not brought back all votes");
  for (const auto& [id, flags] : usual_flags) {
    PowerOff(id);
    server(id).Configure(flags);
    PowerOn(id);
    AwaitWhole(kSettleTimeMax);
  }
}

void World::RemoveServerWhileItJoins() {
  constexpr uint64_t kId = kHosts + 1;
  Trace("a fourth server joins, and fails at once");
  SimServer& joiner =
      *NewVolume(kId, model::ServerId(++last_host_), {}, [this](SimServerOptions* flags) {
         flags->initial.clear();
         for (const auto& [id, host] : hosts_) flags->join.push_back(host.number);
       })->server;
  const auto is_listed = [this] {
    return std::ranges::any_of(hosts_, [this](const auto& host) {
      return server(host.first).replica().raft().membership().Find(model::ServerId(kId)) != nullptr;
    });
  };
  joiner.Start();
  const base::Instant end = schedule_.now() + kSettleTimeMax;
  while (!is_listed()) {
    if (!schedule_.Step(end)) FailInvariant("the fourth server has not been added");
  }
  joiner.LosePower();
  do {
    RunFor(seconds(1));
    RemoveMember(1, kId);
  } while (!AwaitWhole(seconds(1)) || is_listed());
  removed_.insert(joiner.storage());
  for (const auto& [id, host] : hosts_) {
    PowerOff(id);
    PowerOn(id);
    AwaitWhole(kSettleTimeMax);
  }
  Trace("the fourth server returns");
  joiner.Start();
  RunFor(seconds(3));
  if (joiner.running()) joiner.Kill();
}

// --- Requests -----------------------------------------------------------------------------------

bool World::Ask(uint64_t id, io::Request request) {
  const auto succeeded = std::make_shared<std::optional<bool>>();
  const base::Instant end = request.deadline = schedule_.now() + seconds(4);
  std::make_shared<Calls>(&server(id))
      ->Send(std::move(request), {},
             [succeeded](const model::Reply& reply) { *succeeded = reply.ok(); });
  while (!*succeeded && schedule_.now() < end) RunFor(kCheckInterval);
  return succeeded->value_or(false);
}

void World::SendWrite(uint64_t id, const std::shared_ptr<std::optional<bool>>& outcome) {
  const std::string path = absl::StrCat("/written-", ++writes_sent_);
  model::Command command;
  command.body = model::Create{.path = path};
  SimServer* const to = &server(id);
  std::make_shared<Calls>(to)->Send(
      {.deadline = schedule_.now() + seconds(1), .body = std::move(command)}, {},
      [this, to, path, outcome, sent = schedule_.now()](const model::Reply& reply) {
        *outcome = reply.ok();
        if (!reply.ok() || FoundingOf(*to) != founded_) return;
        Trace(absl::StrCat("server ", to->id().value(), " acknowledges ", path));
        acknowledged_[path] = {.sent = sent, .cluster = ClusterOf(*to)};
        acknowledged_revision_max_ = std::max(acknowledged_revision_max_, reply.revision);
      });
}

bool World::WriteAt(uint64_t id) {
  const auto outcome = std::make_shared<std::optional<bool>>();
  SendWrite(id, outcome);
  for (int i = 0; i < 10 && !*outcome; ++i) RunFor(kCheckInterval);
  return outcome->value_or(false);
}

void World::KeepWriting() {
  schedule_.After(milliseconds(rng_.Between(20, 600)), [this] {
    const uint64_t id = rng_.Between(1, kHosts);
    if (is_writing_ && Serves(id)) SendWrite(id, std::make_shared<std::optional<bool>>());
    if (is_writing_ && Serves(id) && options_.has_sessions) sessions_.Visit(&server(id));
    KeepWriting();
  });
}

// --- Commands -----------------------------------------------------------------------------------

std::shared_ptr<SimCommand> World::Start(Command command) {
  SimCommand::Options options{.lost = std::move(command.lost),
                              .reachable =
                                  [this, side = command.is_cut_off] {
                                    std::vector<SimServer*> servers;
                                    for (const auto& [id, host] : hosts_) {
                                      if (host.is_cut_off == side && server(id).running())
                                        servers.push_back(&server(id));
                                    }
                                    return servers;
                                  },
                              .trace = [this](const std::string& line) { Trace(line); }};
  options.before_call = [this, then = std::move(command.before_call)](SimCommand* running,
                                                                      uint64_t number) {
    if (number == 0 && running->steps()->order()) NoteHandover(*running);
    if (then) then(running, number);
  };
  if (command.restores) options.backup = backup_;
  for (const auto& [id, host] : hosts_) {
    const bool answers = server(id).running() && host.is_cut_off == command.is_cut_off;
    if (command.declares_lost && !answers) options.lost.insert(static_cast<int64_t>(id));
  }
  Trace(absl::StrCat("the operator runs pando ", command.restores ? "restore" : "recover-quorum",
                     " --lost=", absl::StrJoin(options.lost, ",")));
  return commands_.emplace_back(SimCommand::Start(&schedule_, std::move(options)));
}

void World::AwaitCommands() {
  while (std::ranges::any_of(commands_, [](const auto& one) { return !one->result(); }))
    RunFor(kCheckInterval);
}

bool World::Rehearse(uint64_t id, bool restores, bool claims_address) {
  Trace(absl::StrCat("the operator rehearses on a copy of server ", id));
  const model::ServerId number(++last_host_);
  Volume* const clone =
      NewVolume(id, number, claims_address ? hosts_.at(id).number : model::ServerId());
  clone->is_clone = true;
  clones_.push_back(clone);
  isolated_clones_.insert(number);
  ApplyPartitions();
  clone->server->StartFrom(server(id).TakeImage());
  RunFor(seconds(2));
  SimCommand::Options options{.reachable = [clone] {
    return clone->server->running() ? std::vector{clone->server.get()} : std::vector<SimServer*>();
  }};
  if (restores) options.backup = backup_;
  for (const auto& [other, host] : hosts_) {
    if (other != id) options.lost.insert(static_cast<int64_t>(other));
  }
  const std::shared_ptr<SimCommand> command = SimCommand::Start(&schedule_, std::move(options));
  while (!command->result()) RunFor(kCheckInterval);
  return command->succeeded();
}

void World::ConnectClones() {
  Trace("the copies get a route to the hosts");
  isolated_clones_.clear();
  ApplyPartitions();
}

void World::RehearseBackup(uint64_t dead, bool is_offline) {
  PowerOff(dead);
  Trace(absl::StrCat("the operator rehearses the backup, also at the address of host ", dead));
  const uint64_t borrower = rng_.Chance(700) ? dead : rng_.Between(1, kHosts);
  std::map<uint64_t, model::ServerId> numbers;
  for (const auto& [id, host] : hosts_)
    numbers[id] = id == borrower ? hosts_.at(dead).number : model::ServerId(++last_host_);
  const auto route = [&](void (Network::*change)(model::ServerId, model::ServerId)) {
    for (const auto& [id, host] : hosts_) {
      if (id == dead) continue;
      for (const auto& [other, number] : numbers) {
        (network_.*change)(host.number, number);
        (network_.*change)(number, host.number);
      }
    }
  };
  route(&Network::Block);
  std::vector<SimServer*> strangers;
  for (const auto& [id, number] : numbers) {
    Volume* const volume = NewVolume(id, number, {}, [&](SimServerOptions* flags) {
      flags->needs_bootstrap = true;
      for (const auto& [other, at] : numbers)
        flags->mistyped[model::ServerId(other)] = AddressOfHost(at);
    });
    volume->is_clone = true;
    strangers.push_back(volume->server.get());
    if (is_offline) strangers.back()->Restore(backup_, {});
    strangers.back()->Start();
  }
  RunFor(seconds(1));
  if (!is_offline) {
    const auto running = [strangers] {
      std::vector<SimServer*> servers = strangers;
      std::erase_if(servers, [](const SimServer* one) { return !one->running(); });
      return servers;
    };
    const auto command = SimCommand::Start(&schedule_, {.backup = backup_, .reachable = running});
    while (!command->result()) RunFor(kCheckInterval);
  }
  const auto serves = [](const SimServer* one) {
    return one->running() && one->gauges().not_serving.empty();
  };
  for (const base::Instant end = schedule_.now() + kSettleTimeMax;
       !std::ranges::all_of(strangers, serves); RunFor(kCheckInterval)) {
    if (schedule_.now() >= end) FailInvariant("the rehearsal of the backup has failed");
  }
  route(&Network::Unblock);
  RunFor(seconds(5));
  for (SimServer* const one : strangers) {
    if (!one->running() || one->gauges().has_stopped_for_rival)
      FailInvariant("rule 3: the rehearsal of the backup was stopped");
    one->LosePower();
  }
}

// --- The rules ----------------------------------------------------------------------------------

bool World::IsGivenUp(const Write& write, bool only_effective) const {
  return std::ranges::any_of(commands_, [&](const auto& command) {
    const bool counts = command->has_taken_effect() || (!only_effective && command->first());
    return counts && (!command->result() || write.sent <= command->ended_at() + kCallTimeMax);
  });
}

void World::OnDataLost(Volume* volume) {
  for (const std::string& path : std::exchange(volume->applied, {})) {
    const auto write = acknowledged_.find(path);
    if (volume->is_clone || write == acknowledged_.end() || IsGivenUp(write->second, false))
      continue;
    FailInvariant(absl::StrCat("rule 1: server ", volume->server->id().value(), " has given up ",
                               path, ", which was sent after the end of every command"));
  }
}

void World::CheckUndisturbed() {
  for (size_t i = guarded_from_; i < commands_.size(); ++i) {
    if (commands_[i]->has_taken_effect()) guarded_.clear();
    std::erase_if(guarded_,
                  [&](const Volume* one) { return one->server.get() == commands_[i]->first(); });
  }
  for (const Volume* const volume : guarded_) {
    const SimServer& one = *volume->server;
    const bool has_stopped = !one.stop_reason().empty() || one.restarting() ||
                             (one.running() && one.gauges().has_stopped_for_rival);
    if (!has_stopped && one.cluster() == guarded_cluster_) continue;
    FailInvariant(absl::StrCat("rule 3: server ", one.id().value(),
                               " has left its ensemble, although no command has taken effect. ",
                               one.stop_reason()));
  }
  const bool is_quiet = std::ranges::all_of(commands_, [this](const auto& command) {
    return command->result() && schedule_.now() > command->ended_at() + kCallTimeMax;
  });
  if (guarded_.size() == kHosts || !is_quiet || !IsWhole()) return;
  for (const auto& [id, host] : hosts_) guarded_.insert(host.volume);
  guarded_cluster_ = ClusterOf(server(1));
  guarded_from_ = commands_.size();
}

void World::NoteHandover(const SimCommand& command) {
  Handover handover{.command = &command, .revision = {}, .ordered = schedule_.now()};
  if (options_.clock_error_max == base::Duration(0)) handover.revision = acknowledged_revision_max_;
  const cli::SuccessionSteps& steps = *command.steps();
  const model::ClusterId replaced(steps.servers().at(steps.order()->server).cluster());
  const std::shared_ptr<const SessionKeeper::Lease> lease = sessions_.LeaseIn(replaced);
  for (const auto& [id, answer] : steps.servers()) {
    const SimServer& one = server(static_cast<uint64_t>(id));
    if (lease != nullptr && ClusterOf(one) == replaced &&
        one.replica().machine().FindSession(lease->session) != nullptr) {
      handover.lease = lease;
    }
    const auto applied = static_cast<uint64_t>(answer.status.header().revision());
    handover.revision = std::max(handover.revision, model::Revision(applied));
  }
  handovers_.push_back(std::move(handover));
}

void World::CheckHandovers() {
  for (const auto& [id, host] : hosts_) {
    if (handovers_.empty() || !Serves(id)) continue;
    const machine::Machine& state = server(id).replica().machine();
    const auto handover =
        std::ranges::find(handovers_, state.cluster().value(),
                          [](const auto& one) { return one.command->steps()->successor(); });
    if (handover == handovers_.end()) continue;
    if (state.applied() <= handover->revision) {
      FailInvariant(absl::StrCat("rule 5: the revisions have fallen from ",
                                 handover->revision.value(), " to ", state.applied().value()));
    }
    if (const auto& lease = handover->lease; lease != nullptr && schedule_.now() < lease->until) {
      if (!handover->command->declares_lost() || lease->renewed < handover->ordered)
        FailInvariant("rule 6: a successor serves while a client relies on an earlier session");
    }
    handovers_.erase(handover);
  }
}

void World::CheckRoles() const {
  for (const auto& [id, host] : hosts_) {
    if (!server(id).running()) continue;
    for (const model::Member& member : server(id).replica().raft().membership().members) {
      const bool votes = member.role == model::Member::Role::kVoter || member.becomes_voter;
      if (!votes && hosts_.contains(member.id.value()))
        FailInvariant(absl::StrCat("rule 4: server ", member.id.value(), " has lost its vote"));
      if (removed_.contains(member.storage))
        FailInvariant(absl::StrCat("rule 4: the removed server ", member.id.value(), " is back"));
    }
  }
}

void World::CheckOneServes() const {
  // This has the serving cluster for each ensemble of its line.
  std::map<std::pair<model::ClusterId, uint64_t>, model::ClusterId> serving;
  for (const auto& volume : volumes_) {
    SimServer& one = *volume->server;
    if (!one.running() || !one.gauges().not_serving.empty()) continue;
    for (const auto& ensemble : LineOf(&one)) {
      const model::ClusterId other = serving.emplace(ensemble, ClusterOf(one)).first->second;
      if (other == ClusterOf(one)) continue;
      FailInvariant(absl::StrCat("rule 2: the clusters ", model::ClusterIdText(other), " and ",
                                 model::ClusterIdText(ClusterOf(one)), " both serve"));
    }
  }
}

void World::CheckWrites() const {
  const machine::Machine& tree = server(1).replica().machine();
  for (const auto& [path, write] : acknowledged_) {
    const bool is_due = write.cluster == tree.cluster() || !IsGivenUp(write, true);
    if (is_due && !write.may_be_destroyed && !tree.Has(path))
      FailInvariant(absl::StrCat("rule 1: the tree lacks the acknowledged write ", path));
  }
}

uint64_t World::Settle() {
  AwaitCommands();
  Trace("all faults end");
  for (const auto& [id, host] : hosts_) {
    SetCutOff(id, false);
    PowerOn(id);
  }
  ConnectClones();
  RunFor(seconds(3));
  AwaitWhole(kSettleTimeMax);
  CheckOneServes();
  for (Volume* const clone : std::exchange(clones_, {})) {
    if (clone->server->running()) clone->server->Kill();
  }
  // The commands refuse servers of unrelated ensembles, and the manual says to empty those.
  for (const auto& [id, host] : hosts_) {
    const bool is_foreign = ClusterOf(server(id)) && FoundingOf(server(id)) != founded_;
    if (is_foreign || !server(id).stop_reason().empty()) ReplaceVolume(id, nullptr);
  }
  uint64_t advice = 0;
  for (; !AwaitWhole(seconds(5)); ++advice) {
    if (advice == kAdviceMax) FailInvariant("rule 2: the advice does not bring the servers back");
    FollowAdvice();
  }
  const bool was_writing = std::exchange(is_writing_, false);
  RunFor(seconds(1));
  WriteAt(1);
  CheckWrites();
  is_writing_ = was_writing;
  return advice;
}

void World::FollowAdvice() {
  std::map<model::ClusterId, std::set<int64_t>> clusters;
  model::ClusterId kept;
  for (const auto& [id, host] : hosts_) {
    const model::ClusterId cluster = ClusterOf(server(id));
    if (cluster) clusters[cluster].insert(static_cast<int64_t>(id));
    if (Serves(id)) kept = cluster;
  }
  if (kept && clusters.size() == 1) return ReadmitServers();
  if (!clusters.empty() && (!kept || rng_.Chance(300)))
    kept = std::next(clusters.begin(), static_cast<int64_t>(rng_.Below(clusters.size())))->first;
  Command recovery{.restores = false};
  for (const auto& [cluster, ids] : clusters) {
    if (cluster != kept) recovery.lost.insert(ids.begin(), ids.end());
  }
  // An empty server at a new address does not prove that the volume at the old one is gone, so the
  // command asks the operator to say so.
  for (const auto& [id, host] : hosts_) {
    if (ClusterOf(server(id)) || clusters.size() < 2) continue;
    for (const int64_t keeper : clusters.at(kept)) {
      const model::Member* const member = server(static_cast<uint64_t>(keeper))
                                              .replica()
                                              .machine()
                                              .membership()
                                              .Find(model::ServerId(id));
      if (member != nullptr && member->peer_address != AddressOfHost(host.number))
        recovery.lost.insert(static_cast<int64_t>(id));
    }
  }
  const std::shared_ptr<SimCommand> command = Start(std::move(recovery));
  AwaitCommands();
  if (command->succeeded()) return;
  if (clusters.size() > 1) {
    FailInvariant(absl::StrCat("rule 2: the command that decides has failed: ",
                               command->result()->status().message()));
  }
  Start({.restores = true});
  AwaitCommands();
}

// A server that was removed, or that is empty at a new address, has to be added again.
void World::ReadmitServers() {
  uint64_t serving = 1;
  while (!Serves(serving)) ++serving;
  for (const auto& [id, host] : hosts_) {
    if (Serves(id)) continue;
    RemoveMember(serving, id);
    if (ClusterOf(server(id))) ReplaceVolume(id, nullptr);
    const model::Member member{.id = model::ServerId(id),
                               .peer_address = AddressOfHost(host.number),
                               .becomes_voter = true};
    Ask(serving, {.body = io::Administer{io::AddMember{member}}});
    // A server without --cluster-id follows only an ensemble for which someone has vouched.
    Ask(id, {.body = io::FollowSuccessor{{}, ClusterOf(server(serving))}});
  }
}

}  // namespace pando::sim
