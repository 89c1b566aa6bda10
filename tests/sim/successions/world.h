// A World has three hosts with the servers of one --cluster-id, applications that write to any of
// them, and an operator who restores and recovers them. It checks the rules of a succession
// (docs/protocols.md) while it runs, and ends the process if one is broken:
//
//   1. A server gives up an acknowledged write only for a command that had not ended when the write
//      was sent. Without such a command, the ensemble that serves in the end has the write.
//   2. Once all servers have reached each other for a while, at most one ensemble of a line serves.
//      The commands that `pando doctor` names then bring all servers back.
//   3. From a moment at which all three servers vote in one ensemble, until a command takes effect,
//      none of them stops or gives up its data. Only the first server of a command is exempt. Nor
//      do they stop an ensemble that merely has their backup.
//   4. Every member is a voter, or is about to become one, as it was at the founding. A server that
//      was removed does not become a member again by itself.
//   5. A successor begins above the revisions of the servers that its command has reached. If the
//      clocks are right, it begins above those of all earlier writes.
//   6. A successor does not serve while a client relies on a session that a server of its command
//      has known, unless servers that the operator has declared lost went on renewing it.
//
// Single-threaded. Deterministic: the same seed and calls give the same run.
#ifndef PANDO_SIM_SUCCESSIONS_WORLD_H_
#define PANDO_SIM_SUCCESSIONS_WORLD_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "sim/cluster.h"
#include "sim/network.h"
#include "sim/sim_server.h"
#include "sim/successions/session_keeper.h"
#include "sim/successions/sim_command.h"

namespace pando::sim {

class World {
 public:
  static constexpr uint64_t kHosts = 3;
  struct Options {
    uint64_t seed = 1;
    bool has_id = true;
    // The hosts' clocks differ by up to this much in either direction.
    base::Duration clock_error_max{0};
    // Clients keep sessions open while the applications write.
    bool has_sessions = false;
    NetworkFaults network = {};
    TraceLine trace = nullptr;
  };

  explicit World(Options options);

  // Gives all hosts empty volumes, founds an ensemble, and saves its backup.
  void Found();
  void RunFor(base::Duration duration);
  void After(base::Duration delay, Schedule::Action action) {
    schedule_.After(delay, std::move(action));
  }
  // While this is on, a write is sent to one of the servers several times a second.
  void SetWriting(bool is_writing) { is_writing_ = is_writing; }
  // Returns true if the server acknowledges a write within a second.
  bool WriteAt(uint64_t id);
  void Trace(const std::string& line) const;

  // --- Hosts ------------------------------------------------------------------------------------

  SimServer& server(uint64_t id) const { return *hosts_.at(id).volume->server; }
  bool IsOn(uint64_t id) const { return server(id).running() || server(id).restarting(); }
  bool IsCutOff(uint64_t id) const { return hosts_.at(id).is_cut_off; }
  bool Serves(uint64_t id) const;
  // Returns true if all three servers serve and vote in one ensemble.
  bool IsWhole() const;
  void PowerOff(uint64_t id);
  void PowerOn(uint64_t id);
  // Partitions the hosts in two: those that are cut off reach only each other, and so do the rest.
  void SetCutOff(uint64_t id, bool is_cut_off);
  // The host restarts on an empty volume, or on a copy of `image`.
  void ReplaceVolume(uint64_t id, const SimServer::Image* image);
  // Restarts the host from which `image` was taken, on a copy of `image`. Returns false, and does
  // nothing, if the image belongs to the present ensemble.
  bool MountOldVolume(const SimServer::Image& image);
  // The server restarts with its volume at an address that nobody knows.
  void Move(uint64_t id);
  void RemoveMember(uint64_t at, uint64_t id);
  // All hosts restart on empty volumes, and the operator restores the backup. The host `joiner` has
  // --join meanwhile, as if it had once been added and promoted.
  void RestoreOnEmptyVolumes(uint64_t joiner);
  // A fourth server joins, fails before it has got the membership, and is removed. It returns after
  // all hosts have restarted. REQUIRES: IsWhole().
  void RemoveServerWhileItJoins();

  // --- Commands ---------------------------------------------------------------------------------

