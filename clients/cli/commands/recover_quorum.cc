// recover-quorum: says what may be lost, asks, and makes the server with the newest log go on.
#include <cstdint>
#include <cstdio>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/confirmation.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/ensemble/recovery_plan.h"
#include "cli/ensemble/succession.h"
#include "cli/ensemble/survey.h"

namespace pando::cli {
namespace {

struct RecoverQuorumArguments {
  std::vector<std::string> lost;
  bool yes = false;
};

absl::StatusOr<RecoveryPlan> FetchRecoveryPlan(const Globals& globals,
                                               const std::set<int64_t>& declared_lost) {
  Connection connection = globals.ConnectWithoutRoot();
  const absl::StatusOr<Survey> survey = TakeSurvey(&connection, connection.options().timeout);
  if (!survey.ok()) return survey.status();
  return PlanRecovery(*survey, declared_lost);
}

// The servers are asked again after the answer, because the user may take minutes to give it.
absl::Status ConfirmRecovery(const Globals& globals, const std::set<int64_t>& declared_lost,
                             const RecoveryPlan& plan) {
  if (!CanAskUser()) {
    return absl::FailedPreconditionError("nothing was changed; to confirm, add --yes");
  }
  if (!UserConfirms(absl::StrCat("\nGo on with the data of server ", plan.survivor, "?"))) {
    return absl::FailedPreconditionError("nothing was changed");
  }
  const absl::StatusOr<RecoveryPlan> now = FetchRecoveryPlan(globals, declared_lost);
  if (!now.ok() || *now == plan) return now.status();
  return absl::FailedPreconditionError(
      "the servers' state differs from what was shown, so nothing was changed; run this again");
}

// Returns the id of the restored ensemble.
absl::StatusOr<uint64_t> Recover(const ConnectionOptions& to_survivor, const RecoveryPlan& plan) {
  ConnectionOptions options = to_survivor;
  options.cluster = plan.cluster;
  Connection connection(std::move(options));
  // The address may be that of a load balancer. Both calls use the same connection to it.
  v1::StatusResponse status;
  PANDO_RETURN_IF_ERROR(AskStatus(&connection, &status));
  if (status.header().server_id() != plan.survivor) {
    return absl::FailedPreconditionError(
        absl::StrCat("server ", plan.survivor, " no longer answers at ", plan.address,
                     ", so nothing was changed; name each server's own address in --endpoints"));
  }
  v1::RecoverQuorumResponse response;
  const absl::Status called =
      connection.Call(CallKind::kWrite, &v1::ClusterService::Stub::RecoverQuorum,
                      v1::RecoverQuorumRequest(), &response);
  // The restart may have cut off the response. WaitForSuccessor finds out what has happened.
  if (!absl::IsAborted(called)) PANDO_RETURN_IF_ERROR(called);
  return WaitForSuccessor(to_survivor, status.server(), to_survivor.timeout);
}

absl::Status RunRecoverQuorum(const Globals& globals, const RecoverQuorumArguments& arguments) {
  const absl::StatusOr<std::set<int64_t>> declared_lost = ParseLostServers(arguments.lost);
  if (!declared_lost.ok()) return declared_lost.status();
  const absl::StatusOr<RecoveryPlan> plan = FetchRecoveryPlan(globals, *declared_lost);
  if (!plan.ok()) return plan.status();
  std::fputs(RecoveryPlanText(*plan).c_str(), stderr);
  if (!arguments.yes) PANDO_RETURN_IF_ERROR(ConfirmRecovery(globals, *declared_lost, *plan));

  const ConnectionOptions to_survivor =
      OptionsForAnyServer(globals.Connect(), plan->address, plan->tls_server_name);
  const absl::StatusOr<uint64_t> cluster = Recover(to_survivor, *plan);
  if (!cluster.ok()) return cluster.status();
  const std::string id = ClusterIdText(*cluster);
  switch (globals.FormatOr(Format::kTable)) {
    case Format::kTable:
      Print(absl::StrCat("server ", plan->survivor, " leads cluster ", id,
                         "; the others get their votes once they have copied its data\n"));
      break;
    case Format::kRaw:
      Print(id + "\n");
      break;
    case Format::kJson:
      Print(Line({{"cluster_id", id}, {"leader_id", plan->survivor}}) + "\n");
      break;
  }
  return absl::OkStatus();
}

}  // namespace

void AddRecoverQuorum(CommandLine* line) {
  const auto [command, arguments] =
      AddCommand(line, &line->app, "recover-quorum",
                 "Go on with the newest data after a majority of the voters has lost theirs",
                 RunRecoverQuorum);
  AddList(command, "--lost", &arguments->lost,
          "Voters that do not answer, and whose data you give up")
      ->type_name("ID,…");
  command->add_flag("-y,--yes", arguments->yes, "Do not ask for confirmation");
  command->footer(
      "Acknowledged writes may be lost, and all sessions end. Exits with status 1 if the recovery "
      "is not needed or not confirmed. See docs/disaster-recovery.md.");
}

}  // namespace pando::cli
