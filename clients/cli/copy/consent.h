// The one rule by which the command line and the console decide whether a plan is applied: it stops
// if it has a risk that its user has not accepted.
#ifndef PANDO_CLIENTS_CLI_COPY_CONSENT_H_
#define PANDO_CLIENTS_CLI_COPY_CONSENT_H_

#include <string>

#include "absl/status/status.h"
#include "cli/copy/plan.h"

namespace pando::cli {

// Adds the concerns about wider access. REQUIRES: the plan has its writes.
void JudgeAccess(CopyPlan* plan);
// Adds a concern if the plan's source is a dump that was made under another root than `root`.
// `has_path` is true if the user has given the target path.
void JudgeRoot(const std::string& root, bool has_path, CopyPlan* plan);

// Returns the command line options that would accept the plan's concerns, each after a blank.
std::string OptionsToAccept(const CopyPlan& plan);
// Accepts all concerns. This is for a user who is shown the plan and then asked to confirm it.
void AcceptConcerns(CopyPlan* plan);

// Returns why the plan must not be applied and what the user can do, or "".
std::string WhyPlanStops(const CopyPlan& plan);
// Returns the text of WhyPlanStops as FAILED_PRECONDITION, or OK.
absl::Status CheckConsent(const CopyPlan& plan);
// Does the same for writes without a plan. `loss` is why they could not be undone, or "".
absl::Status CheckNoLoss(const std::string& loss);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_CONSENT_H_
