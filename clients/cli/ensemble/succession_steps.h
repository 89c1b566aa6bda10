// SuccessionSteps decides which calls `pando restore` and `pando recover-quorum` make to carry out
// their plan (docs/protocols.md). It is pure, so the simulator runs it as the commands do:
//
//   send order(); then, until there is a result(): ask servers() for their status, and send Next()
//
// Invariant: FinishSuccessor is sent only in a round in which the servers that still have the old
// ensemble's data are no majority of it, unless the operator has declared them lost.
//
// Invariant: the successor is finished only when the longest lease that any server has reported has
// passed since the first such round, unless the operator has said that the clients are stopped.
//
// Invariant: a server is told to give up its data only if that is of an ensemble which the plan has
// shown to the operator, or of one that the server has founded alone since then.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_SUCCESSION_STEPS_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_SUCCESSION_STEPS_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "base/time.h"
#include "cli/ensemble/recovery_plan.h"
#include "cli/ensemble/restore_plan.h"

namespace pando::cli {

// This has the status of each server that has answered in one round, by its id.
using ServerStatuses = std::map<int64_t, v1::StatusResponse>;

// Returns the longest time for which a client may rely on a session of one of these servers.
std::chrono::milliseconds LongestLease(const std::map<int64_t, Survey::Answer>& servers);

struct ServerCall {
  using Request = std::variant<v1::RestoreRequest, v1::RecoverQuorumRequest,
                               v1::FollowSuccessorRequest, v1::FinishSuccessorRequest>;
  int64_t server = 0;
  Request request;
};

class SuccessionSteps {
 public:
  // A successor waits this long for the command to finish it, or --timeout if that is longer.
  static constexpr std::chrono::milliseconds kFinishWithinMin{10'000};

  enum class Stage : uint8_t {
    kBuilding,   // The first server builds the successor.
    kFinishing,  // Other servers set their data aside, and then the successor is finished.
    kFollowing,  // The remaining servers set their data aside, and all copy the successor's.
  };

  // REQUIRES: the plan's first server has got the backup `upload`.
  SuccessionSteps(const RestorePlan& plan, uint64_t upload, int64_t above,
                  std::chrono::milliseconds timeout);
  SuccessionSteps(const RecoveryPlan& plan, std::chrono::milliseconds timeout);

  // Returns the call that makes the first server build a successor, if the plan needs one.
  const std::optional<ServerCall>& order() const { return order_; }
  const std::map<int64_t, Survey::Answer>& servers() const { return servers_; }
  // The operator has said that no client relies on a session any more.
  void SkipLeases() { skips_leases_ = true; }
  // `now` is a time after the last of the `statuses` has arrived.
  std::vector<ServerCall> Next(const ServerStatuses& statuses, base::Instant now);
  // A failed call is repeated in the next round. Its error only explains a later failure.
  void OnResponse(const ServerCall& call, const absl::Status& status);

  Stage stage() const { return stage_; }
  // Returns true if the last round has waited only for the leases to end.
  bool waits_for_leases() const { return waits_for_leases_; }
  // Returns the id of the ensemble that the command has built or keeps, or 0 until it is known.
  uint64_t successor() const { return successor_; }
  // Returns the id of the ensemble that the servers have now, or nullopt until the command ends.
  const std::optional<absl::StatusOr<uint64_t>>& result() const { return result_; }
  // Returns the error of a command that has waited for `waited` in its present stage.
  absl::Status TimeoutError(std::chrono::milliseconds waited) const;

 private:
  void CheckBuilt(const ServerStatuses& statuses);
  std::vector<ServerCall> Finish(const ServerStatuses& statuses, base::Instant now);
  std::vector<ServerCall> Postpone(base::Instant now);
  std::vector<ServerCall> Follow(const ServerStatuses& statuses);
  void NoteLog(const v1::StatusResponse& status);
  // Returns true if the server has given up its old data, and is empty or in the successor.
  bool IsReplaced(int64_t id, const ServerStatuses& statuses) const;
  // Returns true if the command may tell the server to give up the data that it has now.
  bool MayReplace(const v1::StatusResponse& status) const;
  ServerCall FollowCall(int64_t id, uint64_t storage) const;
  const v1::ServerState& Planned(int64_t id) const { return servers_.at(id).status.server(); }
  void WaitFor(int64_t id, const ServerStatuses& statuses);

  const std::map<int64_t, Survey::Answer> servers_;
  const int64_t first_;
  std::optional<ServerCall> order_;
  // These servers set their data aside before the successor is finished.
  std::set<int64_t> replaced_first_;
  // The command ends once these servers serve the successor.
  std::set<int64_t> awaited_;

  Stage stage_ = Stage::kBuilding;
  uint64_t successor_ = 0;
  // This is the term and the revision of the newest log that was seen in the old ensemble.
  std::pair<int64_t, int64_t> newest_log_;
  bool skips_leases_ = false;
  // This is the longest lease that a server has reported before the successor was finished.
  std::chrono::milliseconds lease_ = LongestLease(servers_);
  // From this time on, the old ensemble has had no majority. It is kNever until then.
  base::Instant without_majority_since_ = base::kNever;
  base::Instant next_postponement_;
  bool waits_for_leases_ = false;
  // This has the last refusal of each server.
  std::map<int64_t, std::string> refusals_;
  // The server that the last round was waiting for, and the reason.
  std::string obstacle_;
  std::optional<absl::StatusOr<uint64_t>> result_;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_SUCCESSION_STEPS_H_
