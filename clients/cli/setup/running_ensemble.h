// A RunningEnsemble is what the servers say about themselves. Each command of the set-up first
// compares its folder with it (site.h).
#ifndef PANDO_CLIENTS_CLI_SETUP_RUNNING_ENSEMBLE_H_
#define PANDO_CLIENTS_CLI_SETUP_RUNNING_ENSEMBLE_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/setup/record.h"
#include "cli/setup/settings.h"
#include "pando/v1/namespace.pb.h"

namespace pando::cli::setup {

struct RunningServer {
  v1::Member member;
  absl::StatusOr<v1::DescribeServerResponse> description;

  // Returns none without a description.
  Settings settings() const;
};

struct RunningEnsemble {
  explicit RunningEnsemble(ConnectionOptions options) : connection(std::move(options)) {}

  // Sets all fields. It needs a leader, but not all members.
  absl::Status Read();
  // Asks all members again, in parallel.
  void DescribeMembers();
  // Fails if another command has changed the record since Read.
  absl::Status WriteRecord(const Record& record);

  Connection connection;
  // This is the id in the servers' certificates, or else the configured one. A restore changes
  // neither, but an operator may configure the id of a successor afterwards.
  std::string cluster_id;
  std::map<int64_t, RunningServer> servers;
  std::map<std::string, v1::Namespace> namespaces;  // by path
  std::string record_text;
  std::optional<int64_t> record_version;  // nullopt: there is no record
};

// Returns the id of the ensemble if the server has no --cluster-id.
std::string ConfiguredClusterId(const v1::StatusResponse& status);
bool HasMember(const v1::Namespace& space, const std::string& id);

// Repeats `attempt` until it succeeds or `timeout` has passed, and returns its last result.
absl::Status RetryFor(std::chrono::milliseconds timeout,
                      const std::function<absl::Status()>& attempt);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_RUNNING_ENSEMBLE_H_
