// This pure function decides whether `pando recover-quorum` is proven to be needed, and with whose
// data the ensemble goes on. The command also decides between two ensembles of one line: the one
// whose servers the operator declares lost is given up.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_RECOVERY_PLAN_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_RECOVERY_PLAN_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "cli/ensemble/survey.h"

namespace pando::cli {

struct RecoveryPlan {
  // Returns true if both plans do the same to the same data directories.
  bool HasSameEffect(const RecoveryPlan& other) const;

  // This ensemble goes on, with the data of the server `survivor`, which has its newest log.
  uint64_t cluster = 0;
  int64_t survivor = 0;
  int64_t last_revision = 0;
  // If the ensemble has a leader, it needs no successor, and only the `rivals` change.
  bool has_leader = false;
  // The ensemble has a leader, and a rival has got to higher revisions than it has.
  bool is_below_rival = false;
  // These members run without their data.
  std::set<int64_t> lost;
  // These members do not answer. The operator has declared the voters among them lost.
  std::set<int64_t> silent;
  // These members have the old ensemble's data too, which they set aside.
  std::set<int64_t> outdated;
  // These servers run with the data of another ensemble of the same line, which the operator gives
  // up.
  std::set<int64_t> rivals;
  // This is the ensemble for which the members have stopped serving, or 0.
  uint64_t stopped_for = 0;
  // These are the answers of the survivor, the outdated members and the rivals.
  std::map<int64_t, Survey::Answer> servers;
};

// `declared_lost` are the members of which the operator says that their data is gone for good.
// Returns FAILED_PRECONDITION, with what to do instead, if the ensemble may get a leader without a
// recovery, or if a voter that was not asked may have a newer log.
absl::StatusOr<RecoveryPlan> PlanRecovery(const Survey& survey,
                                          const std::set<int64_t>& declared_lost);

// Returns sentences that name the command with which each of the surveyed ensembles is kept. The
// result is empty unless there are several, and all are of one line.
std::string CommandsThatDecide(const Survey& survey);

// Says how to bring back members that have stopped for a rival while their ensemble has a leader.
// Returns nothing if there are none.
std::string AdviceOnStoppedMembers(const Survey& survey);

// Returns the lines that tell the operator what the recovery does, and what may be lost.
std::string RecoveryPlanText(const RecoveryPlan& plan);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_RECOVERY_PLAN_H_
