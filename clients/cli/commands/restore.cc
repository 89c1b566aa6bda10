// restore: verifies a backup, says what will be lost, asks, and replaces the ensemble by it.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/backup/rclone.h"
#include "cli/backup/source.h"
#include "cli/commands/command.h"
#include "cli/commands/confirmation.h"
#include "cli/doctor/restore_warnings.h"
#include "cli/ensemble/comparison.h"
#include "cli/ensemble/restore_plan.h"
#include "cli/ensemble/succession.h"
#include "cli/output/progress.h"
#include "model/limits.h"

namespace pando::cli {
namespace {

struct RestoreArguments {
  std::string from;
  std::vector<std::string> lost;
  int64_t above = 0;
  bool if_empty = false;
  bool are_clients_stopped = false;
  bool may_open_root = false;
  bool yes = false;
};

absl::StatusOr<RestorePlan> PlanOfArguments(const Connection& connection, const Survey& survey,
                                            const RestoreArguments& arguments,
                                            const model::Membership& saved) {
  const absl::StatusOr<std::set<int64_t>> lost = ParseLostServers(arguments.lost);
  if (!lost.ok()) return lost.status();
  return PlanRestore(survey, connection.options().endpoints, *lost, saved);
}

// Returns 0 if neither the servers' data nor their configuration names an ensemble.
uint64_t IntendedCluster(const RestorePlan& plan) {
  return plan.cluster() != 0 ? plan.cluster()
                             : plan.servers.at(plan.first).status.server().configured_cluster_id();
}

// Returns no members if the backup is of another ensemble than `cluster`.
absl::StatusOr<model::Membership> ReadSavedMembers(const BackupSource& backup, uint64_t cluster) {
  const absl::StatusOr<Ancestry> ancestry =
      ReadAncestry([&](const TakeBytes& take) { return backup.Read(take); });
  if (!ancestry.ok()) return base::Annotate(ancestry.status(), backup.name());
  return AreRelated(ancestry->cluster.value(), cluster) ? ancestry->members : model::Membership();
}

std::set<int64_t> RestoredServers(const RestorePlan& plan) {
  std::set<int64_t> ids;
  for (const auto& [id, answer] : plan.servers) ids.insert(id);
  return ids;
}

std::string RestorePlanText(const RestorePlan& plan, const BackupSource& backup) {
  const SnapshotFacts& facts = backup.facts();
  const uint64_t source = facts.header.cluster.value();
  std::string text =
      absl::StrCat("The backup in ", base::Printable(backup.name()), " is intact.\nIt has ",
                   facts.nodes, " nodes as of ", TimeText(facts.time.ms), ", at revision ",
                   facts.header.mark.revision.value(), ".\n\n");
  for (const auto& [id, answer] : plan.servers) {
    const int64_t last = answer.status.server().last_log_revision();
    absl::StrAppend(
        &text, "- Server ", id, " at ", base::Printable(answer.address),
        last == 0 ? " has no data" : absl::StrCat(" gives up its data of revision ", last), ".\n");
  }
  if (!plan.silent.empty()) {
    absl::StrAppend(
        &text, "- There is no answer from ", ServersText(plan.silent),
        plan.cluster() != 0
            ? ". A member gets the backup when the others reach it, unless it has newer writes.\n"
            : ". A member that returns with data keeps it, until you give it up as `pando doctor` "
              "shows.\n  A majority of such members would SERVE BESIDE the restored ensemble.\n");
  }
  if (!plan.left_out.empty()) {
    absl::StrAppend(&text, "- The restored ensemble will not have ", ServersText(plan.left_out),
                    " of --initial-cluster, which no endpoint names.\n");
  }
  if (!plan.removed.empty()) {
    absl::StrAppend(&text, "- The restore leaves out ", ServersText(plan.removed),
                    ", which only `pando member add` makes a member again.\n");
  }
  if (!plan.new_members.empty()) {
    absl::StrAppend(&text, "- The restore ADDS ", ServersText(plan.new_members),
                    ", which the backup does not have. If you had removed that, stop it, and take\n"
                    "  it out of --endpoints.\n");
  }
  if (!plan.missing_voters.empty()) {
    absl::StrAppend(&text,
                    "- The restored ensemble will have FEWER VOTERS than the backup's, "
                    "because there is no answer from ",
                    ServersText(plan.missing_voters), ".\n");
  }
  text += PromotionText(plan.servers.at(plan.first));
  if (!AreRelated(source, IntendedCluster(plan))) {
    absl::StrAppend(&text, "- The backup is of ANOTHER ensemble, ", ClusterIdText(source), ".\n");
  }
  return text +
         "- Every write since the backup is lost, and all sessions end with their locks.\n"
         "- Each server keeps its old data in a folder before-recovery-TIME.\n";
}

absl::Status UploadBackup(Connection* connection, const BackupSource& backup, uint64_t upload) {
  Progress progress(/*total=*/0);
  v1::UploadBackupRequest request;
  request.set_upload_id(upload);
  const auto send = [&] {
    const auto sent = connection->Call(CallKind::kRepeatableWrite,
                                       &v1::ClusterService::Stub::UploadBackup, request);
    progress.Step(request.chunk().size());
    request.set_offset(request.offset() + static_cast<int64_t>(request.chunk().size()));
    request.clear_chunk();
    return sent.status();
  };
  PANDO_RETURN_IF_ERROR(backup.Read([&](std::string_view part) {
    request.mutable_chunk()->append(part);
    return request.chunk().size() < model::kMiB ? absl::OkStatus() : send();
  }));
  return send();
}

// Returns the id of the restored ensemble, once all servers that have answered serve it.
absl::StatusOr<uint64_t> RestoreServers(const Globals& globals, const RestorePlan& plan,
                                        const BackupSource& backup,
                                        const RestoreArguments& arguments) {
  const Connection connection = globals.ConnectWithoutRoot();
  Connection to_first(OptionsForAnyServer(connection, plan.servers.at(plan.first)));
  const uint64_t upload = uint64_t{std::random_device()()} + 1;
  PANDO_RETURN_IF_ERROR(
      base::Annotate(UploadBackup(&to_first, backup, upload), "nothing was changed"));
  SuccessionSteps steps(plan, upload, arguments.above, connection.options().timeout);
  if (arguments.are_clients_stopped) steps.SkipLeases();
  return RunSuccession(connection, std::move(steps), backup.facts().bytes);
}

void PrintRestored(Format format, uint64_t cluster, const std::set<int64_t>& servers) {
  const std::string id = ClusterIdText(cluster);
  PrintResult(format, {{"cluster_id", id}, {"restored_servers", servers}},
              servers.empty()
                  ? absl::StrCat("the ensemble ", id, " exists already; nothing was changed\n")
                  : absl::StrCat("restored ", ServersText(servers), " as cluster ", id, "\n"),
              id + "\n");
}

absl::Status CheckAllEmpty(const RestorePlan& plan) {
  const bool all_empty = std::ranges::all_of(
      plan.servers, [](const auto& server) { return !server.second.status.server().lost_data(); });
  if (all_empty && plan.last_revision == 0 && plan.silent.empty() && plan.left_out.empty())
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      "--if-empty needs an answer from every server that it has never had data; see `pando "
      "status`");
}

absl::Status RunRestore(const Globals& globals, const RestoreArguments& arguments) {
  const Format format = globals.FormatOr(Format::kTable);
  FindRcloneConfig(arguments.from, globals.profile);
  const Connection connection = globals.ConnectWithoutRoot();
  const absl::StatusOr<Survey> survey = TakeSettledSurvey(connection);
  if (!survey.ok()) return survey.status();
  // This first plan finds the ensemble whose backup is needed.
  absl::StatusOr<RestorePlan> plan = PlanOfArguments(connection, *survey, arguments, {});
  if (!plan.ok()) return plan.status();
  if (arguments.if_empty && plan->cluster() != 0) {
    PrintRestored(format, plan->cluster(), {});
    return absl::OkStatus();
  }
  if (arguments.if_empty) PANDO_RETURN_IF_ERROR(CheckAllEmpty(*plan));
  const RestoreTarget target = {IntendedCluster(*plan), doctor::AskFounding(connection, *plan)};
  const absl::StatusOr<BackupSource> backup = BackupSource::Open(arguments.from, target);
  if (!backup.ok()) return backup.status();
  const absl::StatusOr<model::Membership> saved = ReadSavedMembers(*backup, target.cluster);
  if (!saved.ok()) return saved.status();
  plan = PlanOfArguments(connection, *survey, arguments, *saved);
  if (!plan.ok()) return plan.status();
  const auto warnings = doctor::WarnOfRestore(connection, globals.profile, *plan, target, *backup);
  if (!warnings.ok()) return warnings.status();
  const std::string text =
      RestorePlanText(*plan, *backup) + LeaseText(plan->servers, arguments.are_clients_stopped);
  std::fputs((text + warnings->text).c_str(), stderr);
  if (!arguments.yes && !arguments.if_empty) {
    PANDO_RETURN_IF_ERROR(Confirm("\nRestore this backup?"));
  } else if (warnings->opens_root && !arguments.may_open_root) {
    return absl::FailedPreconditionError(
        "this backup would open the root to every client, so nothing was changed; to restore it "
        "all the same, add --open-root");
  }
  // The plan is fetched again, because the download and the confirmation may have taken minutes.
  const absl::StatusOr<Survey> again = TakeSettledSurvey(connection);
  if (!again.ok()) return again.status();
  const absl::StatusOr<RestorePlan> now = PlanOfArguments(connection, *again, arguments, *saved);
  if (!now.ok()) return now.status();
  if (!now->HasSameServers(*plan)) {
    return absl::FailedPreconditionError(
        "the servers' state differs from what was shown, so nothing was changed; run this again");
  }
  const absl::StatusOr<uint64_t> cluster = RestoreServers(globals, *now, *backup, arguments);
  if (cluster.ok()) PrintRestored(format, *cluster, RestoredServers(*now));
  return cluster.status();
}

}  // namespace

