// This pure function decides whether `pando recover-quorum` is proven to be needed, and with whose
// data the ensemble goes on.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_RECOVERY_PLAN_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_RECOVERY_PLAN_H_

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "cli/ensemble/survey.h"

namespace pando::cli {

struct RecoveryPlan {
  uint64_t cluster = 0;
  // These describe the server with the newest log, as in its Survey::Answer.
  int64_t survivor = 0;
  std::string address;
  std::string tls_server_name;
  int64_t last_revision = 0;
  // These members run without their data.
  std::set<int64_t> lost;
  // These members do not answer. The operator has declared the voters among them lost.
  std::set<int64_t> silent;
  // These members have the old ensemble's data too, which they set aside.
  std::set<int64_t> outdated;

  friend bool operator==(const RecoveryPlan&, const RecoveryPlan&) = default;
};

// `declared_lost` are the members of which the operator says that their data is gone for good.
// Returns FAILED_PRECONDITION, with what to do instead, if the ensemble may get a leader without a
// recovery, or if a voter that was not asked may have a newer log.
absl::StatusOr<RecoveryPlan> PlanRecovery(const Survey& survey,
                                          const std::set<int64_t>& declared_lost);

// Returns the lines that tell the operator what the recovery does, and what may be lost.
std::string RecoveryPlanText(const RecoveryPlan& plan);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_RECOVERY_PLAN_H_
