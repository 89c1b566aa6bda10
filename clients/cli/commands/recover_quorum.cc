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
#include "cli/doctor/folder_withdrawals.h"
#include "cli/ensemble/recovery_plan.h"
#include "cli/ensemble/succession.h"
#include "cli/ensemble/survey.h"

namespace pando::cli {
namespace {

struct RecoverQuorumArguments {
  std::vector<std::string> lost;
  bool are_clients_stopped = false;
  bool yes = false;
};

absl::StatusOr<RecoveryPlan> FetchRecoveryPlan(const Globals& globals,
                                               const std::set<int64_t>& declared_lost) {
  const absl::StatusOr<Survey> survey = TakeSettledSurvey(globals.ConnectWithoutRoot());
  if (!survey.ok()) return survey.status();
  return PlanRecovery(*survey, declared_lost);
}

// The plan is fetched again after the confirmation, because the user may take minutes to answer.
absl::Status ConfirmRecovery(const Globals& globals, const std::set<int64_t>& declared_lost,
                             const RecoveryPlan& plan) {
  PANDO_RETURN_IF_ERROR(
      Confirm(absl::StrCat("\nGo on with the data of server ", plan.survivor, "?")));
  const absl::StatusOr<RecoveryPlan> now = FetchRecoveryPlan(globals, declared_lost);
  if (!now.ok() || now->HasSameEffect(plan)) return now.status();
  return absl::FailedPreconditionError(
      "the servers' state differs from what was shown, so nothing was changed; run this again");
}

absl::Status RunRecoverQuorum(const Globals& globals, const RecoverQuorumArguments& arguments) {
  const absl::StatusOr<std::set<int64_t>> declared_lost = ParseLostServers(arguments.lost);
  if (!declared_lost.ok()) return declared_lost.status();
  const absl::StatusOr<RecoveryPlan> plan = FetchRecoveryPlan(globals, *declared_lost);
  if (!plan.ok()) return plan.status();
  PANDO_RETURN_IF_ERROR(doctor::CheckServersHaveWithdrawals(globals.Connect(), globals.profile));
  std::string text = RecoveryPlanText(*plan);
  if (!plan->has_leader) {
    text += PromotionText(plan->servers.at(plan->survivor)) +
            LeaseText(plan->servers, arguments.are_clients_stopped);
  }
  std::fputs(text.c_str(), stderr);
  if (!arguments.yes) PANDO_RETURN_IF_ERROR(ConfirmRecovery(globals, *declared_lost, *plan));

  const Connection connection = globals.ConnectWithoutRoot();
  const v1::StatusResponse& survivor = plan->has_leader ? v1::StatusResponse::default_instance()
                                                        : plan->servers.at(plan->survivor).status;
  SuccessionSteps steps(*plan, connection.options().timeout);
  if (arguments.are_clients_stopped) steps.SkipLeases();
  const absl::StatusOr<uint64_t> cluster =
      RunSuccession(connection, std::move(steps),
                    static_cast<uint64_t>(RowOf(survivor, plan->survivor).disk_bytes()));
  if (!cluster.ok()) return cluster.status();
  const std::string id = ClusterIdText(*cluster);
  PrintResult(globals.FormatOr(Format::kTable), {{"cluster_id", id}, {"leader_id", plan->survivor}},
              absl::StrCat("server ", plan->survivor, " leads cluster ", id,
                           "; the others get their votes once they have copied its data\n"),
              id + "\n");
  return absl::OkStatus();
}

}  // namespace

void AddRecoverQuorum(CommandLine* line) {
  const auto [command, arguments] =
      AddCommand(line, &line->app, "recover-quorum",
                 "Go on with the newest data after a majority of the voters has lost theirs",
                 RunRecoverQuorum);
  AddList(command, "--lost", &arguments->lost,
          "Servers whose data you give up: they are down, or in a rival ensemble")
      ->type_name("ID,...");
  command->add_flag("--clients-stopped", arguments->are_clients_stopped, kClientsStoppedHelp);
  command->add_flag("-y,--yes", arguments->yes, "Do not ask for confirmation");
  command->footer(
      "Acknowledged writes may be lost, and all sessions end. Exits with status 1 if the recovery "
      "is not needed or not confirmed. See docs/disaster-recovery.md.");
}

}  // namespace pando::cli
