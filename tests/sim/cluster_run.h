// Cluster: the state of one run of RunCluster. Single-threaded.
#ifndef PANDO_SIM_CLUSTER_RUN_H_
#define PANDO_SIM_CLUSTER_RUN_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "model/machine_version.h"
#include "sim/client_context.h"
#include "sim/cluster.h"
#include "sim/cluster_client.h"
#include "sim/lane_writer.h"
#include "sim/lister.h"
#include "sim/lock_client.h"
#include "sim/multiplexed_watcher.h"
#include "sim/network.h"
#include "sim/operator.h"
#include "sim/raft_invariants.h"
#include "sim/session_mover.h"
#include "sim/sim_server.h"
#include "sim/tenant.h"
#include "sim/tenant_watcher.h"
#include "sim/truth.h"
#include "sim/watcher.h"

namespace pando::sim {

class Cluster {
 public:
  Cluster(uint64_t seed, TraceLine trace);
  ClusterTotals Run();

 private:
  static constexpr size_t kServersMax = 9;
  static constexpr model::ServerId kIntruder{102};
  // Versions of the machine's behaviour.
  static constexpr uint32_t kPreviousVersion = model::kOldestServedVersion;
  static constexpr uint32_t kNewVersion = model::kNewestVersion;

  struct Server {
    std::unique_ptr<SimServer> server;
    bool wiped = false;  // its data is gone and the ensemble cannot repair it: it must be replaced
    bool repairing = false;  // its data is gone, and it must come back without the operator
    model::Revision owed;    // what was committed when it last lost its data
    bool damaged = false;    // its data is damaged, and it may stop for good
    bool lost_tail = false;  // its last batch was damaged, and it has not served since
    bool leaving = false;    // is being removed from the ensemble
    bool removed = false;
    std::optional<SimServer::Image> image;  // an earlier state of its data
    uint64_t rolled_back_in = 0;            // the incarnation that runs on that; 0: none

    // True if the server will never run again on its data.
    bool lost() const { return wiped || !server->stop_reason().empty(); }
  };

  void Trace(const std::string& line);
  SimServerOptions ServerOptions(model::ServerId id);
  enum class Joins : uint8_t { kNo, kAsLearner, kAsVoter };
  Server& AddServer(Joins joins);
  // Repeats `pando bootstrap` until the ensemble has been founded.
  void Bootstrap();
  void AskForBootstrap(SimServer* server);
  SimServer* Pick();
  SimServer* PickRunning();
  SimServer* Leader();
  std::vector<model::ServerId> Ids() const;
  size_t Voters();
  bool IsMember(model::ServerId id);
  bool CanLoseMember();
  bool OperatorsAreIdle() const;
  void Step(base::Instant until);
  void Check();
  void StartTenants();
  void StartLockClients();
  // If the timings differ, the result has the long election timeout with this chance in 1,000.
  raft::Config ChooseTiming(uint64_t slow_chance);
  void OnMessageSent(model::ServerId from, model::ServerId to, const raft::Message& message);

  // cluster_faults.cc
  void Nemesis();
  bool Do(Fault fault);
  void Restart(Server& server, base::Duration after);
  void ChangeNetwork(NetworkFaults faults, base::Duration duration);
  void RemoveMember(Server& server);
  void Partition(bool one_way, bool isolate);
  void Split(const std::set<model::ServerId>& side, bool one_way);
  void LowerTimingsButTheLeaders();
  void ReplaceLostMembers();
  void FinalizeUpgrade();
  void Join();
  void PromoteConcurrently();
  void Promote(model::ServerId id);
  void Demote(model::ServerId id);

  // cluster_damage.cc
  size_t MembersToLose();
  bool DamageSome(Fault fault, base::Duration leader_down);
  bool Damage(Server& server, Fault fault);
  bool RotAppliedLogs();
  bool RotTail(Server& server, base::Duration leader_down);
  bool RollBack(Server& server, base::Duration leader_down);
  bool StartImpostor(model::ServerId id, base::Duration duration);
  void StartIntruder(base::Duration duration);
  void OnDataLost(model::ServerId id);
  void OnRepaired(model::ServerId id);
  void CheckRepairs(const raft::Raft& leader);
  void CheckNothingIsFoundedAnew();

  void Heal();
  void CheckCloneIsRefused();
  void CheckPreVote();
  void CheckLeaderStepsDown();
  bool Converged();
  std::string Describe();

  const uint64_t seed_;
  base::Rng rng_;
  const TraceLine trace_;
  Schedule schedule_;
  Truth truth_;
  RaftInvariants invariants_;
  // Newest revision that any server had applied before the current event.
  model::Revision committed_before_;
  // Chance in 1,000 that a server loses power right after it has voted.
  uint64_t voter_crash_chance_ = 0;
  std::vector<Call> history_;
  ClientContext context_;
  SimServerOptions common_;
  NetworkFaults faults_;
  Network network_;
  std::map<model::ServerId, Server> servers_;
  std::unique_ptr<SimServer> clone_;
  // Processes with the id of a member and an empty disk. Only the last one may run.
  std::vector<std::unique_ptr<SimServer>> impostors_;
  // Processes with the id kIntruder. Only the last one may run.
  std::vector<std::unique_ptr<SimServer>> intruders_;
  bool is_founded_ = false;  // Some server has applied the cluster id.
  std::vector<model::ServerId> initial_;
  std::vector<std::shared_ptr<ClusterClient>> clients_;
  std::vector<std::unique_ptr<Watcher>> watchers_;
  std::unique_ptr<MultiplexedWatcher> multiplexed_;
  std::vector<std::shared_ptr<LaneWriter>> lanes_;
  std::shared_ptr<SessionMover> mover_;
  std::shared_ptr<Lister> lister_;
  std::vector<std::shared_ptr<LockClient>> lock_clients_;
  std::vector<std::shared_ptr<Tenant>> tenants_;
  std::vector<std::unique_ptr<TenantWatcher>> tenant_watchers_;
  std::shared_ptr<Operator> operator_;
  // Two operators that do not coordinate and always ask the leader.
  std::shared_ptr<Operator> hasty_[2];
  uint64_t weights_[kFaults];
  base::Duration fault_pause_max_;
  // Each start of a server has its own election timeout, as while an operator changes the flag.
  bool timings_differ_ = false;
  bool healing_ = false;
  ClusterTotals totals_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_CLUSTER_RUN_H_
