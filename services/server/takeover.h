// Takeover: what `pandod --from-zookeeper` does before it starts as an ordinary server.
//
//   hold ZooKeeper's ports ─► convert its files ─► agree with the others ─► restore the chosen data
//
// takeover/agreement.h has the rules. Each step is recorded in the fence before another server can
// learn of it, so the process may end at any point. Main thread only.
#ifndef PANDO_SERVER_TAKEOVER_H_
#define PANDO_SERVER_TAKEOVER_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "machine/machine.h"
#include "server/config.h"
#include "server/election_port.h"
#include "server/waiting_ports.h"
#include "server/zookeeper_dirs.h"
#include "takeover/agreement.h"
#include "takeover/voters.h"

namespace pando::server {

class Takeover {
 public:
  // REQUIRES: config.replaced.
  explicit Takeover(Config config);

  // Returns the configuration with which the server starts; at once if an earlier start has ended
  // the takeover. This object must live while the server runs. CANCELLED: INT or TERM has arrived.
  absl::StatusOr<Config> Run();
  // Returns the state that Run has restored, or null. Clients wait less if it is not loaded again.
  std::unique_ptr<machine::Machine> TakeRestored() { return std::move(restored_); }

  // Converts and restores the data in Config::rehearsal_dir, and leaves a backup of it there. It
  // opens no port, and ZooKeeper may run meanwhile.
  absl::Status Rehearse(std::vector<std::string>* warnings);

 private:
  absl::Status Resume();
  absl::Status CheckPreconditions() const;
  absl::Status Prepare();
  absl::Status Agree(WaitingPorts* ports);
  absl::Status FetchBackup(const takeover::Record& next,
                           const std::vector<takeover::Report>& others, takeover::Voters* voters);
  absl::Status Store(const takeover::Record& record);
  absl::Status Install();
  bool IsVoterIn(const model::Membership& members) const;
  Config ServerConfig() const;

  const Config config_;
  ZooKeeperDirs dirs_{&config_};
  takeover::Report self_;
  std::unique_ptr<machine::Machine> restored_;
  ElectionPort election_port_{&config_, &dirs_};
};

}  // namespace pando::server

#endif  // PANDO_SERVER_TAKEOVER_H_
