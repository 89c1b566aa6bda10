// These functions carry out `pando restore` and `pando recover-quorum` on real servers.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_SUCCESSION_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_SUCCESSION_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/ensemble/succession_steps.h"
#include "cli/ensemble/survey.h"

namespace pando::cli {

inline constexpr char kClientsStoppedHelp[] =
    "All clients are stopped, so do not wait for their sessions to time out";

// Parses the values of --lost.
absl::StatusOr<std::set<int64_t>> ParseLostServers(const std::vector<std::string>& words);

// Returns the line of a plan which says that `source` gets a vote, or "" if it has one.
std::string PromotionText(const Survey::Answer& source);

// Returns the line of a plan which says how long the command waits for the sessions of `servers`,
// or "" if they have none.
std::string LeaseText(const std::map<int64_t, Survey::Answer>& servers, bool are_clients_stopped);

// Takes a survey. If a server has an unfinished successor, it first waits for that to end.
absl::StatusOr<Survey> TakeSettledSurvey(const Connection& connection);

// Makes the calls of `steps`, and returns the id of the ensemble that the servers then have. The
// time that they get grows with `bytes`, which is the size of the data.
absl::StatusOr<uint64_t> RunSuccession(const Connection& connection, SuccessionSteps steps,
                                       uint64_t bytes);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_SUCCESSION_H_
