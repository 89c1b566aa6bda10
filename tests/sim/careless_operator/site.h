// Site: three hosts with the servers of one ensemble, and the things that an operator does to them,
// on purpose or by mistake. It checks these rules while it runs:
//
//   1. No server serves another tree in the place of the ensemble's.
//   2. The leader has every acknowledged write.
//   3. While all servers are ready, any one of them may be stopped.
//   4. Once the faults have ended, a majority with its data is enough to bring all servers back, if
//      need be by the advice that they give.
//   5. An upgrade can be rolled back until a command makes it final.
//   6. After any steps, the last backup can be restored as the manual says.
//
// Some situations cannot be told from harmless ones by any server. The run ends when it gets into
// one of them, and excuse() names it.
//
// Next to the site is another ensemble, of the servers 2, 4 and 5. Its server 2 is down, and had
// the address that host 2 has now. So the other two keep calling that host.
#ifndef PANDO_SIM_CARELESS_OPERATOR_SITE_H_
#define PANDO_SIM_CARELESS_OPERATOR_SITE_H_

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "model/lineage.h"
#include "model/machine_version.h"
#include "sim/network.h"
#include "sim/sim_server.h"
#include "sim/successions/sim_command.h"
#include "sim/testing/calls.h"

namespace pando::sim {

class Site {
 public:
  static constexpr uint64_t kHosts = 3;
  struct Setup {
    bool grown = false;     // Server 1 founded the ensemble alone, and the others joined it.
    bool has_id = false;    // The servers have --cluster-id.
    bool upgraded = false;  // The servers were all upgraded after the founding.
  };

  explicit Site(Setup setup) : setup_(setup) {
    FoundOtherEnsemble();
    // A server without an id takes part in no bootstrap once another ensemble has called it.
    for (const uint64_t other : {4U, 5U})
      network_.Block(model::ServerId(other), model::ServerId(2));
    for (uint64_t id = 1; id <= kHosts; ++id) {
      hosts_[id] = {.flags = RightFlags(id), .volume = NewVolume(id)};
      Start(id);
    }
    Ask(1, {.body = io::Bootstrap{}});
    ApplyPartitions();
    schedule_.RunFor(kSettleTime);
    if (!AllReady() || ClusterOf(1) != ClusterOf(2)) {
      Fail("the ensemble has not formed");
      return;
    }
    cluster_ = ClusterOf(1);
    for (uint64_t id = 1; setup_.upgraded && id <= kHosts; ++id) {
      RollBackOrUpgrade(id);
      schedule_.RunFor(kSettleTime);
    }
    Write();
    schedule_.RunFor(std::chrono::seconds(1));
    for (auto& [id, host] : hosts_) host.old_copy = host.volume->TakeImage();
    backup_ = hosts_.at(1).old_copy;
    Settle();
  }

  // The first rule that was broken; empty if none.
  const std::string& failure() const { return failure_; }
  const std::string& excuse() const { return excuse_; }
  bool ended() const { return !failure_.empty() || !excuse_.empty(); }

  // --- Steps. Each of those with two verbs does what applies now. -------------------------------

