// SimCommand is one run of `pando restore` or `pando recover-quorum` under virtual time. Every
// decision is made by the command line's own planners and steps, and requests and responses pass
// through the server's own translation. Only gRPC is left out.
//
// Actions in the schedule keep the object alive. Single-threaded.
#ifndef PANDO_SIM_SUCCESSIONS_SIM_COMMAND_H_
#define PANDO_SIM_SUCCESSIONS_SIM_COMMAND_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/ensemble/succession_steps.h"
#include "sim/schedule.h"
#include "sim/sim_server.h"

namespace pando::sim {

class SimCommand : public std::enable_shared_from_this<SimCommand> {
 public:
  struct Options {
    // A command without a backup is a recovery.
    std::optional<SimServer::Image> backup = std::nullopt;
    std::set<int64_t> lost = {};
    // Returns the servers that the operator's machine reaches at this moment. Each is an endpoint.
    std::function<std::vector<SimServer*>()> reachable;
    // Called before each call that changes something, with its number from 0 on. It may interrupt
    // the command, and the call is then not made.
    std::function<void(SimCommand*, uint64_t number)> before_call = nullptr;
    std::function<void(const std::string&)> trace = nullptr;
  };

  static std::shared_ptr<SimCommand> Start(Schedule* schedule, Options options);
  // Ends the command as Ctrl-C does. Calls that it has sent still arrive.
  void Interrupt();

  // Returns the id of the resulting ensemble, or nullopt while the command runs.
  const std::optional<absl::StatusOr<uint64_t>>& result() const { return result_; }
  bool succeeded() const { return result_ && result_->ok(); }
  // Returns base::kNever while the command runs.
  base::Instant ended_at() const { return ended_at_; }
  uint64_t calls() const { return calls_; }
  // Returns the server that was ordered to build a successor, or null.
  const SimServer* first() const { return first_; }
  bool declares_lost() const { return !options_.lost.empty(); }
  // Returns null until the command has a plan.
  const cli::SuccessionSteps* steps() const { return steps_ ? &*steps_ : nullptr; }
  // Returns true once the command has succeeded, or has sent another call after the one that orders
  // a server to build the successor. Until then, the command must have no effect on the other
  // servers.
  bool has_taken_effect() const { return has_taken_effect_ || succeeded(); }

 private:
  SimCommand(Schedule* schedule, Options options)
      : schedule_(schedule), options_(std::move(options)) {}

  void Later(base::Duration delay, std::function<void()> action);
  void TakeSurvey(std::function<void(const cli::Survey&)> then);
  void Plan(const cli::Survey& survey);
  void Poll();
  void SendAll(std::vector<cli::ServerCall> calls);
  void Send(const cli::ServerCall& call, const std::function<void(const absl::Status&)>& on_reply);
  void End(absl::StatusOr<uint64_t> result);

  Schedule* const schedule_;
  const Options options_;
  std::optional<cli::SuccessionSteps> steps_;
  base::Instant deadline_;
  uint64_t calls_ = 0;
  const SimServer* first_ = nullptr;
  bool has_taken_effect_ = false;
  base::Instant ended_at_ = base::kNever;
  std::optional<absl::StatusOr<uint64_t>> result_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_SUCCESSIONS_SIM_COMMAND_H_
