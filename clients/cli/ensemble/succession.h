// These are the steps by which `pando restore` and `pando recover-quorum` replace an ensemble.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_SUCCESSION_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_SUCCESSION_H_

#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/ensemble/survey.h"

namespace pando::cli {

// Parses the values of --lost.
absl::StatusOr<std::set<int64_t>> ParseLostServers(const std::vector<std::string>& words);

// Waits until the server that was in the state `before` leads the successor, and returns its id.
absl::StatusOr<uint64_t> WaitForSuccessor(const ConnectionOptions& options,
                                          const v1::ServerState& before,
                                          std::chrono::milliseconds time_max);

// Tells a server to follow the successor, and to set the data directory `storage` aside if it still
// has that.
void AskToFollow(const ConnectionOptions& options, uint64_t storage, uint64_t successor);
// Waits until the server that was in the state `before` serves as a member of the successor. An
// empty server may have founded another ensemble since then, and is told to set that aside.
absl::Status WaitForFollower(const ConnectionOptions& options, const v1::ServerState& before,
                             uint64_t successor, Connection::Clock::time_point deadline);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_SUCCESSION_H_