  void StopOrStart(uint64_t id) { Runs(id) ? Stop(id) : Start(id); }
  void Wipe(uint64_t id) { RestartOn(id, NewVolume(id)); }
  // The server restarts on the bare mount point, or on its volume again.
  void UnmountOrMount(uint64_t id) {
    Stop(id);
    SwapVolumes(id);
    Start(id);
  }
  void StartOldCopy(uint64_t id) {
    for (const auto& [other, host] : hosts_) {
      if (other == id || (IsReady(other) && !hosts_.at(id).cut_off)) continue;
      excuse_ = "an old copy starts while a server that may know better cannot tell it";
      return;
    }
    Stop(id);
    Host& host = hosts_.at(id);
    host.volume = NewVolume(id);
    Configure(host);
    host.volume->StartFrom(host.old_copy);
  }
  void CutOffOrReconnect(uint64_t id) {
    hosts_.at(id).cut_off = !hosts_.at(id).cut_off;
    ApplyPartitions();
  }
  // The flags lose the id and all other servers, or are corrected.
  void LoseOrCorrectFlags(uint64_t id) {
    Host& host = hosts_.at(id);
    host.has_default_flags = !host.has_default_flags;
    host.flags = host.has_default_flags
                     ? SimServerOptions{.initial = {model::ServerId(id)}, .needs_bootstrap = true}
                     : RightFlags(id);
    Stop(id);
    Start(id);
  }
  // The removed server keeps running, and keeps its flags.
  void RemoveLastMember() {
    const uint64_t leader = Leader();
    if (leader == 0 || members_.members.size() == 1) return;
    shrunk_ = true;
    Ask(leader, {.body = io::Administer{io::RemoveMember{members_.members.back().id}}});
  }
  // Host 1 is a second ahead of the others.
  void Reboot() {
    for (const auto& [id, host] : hosts_) Stop(id);
    Start(1);
    Watch(std::chrono::seconds(1));
    for (const auto& [id, host] : hosts_) Start(id);
  }
  void RebootWithOtherVolumes() {
    for (const auto& [id, host] : hosts_) Stop(id);
    for (const auto& [id, host] : hosts_) SwapVolumes(id);
    for (const auto& [id, host] : hosts_) Start(id);
  }
  void GiveAddressToOtherEnsemble() {
    Stop(2);
    others_.at(2)->Start();
  }
  void Bootstrap() {
    const bool reaches_no_data = AllEmpty() || (hosts_.at(1).cut_off && ClusterOf(1) != cluster_);
    if (Runs(1) && Ask(1, {.body = io::Bootstrap{}}) && reaches_no_data) {
      excuse_ = "a command founds an ensemble where no server with the data is in reach";
      CheckVolumesSurviveSecondEnsemble();
    }
  }
  // Runs `pando restore` with the hosts that can be reached, if those are a majority.
  void Restore() {
    std::vector<uint64_t> reached;
    for (const auto& [id, host] : hosts_) {
      const bool is_member = members_.Find(model::ServerId(id)) != nullptr;
      if (is_member && Runs(id) && !host.cut_off) reached.push_back(id);
    }
    if (2 * reached.size() > members_.members.size()) RestoreOn(reached);
  }
  // Checks the sixth rule. The manual tells the operator to start every server, on an empty
  // directory if it does not start with its data. `pando restore` refuses servers of unrelated
  // ensembles, so the operator also empties those.
  void CheckRestore() {
    EndFaults();
    schedule_.RunFor(kSettleTime);
    std::vector<uint64_t> all;
    for (const model::Member& member : members_.members) all.push_back(member.id.value());
    model::ClusterId kept;
    for (const uint64_t id : all) {
      const model::ClusterId own = ClusterOf(id);
      if (!kept) kept = own;
      const bool is_related = !own || model::AreRelated(own, kept);
      if (!Runs(id) || !is_related) Wipe(id);
    }
    RestoreOn(all);
    for (const uint64_t id : all) {
      if (!failure_.empty()) return;
      const SimServer& server = *hosts_.at(id).volume;
      if (!IsReady(id) || ClusterOf(id) != cluster_) {
        return Fail(absl::StrCat("server ", id, " was not restored: ",
                                 Runs(id) ? server.gauges().not_serving : server.stop_reason()));
      }
      const machine::Machine& tree = server.replica().machine();
      if (!tree.Has("/written-1") || tree.Has("/written-2"))
        Fail("the restored tree is not the backup's");
    }
    if (failure_.empty() && !WriteAt(all.back())) Fail("the restored ensemble takes no write");
  }
  // Runs `pando snapshot restore` on each host, and leaves the id in the flags as it is.
  void RestoreOffline() {
    setup_.grown = false;
    shrunk_ = false;
    cluster_ = {};
    members_ = {};
    acknowledged_.resize(1);
    for (const auto& [id, host] : hosts_) Stop(id);
    const base::WallTime now{1'800'000'000'000 + schedule_.now().since_start.count() / 1'000'000};
    for (auto& [id, host] : hosts_) {
      host = {.flags = RightFlags(id),
              .volume = NewVolume(id),
              .old_copy = host.old_copy,
              .version = host.version};
      host.volume->Restore(backup_, now);
      Start(id);
    }
    ApplyPartitions();
    schedule_.RunFor(kSettleTime);
    if (!AllReady()) return Fail("the restored ensemble has not formed");
    cluster_ = ClusterOf(1);
    may_be_final_ = std::all_of(hosts_.begin(), hosts_.end(),
                                [](const auto& one) { return one.second.version == kNextVersion; });
    if (may_be_final_ && hosts_.at(1).volume->gauges().machine_version != kNextVersion) {
      Fail("the restored ensemble has not begun with the newest version");
    }
  }
  // The operator does not roll back an upgrade that may be final.
  void RollBackOrUpgrade(uint64_t id) {
    Host& host = hosts_.at(id);
    host.version =
        host.version == kNextVersion && !may_be_final_ ? model::kNewestVersion : kNextVersion;
    Stop(id);
    Start(id);
  }
  void FinalizeUpgrade() {
    model::Command command;
    command.body = model::SetMachineVersion{};
    if (!Runs(1) || !Ask(1, {.body = std::move(command)})) return;
    may_be_final_ |= hosts_.at(1).version == kNextVersion;
  }
  // Restarts one server after the other, each as soon as all pass their probes.
  void RollingUpdate() {
    for (const auto& [id, host] : hosts_) {
      const base::Instant end = schedule_.now() + kSettleTime;
      while (!AllReady() && schedule_.Step(end)) {
      }
      if (!AllReady() || shrunk_) return;
      Stop(id);
      if (!WriteAt(id % kHosts + 1)) return Fail("all servers were ready, but one was needed");
      Start(id);
    }
  }

