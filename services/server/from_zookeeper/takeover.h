// Takeover does what `pandod --from-zookeeper` has to do before it starts as an ordinary server:
//
//   hold ZooKeeper's ports ─► convert its files ─► agree with the others ─► restore the chosen data
//
// takeover/agreement.h has the rules by which the servers agree. Their progress is recorded in the
// fence, a file in ZooKeeper's directories that also keeps ZooKeeper from starting
// (docs/formats/takeover.md).
//
// This object is a local variable in run.cc, and only the main thread uses it.
//
// Invariant: each step is recorded in the fence before another server can learn of it, so the
// process may end at any point.
//
// Invariant: Run returns a configuration only once the fence has the phase kDone.
#ifndef PANDO_FROM_ZOOKEEPER_TAKEOVER_H_
#define PANDO_FROM_ZOOKEEPER_TAKEOVER_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "config/config.h"
#include "from_zookeeper/election_port.h"
#include "from_zookeeper/waiting_ports.h"
#include "from_zookeeper/zookeeper_dirs.h"
#include "machine/machine.h"
#include "takeover/agreement.h"
#include "takeover/voters.h"

namespace pando::server {

class Takeover {
 public:
  // REQUIRES: config.replaced.
  explicit Takeover(Config config);

  // Carries out the takeover, and returns the configuration with which the server starts. It
  // returns at once if an earlier start has completed the takeover, and returns CANCELLED if SIGINT
  // or SIGTERM arrives while it waits for the other servers. This object must live while the server
  // runs, because it has the election port.
  absl::StatusOr<Config> Run();
  // Returns the state that Run has restored, or null. The server starts with it instead of loading
  // it again, so that clients wait less.
  std::unique_ptr<machine::Machine> TakeRestored() { return std::move(restored_); }

  // Converts and restores the data in Config::rehearsal_dir, and leaves a backup of it there. It
  // fails if the server would not pass its probes. It calls the other voters but opens no port, and
  // ZooKeeper may run meanwhile.
  absl::Status Rehearse(std::vector<std::string>* warnings);
  // Returns the certificates of the election port, or null. The peer port shares them, so that a
  // withdrawal applies to both.
  std::shared_ptr<tls::Watcher> peer_tls() const { return election_port_.watcher(); }
  ElectionPort& election_port() { return election_port_; }

 private:
  absl::Status Resume();
  // Returns this server to Pando if it has gone back to a ZooKeeper that never served (way_back.h).
  absl::Status UndoUnusedWayBack();
  absl::Status CheckPreconditions() const;
  // Checks that ZooKeeper has stopped, and converts its files to a backup if this server is a
  // voter.
  absl::Status Prepare();
  // Calls each other voter once, and fails unless this server could be replaced now.
  absl::Status RehearseWait();
  // Returns the answers of the other voters after `duration`. A voter that would reject this
  // server's certificate has an error instead of its report, so that it leads to no fence.
  takeover::Voters::Answers Poll(takeover::Voters* voters, base::Duration duration);
  // Exchanges reports with the other voters until a plan is decided.
  absl::Status Agree(WaitingPorts* ports);
  absl::Status FetchBackup(const takeover::Record& next,
                           const std::vector<takeover::Report>& others, takeover::Voters* voters);
  // Writes `record` to the fence, and then publishes it on the election port.
  absl::Status Store(const takeover::Record& record);
  // Restores the backup of the decided plan, if this server is one of its voters and has that
  // backup. For a plan without data, it creates an empty directory, and puts its storage id into
  // this server's copy of the plan. Then records the phase kDone.
  absl::Status Install();
  // Waits until another voter names this server's host, if neither zoo.cfg nor the plan has it.
  absl::Status LearnOwnHost();
  size_t Quorum() const;
  bool IsVoterIn(const model::Membership& members) const;
  Config ServerConfig() const;

  const Config config_;
  ZooKeeperDirs dirs_{&config_};
  // This is what the server reports to the others.
  takeover::Report self_;
  std::unique_ptr<machine::Machine> restored_;
  ElectionPort election_port_{&config_, &dirs_};
};

}  // namespace pando::server

#endif  // PANDO_FROM_ZOOKEEPER_TAKEOVER_H_
