// The faults of a run that damage or destroy data, and the checks of its repair.
#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/cluster_run.h"

namespace pando::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

// --- Faults -------------------------------------------------------------------------------------

// Returns how many members may lose their data at once, so that a majority keeps its data.
size_t Cluster::MembersToLose() {
  if (!CanLoseMember()) return 0;
  const raft::Raft& leader = Leader()->replica().raft();
  const bool settled = std::all_of(servers_.begin(), servers_.end(), [&](const auto& one) {
    const SimServer& server = *one.second.server;
    return one.second.removed ||
           (server.running() && server.replica().machine().membership() == leader.membership());
  });
  return settled && common_.self_repair ? (Voters() - 1) / 2 : 1;
}

bool Cluster::DamageSome(Fault fault, base::Duration leader_down) {
  const size_t count_max = MembersToLose();
  bool damaged = false;
  for (size_t i = 0; i < count_max; ++i) {
    SimServer* const one = PickRunning();
    // Founders that are all wiped at once, and that nobody calls in time, form a new ensemble.
    const bool last_founder = i + 1 >= initial_.size() && one->id() <= initial_.back();
    if (fault != Fault::kWipe || !last_founder) damaged |= Damage(servers_.at(one->id()), fault);
  }
  // Before the repair, their votes may be asked for.
  if (SimServer* const leader = Leader(); damaged && leader != nullptr && rng_.Chance(500)) {
    leader->Kill();
    Restart(servers_.at(leader->id()), leader_down);
  }
  return damaged;
}

bool Cluster::Damage(Server& server, Fault fault) {
  SimServer* const one = server.server.get();
  const model::StorageId before = one->storage();
  if (rng_.Chance(500)) {
    one->Kill();
  } else {
    one->LosePower();
  }
  bool damaged = true;
  if (fault == Fault::kWipe) {
    // Without the id, an empty server needs a server of its list that vouches for the ensemble.
    const bool list_is_stale =
        initial_.size() == 1 || std::any_of(servers_.begin(), servers_.end(),
                                            [](const auto& other) { return other.second.removed; });
    if (list_is_stale) one->SetCluster(one->cluster());
    one->Wipe();
  } else if (fault == Fault::kTreeRot) {
    damaged = one->DamageTree();
  } else {
    damaged = one->DamageLog(SimServer::Entries::kNeeded) || one->DeleteLog();
  }
  server.damaged |= damaged && !common_.self_repair;
  one->Start();
  if (damaged && fault == Fault::kLogRot && one->running() && one->storage() == before) {
    FailInvariant("damage was not found");
  }
  return damaged;
}

// On any number of servers, running or not, since none of them needs these entries.
bool Cluster::RotAppliedLogs() {
  bool damaged = false;
  for (auto& [id, server] : servers_) {
    if (rng_.Chance(700)) damaged |= server.server->DamageLog(SimServer::Entries::kApplied);
  }
  return damaged;
}

// A leader would notice the loss, so it dies as well. Before that, a third server is down for a
// moment: it then lacks the last writes, and could be elected with the damaged server's vote.
bool Cluster::RotTail(Server& server, base::Duration leader_down) {
  if (!CanLoseMember()) return false;
  if (SimServer* const third = PickRunning(); third != server.server.get() && third != Leader()) {
    third->Kill();
    Restart(servers_.at(third->id()), milliseconds(300));
  }
  schedule_.After(milliseconds(200), [this, &server, leader_down] {
    SimServer* const one = server.server.get();
    if (healing_ || !one->running() || !CanLoseMember()) return;
    if (SimServer* const leader = Leader(); leader != one) {
      leader->Kill();
      Restart(servers_.at(leader->id()), leader_down);
    }
    one->Kill();
    if (one->DamageLastBatch()) {
      Trace(absl::StrCat("the last batch of server ", one->id().value(), " is damaged"));
      server.damaged = server.lost_tail = true;
      invariants_.OnForgotten(one->id());
    }
    one->Start();
  });
  return true;
}

// Only what can be detected is tried: all other servers have seen this one with more entries.
bool Cluster::RollBack(Server& server, base::Duration leader_down) {
  SimServer* const one = server.server.get();
  // A copy from when it was the only voter would lead at once, without asking anybody.
  const auto has_voters = [](const model::Membership& membership) {
    return std::count_if(
               membership.members.begin(), membership.members.end(),
               [](const auto& member) { return member.role == model::Member::Role::kVoter; }) > 1;
  };
  if (!server.image && has_voters(one->replica().machine().membership()) &&
      has_voters(one->replica().raft().membership())) {
    server.image = one->TakeImage();
  }
  if (!server.image || !CanLoseMember()) return false;
  for (const auto& [id, other] : servers_) {
    if (id != one->id() && !other.removed && !other.server->KnowsToBeOld(*server.image))
      return false;
  }
  one->Kill();
  // The next leader has not seen its acknowledgements.
  if (SimServer* const leader = Leader(); leader != nullptr && rng_.Chance(700)) {
    leader->Kill();
    Restart(servers_.at(leader->id()), leader_down);
  }
  server.damaged = true;
  invariants_.OnForgotten(one->id());
  one->StartFrom(*server.image);
  server.rolled_back_in = one->incarnation();
  return true;
}