  // Lets the servers react to a step, and writes a node if they serve.
  void Settle() {
    Watch(kSettleTime);
    if (ended()) return;
    CheckLeader();
    Write();
  }

  // Ends all faults but the loss of data, and checks the fourth rule.
  void Heal() {
    EndFaults();
    Settle();
    for (auto& [id, host] : hosts_) {
      const std::string advice =
          Runs(id) ? host.volume->gauges().not_serving : host.volume->stop_reason();
      if (advice.find("--cluster-id") == std::string::npos || host.flags.cluster) continue;
      host.flags.cluster = cluster_;
      Stop(id);
      Start(id);
    }
    Settle();
    if (ended() || !HasIntactMajority()) return;
    for (const model::Member& member : members_.members) {
      const uint64_t id = member.id.value();
      // A server whose directory is from before an offline restore need not come back by itself. It
      // belongs to another ensemble, and an operator has to deal with it.
      if (IsReady(id) || (ClusterOf(id) && ClusterOf(id) != cluster_)) continue;
      const SimServer& server = *hosts_.at(id).volume;
      Fail(absl::StrCat("server ", id, " has not come back: ",
                        Runs(id) ? server.gauges().not_serving : server.stop_reason()));
    }
  }

 private:
  static constexpr base::Duration kSettleTime = std::chrono::seconds(4);
  static constexpr uint32_t kNextVersion = model::kNewestVersion + 1;
  static constexpr model::ClusterId kId{0x1234'5678'9abc'def0};

  struct Host {
    SimServerOptions flags;
    SimServer* volume = nullptr;
    // The volume while it is not mounted, or else what lies under it; null if that is empty.
    SimServer* hidden = nullptr;
    SimServer::Image old_copy = {};
    uint32_t version = model::kNewestVersion;  // the newest that its binary supports
    bool cut_off = false;
    bool has_default_flags = false;
  };

  SimServerOptions RightFlags(uint64_t id) const {
    const model::ServerId first(1);
    SimServerOptions flags{.initial = {first, model::ServerId(2), model::ServerId(3)}};
    if (setup_.grown) flags.initial = {first};
    if (setup_.grown && id != 1) flags.join = std::exchange(flags.initial, {});
    flags.needs_bootstrap = true;
    if (setup_.has_id) flags.cluster = kId;
    return flags;
  }

  SimServer* NewVolume(uint64_t id) {
    SimServerOptions options{.id = model::ServerId(id), .network = &network_};
    options.machine_version_max = model::kNewestVersion;
    options.joins_as_voter = true;
    const base::Rng rng(volumes_.size() + 1);
    return volumes_.emplace_back(std::make_unique<SimServer>(&schedule_, rng, options)).get();
  }

  void FoundOtherEnsemble() {
    const SimServerOptions flags{
        .initial = {model::ServerId(2), model::ServerId(4), model::ServerId(5)}};
    for (const model::ServerId id : flags.initial) {
      SimServer* const server = others_[id.value()] = NewVolume(id.value());
      server->Configure(flags);
      server->Start();
    }
    schedule_.RunFor(std::chrono::seconds(2));
    others_.at(2)->Kill();
    schedule_.RunFor(std::chrono::seconds(1));
  }

  bool Runs(uint64_t id) const { return hosts_.at(id).volume->running(); }
  bool IsReady(uint64_t id) const {
    return Runs(id) && hosts_.at(id).volume->gauges().not_serving.empty();
  }
  bool AllReady() const { return IsReady(1) && IsReady(2) && IsReady(3); }
  model::ClusterId ClusterOf(uint64_t id) const {
    return Runs(id) ? hosts_.at(id).volume->replica().machine().cluster() : model::ClusterId();
  }
  bool AllEmpty() const {
    return std::none_of(hosts_.begin(), hosts_.end(),
                        [this](const auto& host) { return ClusterOf(host.first) == cluster_; });
  }
  // Returns 0 unless a server that is ready leads.
  uint64_t Leader() const {
    for (const auto& [id, host] : hosts_) {
      if (IsReady(id) && host.volume->gauges().role == raft::Role::kLeader) return id;
    }
    return 0;
  }
  bool HasIntactMajority() const {
    int balance = 0;
    for (const model::Member& member : members_.members) {
      if (member.role != model::Member::Role::kVoter) continue;
      balance += hosts_.at(member.id.value()).volume->storage() == member.storage ? 1 : -1;
    }
    return balance > 0;
  }

  void Stop(uint64_t id) {
    if (Runs(id)) hosts_.at(id).volume->Kill();
    if (id == 2 && others_.at(2)->running()) others_.at(2)->Kill();
  }
  void Start(uint64_t id) {
    if (Runs(id)) return;
    Stop(id);
    Configure(hosts_.at(id));
    hosts_.at(id).volume->Start();
  }
  static void Configure(const Host& host) {
    host.volume->Configure(host.flags);
    host.volume->SetMachineVersion(host.version);
  }
  void RestartOn(uint64_t id, SimServer* volume) {
    Stop(id);
    hosts_.at(id).volume = volume;
    Start(id);
  }
  void SwapVolumes(uint64_t id) {
    Host& host = hosts_.at(id);
    if (host.hidden == nullptr) host.hidden = NewVolume(id);
    std::swap(host.volume, host.hidden);
  }
  void ApplyPartitions() {
    network_.UnblockAll();
    for (const auto& [id, host] : hosts_) {
      for (uint64_t other = 1; host.cut_off && other <= 5; ++other) {
        network_.Block(model::ServerId(id), model::ServerId(other));
        network_.Block(model::ServerId(other), model::ServerId(id));
      }
    }
  }
  void EndFaults() {
    for (auto& [id, host] : hosts_) {
      host.cut_off = false;
      if (host.has_default_flags) LoseOrCorrectFlags(id);
      Start(id);
    }
    ApplyPartitions();
  }

  // Restores on the hosts `ids`. The operator declares the other hosts lost.
  void RestoreOn(const std::vector<uint64_t>& ids) {
    SimCommand::Options options{.backup = backup_, .reachable = [this, ids] {
                                  std::vector<SimServer*> servers;
                                  for (const uint64_t id : ids) {
                                    if (Runs(id)) servers.push_back(hosts_.at(id).volume);
                                  }
                                  return servers;
                                }};
    for (const auto& [id, host] : hosts_) {
      if (std::ranges::count(ids, id) == 0) options.lost.insert(static_cast<int64_t>(id));
    }
    const std::shared_ptr<SimCommand> command = SimCommand::Start(&schedule_, std::move(options));
    while (!command->result()) schedule_.RunFor(std::chrono::milliseconds(100));
    const absl::StatusOr<uint64_t>& result = *command->result();
    if (!result.ok())
      return Fail(absl::StrCat("the restore has failed: ", result.status().message()));
    cluster_ = model::ClusterId(*result);
    acknowledged_.resize(1);
    schedule_.RunFor(kSettleTime);
  }

  // Returns true if the request succeeds within a few seconds.
  bool Ask(uint64_t id, io::Request request) {
    const auto succeeded = std::make_shared<std::optional<bool>>();
    const base::Instant end = request.deadline = schedule_.now() + kSettleTime;
    std::make_shared<Calls>(hosts_.at(id).volume)
        ->Send(std::move(request), {},
               [succeeded](const model::Reply& reply) { *succeeded = reply.ok(); });
    while (!*succeeded && schedule_.Step(end)) {
    }
    return succeeded->value_or(false);
  }
  bool WriteAt(uint64_t id) {
    const std::string path = absl::StrCat("/written-", ++writes_);
    model::Command command;
    command.body = model::Create{.path = path};
    if (!Ask(id, {.body = std::move(command)})) return false;
    acknowledged_.push_back(path);
    return true;
  }
  void Write() {
    if (const uint64_t leader = Leader(); leader != 0) WriteAt(leader);
  }

  void Fail(std::string what) {
    if (failure_.empty()) failure_ = std::move(what);
  }

  // Runs for `duration`, and checks the first rule ten times a second.
  void Watch(base::Duration duration) {
    const base::Instant end = schedule_.now() + duration;
    while (!ended() && schedule_.now() < end) {
      schedule_.RunFor(std::chrono::milliseconds(100));
      for (const auto& [id, host] : hosts_) {
        if (!ended() && IsReady(id) && ClusterOf(id) != cluster_) OnOtherTree(id);
      }
    }
  }

  void OnOtherTree(uint64_t id) {
    const bool restore_is_hidden = std::ranges::all_of(hosts_, [&](const auto& one) {
      const SimServer* hidden = one.second.hidden;
      return ClusterOf(one.first) == ClusterOf(id) && hidden != nullptr &&
             hidden->cluster() == cluster_;
    });
    if (restore_is_hidden && model::IsOrReplaces(cluster_, ClusterOf(id))) {
      excuse_ = "all servers start on volumes that were not mounted during a restore";
      return;
    }
    Fail(absl::StrCat("server ", id, " serves another ensemble's tree"));
  }

  // If the volumes were merely not mounted, they come back one at a time, while the second
  // ensemble has the longer log.
  void CheckVolumesSurviveSecondEnsemble() {
    const bool all_hidden = std::all_of(hosts_.begin(), hosts_.end(), [this](const auto& one) {
      const model::Member* member = members_.Find(model::ServerId(one.first));
      const SimServer* hidden = one.second.hidden;
      return member != nullptr && hidden != nullptr && hidden->storage() == member->storage;
    });
    if (!all_hidden) return;
    EndFaults();
    schedule_.RunFor(kSettleTime);
    const size_t in_first_ensemble = acknowledged_.size();
    for (int i = 0; i < 20; ++i) Write();
    acknowledged_.resize(in_first_ensemble);
    for (const auto& [id, host] : hosts_) {
      UnmountOrMount(id);
      schedule_.RunFor(kSettleTime);
      if (id == 1 && IsReady(id)) return Fail("server 1 follows the second ensemble's leader");
    }
    if (!AllReady()) return Fail("the first ensemble has not come back with its volumes");
    CheckLeader();
  }

  // Checks the fifth rule. A server that is too old for the ensemble also breaks the fourth.
  void CheckHold(const machine::Machine& machine) {
    if (!may_be_final_ && machine.version() == kNextVersion) Fail("the upgrade was not held");
  }

  // Checks the second, the third and the fifth rule.
  void CheckLeader() {
    const uint64_t leader = Leader();
    if (leader == 0) return;
    const machine::Machine& machine = hosts_.at(leader).volume->replica().machine();
    members_ = machine.membership();
    CheckHold(machine);
    for (const std::string& path : acknowledged_) {
      if (!machine.Query({.body = model::Get{path}}).ok()) Fail("the leader lacks " + path);
    }
    if (!AllReady() || shrunk_) return;
    for (const auto& [id, host] : hosts_) {
      const model::Member* member = members_.Find(model::ServerId(id));
      const bool votes = member != nullptr && member->role == model::Member::Role::kVoter &&
                         member->storage == host.volume->storage();
      if (!votes) Fail(absl::StrCat("server ", id, " is ready without a vote"));
    }
  }

  Setup setup_;
  Schedule schedule_;
  Network network_{&schedule_, base::Rng(1), {}};
  // A SimServer stands for a volume. All stay, because the schedule may still refer to them.
  std::vector<std::unique_ptr<SimServer>> volumes_;
  std::map<uint64_t, Host> hosts_;
  std::map<uint64_t, SimServer*> others_;

  model::ClusterId cluster_;   // of the ensemble that is meant to serve
  model::Membership members_;  // as its last leader had them
  SimServer::Image backup_;
  std::vector<std::string> acknowledged_;
  uint64_t writes_ = 0;
  bool shrunk_ = false;
  // A command may have made the upgrade final.
  bool may_be_final_ = false;
  std::string failure_;
  std::string excuse_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_CARELESS_OPERATOR_SITE_H_
