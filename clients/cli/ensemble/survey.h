// A Survey has the status of every server that can be found from --endpoints, whichever ensemble it
// belongs to. A single Connection cannot collect that: it sticks to the ensemble that answers
// first, and skips the servers of other ensembles and those that have lost their data.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_SURVEY_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_SURVEY_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "pando/v1/cluster.pb.h"

namespace pando::cli {

struct Survey {
  struct Answer {
    int64_t id() const { return status.header().server_id(); }
    // Returns 0 if the server belongs to no ensemble.
    uint64_t cluster() const { return status.header().cluster_id(); }

    // This is the address that was asked. It is empty if a Connection has chosen the server.
    std::string address;
    // This is false if the address comes only from a list of members. An unrelated server may
    // answer there, because all servers advertise 127.0.0.1 by default.
    bool is_endpoint = false;
    v1::StatusResponse status;
    // The server's certificate must have this name. If it is empty, the usual rules apply.
    std::string tls_server_name = {};
  };

  // Returns the answers of the servers that belong to `cluster`, or all if that is 0.
  std::vector<const Answer*> OfEnsemble() const;

  // This is the ensemble of --cluster, or else of the first endpoint that has one; 0 if none has.
  uint64_t cluster = 0;
  // A server has one answer for each address at which it was found.
  std::vector<Answer> answers;
  // These addresses were asked, and gave no answer.
  std::vector<std::string> silent = {};
};

// Asks all addresses of the endpoints and all members of the ensemble, in parallel. Each has
// `time_max` to answer. `first` is what `connection` has just got from AskStatus.
Survey TakeSurvey(const Connection& connection, const v1::StatusResponse& first,
                  std::chrono::milliseconds time_max);
// Like the above, but calls AskStatus itself, and returns its errors.
absl::StatusOr<Survey> TakeSurvey(Connection* connection, std::chrono::milliseconds time_max);

// Returns the options for a connection to `server` alone, whichever ensemble it is in. Its
// calls fail at once if no server listens there.
ConnectionOptions OptionsForAnyServer(const Connection& connection, const Survey::Answer& server);

// Returns the row of member `id`, or an empty one.
const v1::MemberStatus& RowOf(const v1::StatusResponse& response, int64_t id);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_SURVEY_H_
