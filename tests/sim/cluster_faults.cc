// The faults of a run, and the operator who changes the members and replaces lost ones.
#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/cluster_run.h"

namespace pando::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

// --- Faults -------------------------------------------------------------------------------------

void Cluster::Nemesis() {
  if (healing_) return;
  uint64_t sum = 0;
  for (const uint64_t weight : weights_) sum += weight;
  for (int tries = 0; tries < 20; ++tries) {
    uint64_t dice = rng_.Below(sum);
    size_t fault = 0;
    while (dice >= weights_[fault]) dice -= weights_[fault++];
    if (!Do(static_cast<Fault>(fault))) continue;
    ++totals_.faults[fault];
    Trace(absl::StrCat("fault: ", FaultName(static_cast<Fault>(fault))));
    break;
  }
  schedule_.After(
      milliseconds(rng_.Between(200, static_cast<uint64_t>(fault_pause_max_.count() / 1'000'000))),
      [this] { Nemesis(); });
}

void Cluster::Restart(Server& server, base::Duration after) {
  schedule_.After(after, [this, &server] {
    SimServer* const one = server.server.get();
    if (server.removed || one->running() || !one->stop_reason().empty()) return;
    one->SetTiming(ChooseTiming(500));
    one->Start();
    Trace(absl::StrCat("server ", one->id().value(), " starts",
                       one->running() ? "" : " not: ", one->stop_reason()));
  });
}

