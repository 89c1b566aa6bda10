// DevServers: the pandod processes of `pando dev`.
#ifndef PANDO_CLIENTS_CLI_DEV_SERVERS_H_
#define PANDO_CLIENTS_CLI_DEV_SERVERS_H_

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/dev/options.h"
#include "cli/process/child.h"

namespace pando::cli {

// For the main thread.
class DevServers {
 public:
  // `options` must outlive this object.
  DevServers(const DevOptions& options, int founders) : options_(options), founders_(founders) {}

  // REQUIRES: server `id` is not running.
  absl::Status Start(int id);
  // Kills the server and waits for its end. REQUIRES: it is running.
  void Kill(int id);
  bool Runs(int id) const { return children_.contains(id); }
  pid_t Process(int id) const { return children_.at(id).pid(); }
  // Returns true if the server is ready for clients. Waits at most 3 s.
  bool Serves(int id) const;
  // Returns true if it is ready, and is a voter in its own list of the members.
  bool ServesAsVoter(int id) const;
  // Does what `pando bootstrap` does. It has no effect unless all founders run, and none has data.
  void Bootstrap() const;
  // Returns a server that exited without Kill or Stop, once.
  struct Ended {
    int id;
    std::string how;
  };
  std::optional<Ended> TakeEnded();
  // Returns true if TakeEnded would return a server.
  bool AnyEnded();

  // Sends TERM to all servers, and KILL after 10 s. Returns OK if all exited without errors. `wait`
  // must return after a short time, or when a child process has ended.
  absl::Status Stop(const std::function<void()>& wait);

 private:
  const DevOptions& options_;
  const int founders_;
  std::map<int, Child> children_;  // the running servers
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_DEV_SERVERS_H_