void AddRestore(CommandLine* line) {
  const auto [command, arguments] =
      AddCommand(line, &line->app, "restore", "Replace the data of the running servers by a backup",
                 RunRestore);
  command
      ->add_option("FILE", arguments->from,
                   "A backup, or a folder of `pando backup` for its newest one; also REMOTE:PATH "
                   "of rclone, or - for stdin")
      ->required();
  AddList(command, "--lost", &arguments->lost, "Voters that are down, if they are a majority")
      ->type_name("ID,...");
  command
      ->add_option("--above", arguments->above,
                   "Last revision of the lost ensemble, if a clock is or was wrong")
      ->transform(Decimal())
      ->check(AtLeast(0))
      ->type_name("REVISION");
  command->add_flag("--if-empty", arguments->if_empty,
                    "Restore only if no server has had data, and do not ask");
  command->add_flag("--clients-stopped", arguments->are_clients_stopped, kClientsStoppedHelp);
  command->add_flag("--open-root", arguments->may_open_root,
                    "With --yes or --if-empty, go on even if the backup opens the root to all");
  command->add_flag("-y,--yes", arguments->yes, "Do not ask for confirmation");
  command->footer(
      "The servers may serve, lack a majority, or be empty. They keep their old data aside. If the "
      "command is interrupted,\nrun it again. See docs/backups.md.");
}

}  // namespace pando::cli
