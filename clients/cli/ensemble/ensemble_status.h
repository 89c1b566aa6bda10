// EnsembleStatus: the status of all servers of an ensemble.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_ENSEMBLE_STATUS_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_ENSEMBLE_STATUS_H_

#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/output/output.h"
#include "pando/v1/cluster.pb.h"

namespace pando::cli {

// Each server but the first has this long to answer.
inline constexpr std::chrono::milliseconds kStatusTimeMax{1'000};

struct EnsembleStatus {
  // The ensemble as seen by one server, preferably one that knows a leader. The entry of each
  // server that answered is its own, except for `reachable`, `health`, `lag` and the role LEARNER.
  v1::StatusResponse view;
  std::set<int64_t> answered;  // ids of the servers that answered
};

// Asks only the server of `connection`.
absl::Status AskStatus(Connection* connection, v1::StatusResponse* response);
// Asks on a connection of its own.
absl::Status AskStatusAt(const ConnectionOptions& options, v1::StatusResponse* response);
// Returns true if the view `a` is more recent than `b`. A view with a leader ranks highest, then
// the later term, and then the leader's own view, from which the others learn its verdicts.
bool IsMoreRecent(const v1::StatusResponse& a, const v1::StatusResponse& b);

// Asks the server of `connection`, then every other member at its own address, in parallel and for
// at most a second. So the result is also correct for servers that are partitioned from each other.
// It asks each member by calling `ask`, from many threads at once.
using AskMemberAt = std::function<absl::Status(const ConnectionOptions&, v1::StatusResponse*)>;
absl::StatusOr<EnsembleStatus> FetchEnsembleStatus(Connection* connection,
                                                   const AskMemberAt& ask = AskStatusAt);

absl::StatusOr<v1::ListMembersResponse> FetchMembers(Connection* connection);
// Returns the members that the server of `connection` knows of. This needs no leader.
absl::StatusOr<v1::ListMembersResponse> FetchKnownMembers(Connection* connection);
// Returns the server's settings, and whom it trusts.
absl::StatusOr<v1::DescribeServerResponse> AskDescription(Connection* connection);

// Combines the responses. `first`: the response of the first server.
EnsembleStatus CombineStatus(const v1::StatusResponse& first,
                             const std::vector<v1::StatusResponse>& others);

// Returns a name such as "catching-up", as in the metrics.
std::string HealthText(v1::MemberHealth health);

std::string EnsembleStatusText(const EnsembleStatus& status, Format format,
                               Columns columns = Columns::kAll);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_ENSEMBLE_STATUS_H_