// An operator starts a server with a member's id by mistake, half of the time with all its flags.
bool Cluster::StartImpostor(model::ServerId id, base::Duration duration) {
  if (Voters() < 3 || !OperatorsAreIdle()) return false;
  if (!impostors_.empty() && impostors_.back()->running()) return false;
  SimServerOptions options = common_;
  options.id = id;
  options.host = model::ServerId(101);
  options.advertised_host = rng_.Chance(500) ? id : model::ServerId();
  options.initial = Ids();
  options.machine_version_max = kNewVersion;
  impostors_.push_back(std::make_unique<SimServer>(&schedule_, base::Rng(rng_.Next()), options));
  SimServer* const impostor = impostors_.back().get();
  impostor->Start();
  // It finds the member's place free while that restarts.
  if (Server& member = servers_.at(id); rng_.Chance(500)) {
    member.server->Kill();
    Restart(member, duration / 2);
  }
  schedule_.After(duration, [impostor] {
    if (impostor->running()) impostor->Kill();
  });
  return true;
}

// A server without a peer's certificate asks to join, and nobody adds it.
void Cluster::StartIntruder(base::Duration duration) {
  if (!intruders_.empty() && intruders_.back()->running()) return;
  SimServerOptions options = common_;
  options.id = kIntruder;
  options.initial.clear();
  options.join = Ids();
  options.joins_as_voter = true;
  options.has_certificate = false;
  options.machine_version_max = kNewVersion;
  intruders_.push_back(std::make_unique<SimServer>(&schedule_, base::Rng(rng_.Next()), options));
  SimServer* const intruder = intruders_.back().get();
  intruder->Start();
  schedule_.After(duration, [intruder] {
    if (intruder->running()) intruder->Kill();
  });
}

// --- Checks -------------------------------------------------------------------------------------

void Cluster::OnDataLost(model::ServerId id) {
  Trace(absl::StrCat("server ", id.value(), " has lost its data"));
  Server& server = servers_.at(id);
  (common_.self_repair ? server.repairing : server.wiped) = true;
  server.owed = truth_.last();
  server.image.reset();
  server.rolled_back_in = 0;
  invariants_.OnForgotten(id);
}

void Cluster::OnRepaired(model::ServerId id) {
  const Server& server = servers_.at(id);
  const model::Member* self = server.server->replica().machine().membership().Find(id);
  if (server.server->replica().machine().applied() >= server.owed && self != nullptr &&
      self->storage == server.server->storage() && !self->becomes_voter) {
    return;
  }
  FailInvariant(
      absl::StrCat("server ", id.value(), " deletes its damaged files before its repair is done"));
}

void Cluster::CheckRepairs(const raft::Raft& leader) {
  for (const model::Member& member : leader.membership().members) {
    const Server& server = servers_.at(member.id);
    const SimServer& one = *server.server;
    if (!impostors_.empty() && member.storage == impostors_.back()->storage() && !server.removed &&
        !server.leaving) {
      FailInvariant(absl::StrCat("an impostor has displaced server ", member.id.value()));
    }
    if (member.role == model::Member::Role::kVoter && member.storage == one.storage() &&
        one.running() && one.replica().raft().last_index() < server.owed) {
      FailInvariant(absl::StrCat("server ", member.id.value(),
                                 " is a voter again, but lacks revision ", server.owed.value()));
    }
    // A replacement has acknowledged nothing of what the server before it has. Only the leader of a
    // later term could have shortened its log.
    const raft::Progress* progress = leader.FindProgress(member.id);
    if (server.repairing && !server.damaged && progress != nullptr && one.running() &&
        member.storage == one.storage() && one.replica().raft().term() <= leader.term() &&
        one.replica().raft().last_index() < progress->match()) {
      FailInvariant(absl::StrCat("the leader believes that the repaired server ", member.id.value(),
                                 " has revision ", progress->match().value()));
    }
  }
}

// Servers that have all set their data aside must wait for an operator, and not serve an empty
// tree.
void Cluster::CheckNothingIsFoundedAnew() {
  if (!common_.self_repair || !rng_.Chance(200)) return;
  ++totals_.faults[static_cast<size_t>(Fault::kAllDamaged)];
  for (auto& [id, server] : servers_) {
    if (server.server->running()) server.server->Kill();
  }
  for (auto& [id, server] : servers_) {
    if (!server.removed && !server.lost() && server.server->DeleteLog()) server.server->Start();
  }
  // Not even a mistaken command may found an ensemble, because they have set their data aside.
  for (auto& [id, server] : servers_) {
    if (server.server->running()) AskForBootstrap(server.server.get());
  }
  Step(schedule_.now() + std::chrono::seconds(2));
  if (Leader() != nullptr) FailInvariant("servers without their data have a leader" + Describe());
}

}  // namespace pando::sim