bool Cluster::Do(Fault fault) {
  SimServer* const one = PickRunning();
  if (one == nullptr) return false;
  Server& server = servers_.at(one->id());
  const base::Duration down = milliseconds(rng_.Between(10, rng_.Chance(700) ? 1'500 : 15'000));
  const base::Duration while_it_lasts = milliseconds(rng_.Between(100, 8'000));
  switch (fault) {
    case Fault::kKill:
    case Fault::kPowerLoss:
      Trace(absl::StrCat("server ", one->id().value(), " dies"));
      if (fault == Fault::kKill) {
        one->Kill();
      } else {
        one->LosePower();
      }
      Restart(server, down);
      return true;
    case Fault::kPause:
      one->Pause(milliseconds(rng_.Between(10, 4'000)));
      return true;
    case Fault::kPartition:
      Partition(false, false);
      return true;
    case Fault::kOneWay:
      Partition(true, false);
      return true;
    case Fault::kIsolate:
      Partition(rng_.Chance(300), true);
      return true;
    case Fault::kBreakChannels:
      for (const model::ServerId id : Ids()) {
        if (rng_.Chance(500)) network_.Break(one->id(), id);
        if (rng_.Chance(500)) network_.Break(id, one->id());
      }
      return true;
    case Fault::kSlowDisk:
      one->SetDiskDelay(milliseconds(rng_.Between(50, 1'000)));
      schedule_.After(while_it_lasts, [this, one] { one->SetDiskDelay(common_.disk_delay_max); });
      return true;
    case Fault::kFullDisk:
      one->SetDiskSpace(rng_.Chance(500) ? SimServer::DiskSpace::kFull
                                         : SimServer::DiskSpace::kExhausted);
      schedule_.After(while_it_lasts, [one] { one->SetDiskSpace(SimServer::DiskSpace::kEnough); });
      return true;
    case Fault::kClockJump:
      one->MoveWallClock(milliseconds(static_cast<int64_t>(rng_.Below(20'000)) - 10'000));
      return true;
    case Fault::kLogRot:
    case Fault::kTreeRot:
    case Fault::kWipe:
      return DamageSome(fault, down);
    case Fault::kAddMember:
      if (servers_.size() >= kServersMax || Voters() >= 5 || !OperatorsAreIdle()) return false;
      Join();
      return true;
    case Fault::kConcurrentPromotions:
      if (servers_.size() + 2 > kServersMax || Voters() != 3 || !OperatorsAreIdle()) return false;
      PromoteConcurrently();
      return true;
    case Fault::kRemoveMember:
      if (!CanLoseMember()) return false;
      RemoveMember(server);
      return true;
    case Fault::kDemote:
      if (!CanLoseMember()) return false;
      Demote(one->id());
      return true;
    case Fault::kTransfer:
      if (!OperatorsAreIdle()) return false;
      operator_->Order(io::TransferLeadership{rng_.Chance(500) ? one->id() : model::ServerId()},
                       nullptr);
      return true;
    case Fault::kUpgrade:
      one->Kill();
      one->SetMachineVersion(kNewVersion);
      Restart(server, milliseconds(rng_.Between(10, 500)));
      schedule_.After(seconds(2), [this] { FinalizeUpgrade(); });
      return true;
    case Fault::kSlowApply:
      if (common_.long_job_cost == SimServerOptions().long_job_cost) return false;
      one->SetJobDelay({}, milliseconds(rng_.Between(20, 3'000)));
      schedule_.After(while_it_lasts, [one] { one->SetJobDelay({}, milliseconds(1)); });
      return true;
    case Fault::kLowMemory:
      one->SetTreeBytesMax(rng_.Between(1, 10'000));
      schedule_.After(while_it_lasts, [one] { one->SetTreeBytesMax(0); });
      return true;
    case Fault::kNoDescriptors:
      one->SetOutOfDescriptors(true);
      schedule_.After(while_it_lasts, [one] { one->SetOutOfDescriptors(false); });
      return true;
    case Fault::kRollBack:
      return RollBack(server, down);
    case Fault::kHungDisk:
      one->SetDiskDelay(while_it_lasts * 2, while_it_lasts);
      schedule_.After(while_it_lasts, [this, one] { one->SetDiskDelay(common_.disk_delay_max); });
      return true;
    case Fault::kFarApart: {
      NetworkFaults faults = faults_;
      faults.delay_min = milliseconds(rng_.Between(20, 100));
      faults.delay_max = faults.delay_min + faults_.delay_max;
      ChangeNetwork(faults, while_it_lasts * 2);
      return true;
    }
    case Fault::kNarrowLinks: {
      NetworkFaults faults = faults_;
      faults.bulk_bytes_per_second = rng_.Between(2'000, 50'000);
      ChangeNetwork(faults, while_it_lasts);
      return true;
    }
    case Fault::kAppliedLogRot:
      return RotAppliedLogs();
    case Fault::kImpostor:
      StartIntruder(while_it_lasts);
      return StartImpostor(one->id(), while_it_lasts);
    case Fault::kTailRot:
      return RotTail(server, down);
    case Fault::kClone:
    case Fault::kAllDamaged:
    case Fault::kCount:
      break;
  }
  return false;
}

void Cluster::ChangeNetwork(NetworkFaults faults, base::Duration duration) {
  network_.SetFaults(faults);
  schedule_.After(duration, [this] {
    if (!healing_) network_.SetFaults(faults_);
  });
}

void Cluster::Partition(bool one_way, bool isolate) {
  const std::vector<model::ServerId> ids = Ids();
  const model::ServerId alone = ids[rng_.Below(ids.size())];
  std::set<model::ServerId> side;
  for (const model::ServerId id : ids) {
    if (isolate ? id == alone : rng_.Chance(500)) side.insert(id);
  }
  Split(side, one_way);
}

// A rolling change of the election timeout is interrupted before the leader's turn. Random restarts
// rarely get there, because the servers with the short timeout win the next election.
void Cluster::LowerTimingsButTheLeaders() {
  const SimServer* const leader = Leader();
  if (leader == nullptr) return;
  Trace("all servers but the leader restart with a shorter election timeout");
  for (auto& [id, server] : servers_) {
    if (id == leader->id() || !server.server->running()) continue;
    server.server->Kill();
    server.server->SetTiming(ChooseTiming(0));
    server.server->Start();
  }
  schedule_.After(seconds(2), [this, id = leader->id()] { Split({id}, /*one_way=*/false); });
}

// Blocks messages between the two sides for a while; with `one_way`, only those to `side`.
void Cluster::Split(const std::set<model::ServerId>& side, bool one_way) {
  std::vector<std::pair<model::ServerId, model::ServerId>> blocked;
  for (const model::ServerId a : Ids()) {
    for (const model::ServerId b : Ids()) {
      if (side.contains(a) == side.contains(b) || (one_way && side.contains(a))) continue;
      blocked.emplace_back(a, b);
      network_.Block(a, b);
    }
  }
  schedule_.After(milliseconds(rng_.Between(100, 10'000)), [this, blocked] {
    // Everything is unblocked already, and any block that exists now belongs to a check.
    if (healing_) return;
    for (const auto& [a, b] : blocked) network_.Unblock(a, b);
  });
}

// --- The operator -------------------------------------------------------------------------------

// The command fails unless the leader hears all members, and all have been upgraded.
void Cluster::FinalizeUpgrade() {
  SimServer* const leader = Leader();
  if (leader == nullptr) return;
  io::RequestBatch batch;
  batch.sink = operator_;  // It ignores the reply, whose tag it does not know.
  batch.requests.push_back({.tag = UINT64_MAX,
                            .deadline = schedule_.now() + seconds(2),
                            .body = model::Command{.body = model::SetMachineVersion{}}});
  leader->Post(std::move(batch));
}

void Cluster::Join() {
  const bool as_voter = rng_.Chance(400);
  const model::ServerId id = AddServer(as_voter ? Joins::kAsVoter : Joins::kAsLearner).server->id();
  Trace(absl::StrCat("server ", id.value(), " joins"));
  // Some joiners remain learners.
  if (!as_voter && (healing_ || rng_.Chance(700))) Promote(id);
}

// Some servers go on running, and are taken back with their data.
void Cluster::RemoveMember(Server& server) {
  const model::ServerId id = server.server->id();
  server.leaving = true;
  operator_->Order(io::RemoveMember{id}, [this, id, &server](bool good) {
    if (good && rng_.Chance(300)) {
      Trace(absl::StrCat("server ", id.value(), " is removed, and taken back"));
      const model::Member member{
          .id = id, .peer_address = absl::StrCat("sim:", id.value()), .becomes_voter = true};
      return operator_->Order(io::AddMember{member}, [&server](bool) { server.leaving = false; });
    }
    server.leaving = false;
    if (!good) return;
    server.removed = true;
    if (server.server->running()) server.server->Kill();
    Trace(absl::StrCat("server ", id.value(), " is removed"));
  });
}

// Two concurrent orders are to turn three voters into five, while the leader and the two new
// servers are cut off from the other two voters. If both changes were in force at once, each side
// could have a majority: one of the new voters, the other of the old ones (Raft thesis 4.1).
void Cluster::PromoteConcurrently() {
  const model::ServerId a = AddServer(Joins::kAsLearner).server->id();
  const model::ServerId b = AddServer(Joins::kAsLearner).server->id();
  Trace(absl::StrCat("servers ", a.value(), " and ", b.value(), " join, and grow apart"));
  schedule_.After(seconds(4), [this, a, b] {
    SimServer* const leader = Leader();
    if (leader == nullptr || healing_ || servers_.at(a).lost() || servers_.at(b).lost()) return;
    Split({leader->id(), a, b}, false);
    hasty_[0]->Order(io::PromoteMember{a}, nullptr);
    hasty_[1]->Order(io::PromoteMember{b}, nullptr);
  });
}

void Cluster::Promote(model::ServerId id) {
  schedule_.After(seconds(2), [this, id] {
    if (servers_.at(id).lost() || servers_.at(id).removed) return;
    operator_->Order(io::PromoteMember{id}, [this, id](bool) {
      Trace(absl::StrCat("server ", id.value(), " was promoted"));
    });
  });
}

// As a reconfig does it, with a listing. Most get their vote back.
void Cluster::Demote(model::ServerId id) {
  const io::ChangeMember change{
      .id = id,
      .role = io::ChangeMember::Role::kLearner,
      .listing = {.peer_address = absl::StrCat("sim:", id.value()), .election_port = 3888}};
  operator_->Order(change, [this, id](bool good) {
    if (!good) return;
    Trace(absl::StrCat("server ", id.value(), " was demoted"));
    if (rng_.Chance(700)) Promote(id);
  });
}

// Replaces members that will never run again, one at a time.
void Cluster::ReplaceLostMembers() {
  for (auto& [id, server] : servers_) {
    if (!(server.lost() || server.removed) || server.leaving || !OperatorsAreIdle()) continue;
    // An operator reacts late; meanwhile the lost server may do harm.
    if (!healing_ && rng_.Chance(800)) continue;
    if (server.removed) {
      // With an empty disk, or by a late promotion, it may have joined again before it was stopped.
      if (IsMember(id)) operator_->Order(io::RemoveMember{id}, nullptr);
      continue;
    }
    server.leaving = true;
    if (server.server->running()) server.server->Kill();
    Trace(
        absl::StrCat("server ", id.value(), " is to be replaced: ", server.server->stop_reason()));
    operator_->Order(io::RemoveMember{id}, [this, &lost_one = server](bool) {
      ++totals_.replaced;
      lost_one.leaving = false;
      lost_one.removed = true;
      if (servers_.size() < kServersMax) Join();
    });
  }
  schedule_.After(milliseconds(500), [this] { ReplaceLostMembers(); });
}

}  // namespace pando::sim