  struct Command {
    bool restores = true;
    // The operator's machine is on the side of the hosts that are cut off.
    bool is_cut_off = false;
    // The operator declares the hosts that do not answer to be lost.
    bool declares_lost = true;
    std::set<int64_t> lost = {};
    std::function<void(SimCommand*, uint64_t)> before_call = nullptr;
  };
  std::shared_ptr<SimCommand> Start(Command command);
  // Runs until all commands have ended.
  void AwaitCommands();

  // Copies a server's volume to a machine without a network, and runs a command on the copy.
  // Returns false if that fails. ConnectClones gives all copies a route to the hosts.
  bool Rehearse(uint64_t id, bool restores, bool claims_address);
  void ConnectClones();
  // Restores the backup on three other servers, by a command or offline. One of them has the
  // address of the host `dead`, which is off meanwhile. They end after they have met the hosts.
  void RehearseBackup(uint64_t dead, bool is_offline);

  // Ends all faults, and checks the first two rules. Then follows the advice until the ensemble is
  // whole, and returns the number of commands that this has taken.
  uint64_t Settle();

 private:
  struct Volume {
    std::unique_ptr<SimServer> server;
    // These are the writes that the server has applied to its present data.
    std::set<std::string> applied = {};
    bool is_clone = false;
  };
  struct Host {
    model::ServerId number;
    base::Duration clock_error{0};
    Volume* volume = nullptr;
    bool is_cut_off = false;
  };
  struct Write {
    base::Instant sent;
    model::ClusterId cluster;
    // The operator has destroyed a volume that may have had the only copy.
    bool may_be_destroyed = false;
  };

  // This is what the successor of a command owes to the ensembles before it. It is noted when the
  // command orders the successor, and checked when that first serves.
  struct Handover {
    const SimCommand* command = nullptr;
    model::Revision revision;
    base::Instant ordered;
    std::shared_ptr<const SessionKeeper::Lease> lease = nullptr;
  };

  // `adjust` may change the server's flags.
  Volume* NewVolume(uint64_t id, model::ServerId host, model::ServerId advertised_host,
                    const std::function<void(SimServerOptions*)>& adjust = nullptr);
  static model::ClusterId ClusterOf(const SimServer& server);
  void ApplyPartitions();
  void SendWrite(uint64_t id, const std::shared_ptr<std::optional<bool>>& outcome);
  void KeepWriting();
  bool Ask(uint64_t id, io::Request request);

  void OnDataLost(Volume* volume);
  // Returns true if `write` may be lost, because some command had not ended when it was sent.
  bool IsGivenUp(const Write& write, bool only_effective) const;
  void CheckUndisturbed();
  void NoteHandover(const SimCommand& command);
  void CheckHandovers();
  void CheckRoles() const;
  void CheckOneServes() const;
  void CheckWrites() const;
  // Runs one command that brings the ensemble closer to being whole.
  void FollowAdvice();
  void ReadmitServers();
  bool AwaitWhole(base::Duration time_max);

  const Options options_;
  base::Rng rng_;
  Schedule schedule_;
  Network network_;
  // All volumes stay, because the schedule may still refer to them.
  std::vector<std::unique_ptr<Volume>> volumes_;
  std::map<uint64_t, Host> hosts_;
  std::vector<Volume*> clones_;
  std::set<model::ServerId> isolated_clones_;
  uint64_t last_host_ = 10;

  // The storage ids of the servers that the operator has removed for good.
  std::set<model::StorageId> removed_;

  SimServer::Image backup_;
  // The ctime of the root in the ensemble that was founded last, and in its successors.
  base::WallTime founded_;
  // The storage ids of all founders, and of the founders of all ensembles but the last one.
  std::set<model::StorageId> founders_;
  std::set<model::StorageId> foreign_;
  std::vector<std::shared_ptr<SimCommand>> commands_;
  bool is_writing_ = false;
  uint64_t writes_sent_ = 0;
  std::map<std::string, Write> acknowledged_;
  model::Revision acknowledged_revision_max_;
  SessionKeeper sessions_{&schedule_, base::Rng(rng_.Next())};
  std::vector<Handover> handovers_;

  // The volumes that the third rule protects at present, and the cluster id of their ensemble. The
  // commands from the index `guarded_from_` on were started after this protection began.
  std::set<const Volume*> guarded_;
  model::ClusterId guarded_cluster_;
  size_t guarded_from_ = 0;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_SUCCESSIONS_WORLD_H_
