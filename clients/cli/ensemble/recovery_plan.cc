#include "cli/ensemble/recovery_plan.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status.h"
#include "cli/ensemble/comparison.h"
#include "cli/output/output.h"

namespace pando::cli {
namespace {

absl::Status CheckSurvivor(const Survey::Answer& answer) {
  if (answer.status.leader_id() != 0) {
    return absl::FailedPreconditionError(absl::StrCat(
        "server ", answer.status.leader_id(), " leads the ensemble, so it needs no recovery"));
  }
  if (answer.status.has_server()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("server ", answer.id(),
                   " is too old to say how far its log reaches: start it with a newer pandod"));
}

absl::Status CheckDeclaredLost(const Census& census, int64_t id) {
  if (census.lost.contains(id)) return absl::OkStatus();
  const v1::MemberStatus& member = RowOf(census.newest->status, id);
  if (member.id() == 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("--lost names server ", id, ", which is not a member"));
  }
  if (!census.intact.contains(id) && !member.reachable()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("--lost names server ", id, ", but it is running with its data"));
}

}  // namespace

absl::StatusOr<RecoveryPlan> PlanRecovery(const Survey& survey,
                                          const std::set<int64_t>& declared_lost) {
  PANDO_RETURN_IF_ERROR(CheckOneEnsemble(survey));
  if (const std::set<int64_t> restored = ServersInRestore(survey); !restored.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("a backup was restored on ", ServersText(restored),
                     ", and this would bring back the data that it was to replace: finish with "
                     "`pando restore FILE`, or start those servers on empty directories"));
  }
  Census census = TakeCensus(survey);
  if (census.newest == nullptr) {
    return absl::FailedPreconditionError(
        "no server that answers has the ensemble's data: name all servers in --endpoints. If none "
        "has it, restore a backup (docs/disaster-recovery.md)");
  }
  for (const Survey::Answer* one : survey.OfEnsemble()) PANDO_RETURN_IF_ERROR(CheckSurvivor(*one));
  for (const int64_t id : declared_lost) PANDO_RETURN_IF_ERROR(CheckDeclaredLost(census, id));
  std::set<int64_t> unknown;
  std::copy_if(
      census.silent.begin(), census.silent.end(), std::inserter(unknown, unknown.end()),
      [&](int64_t id) { return census.voters.contains(id) && !declared_lost.contains(id); });
  if (!unknown.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "there is no answer from ", ServersText(unknown),
        ", whose data may be intact and newer: start every voter, also on an empty disk, and check "
        "the network. To give up their data, add --lost ",
        absl::StrJoin(unknown, ",")));
  }
  RecoveryPlan plan{.cluster = survey.cluster,
                    .survivor = census.newest->id(),
                    .address = census.newest->address,
                    .tls_server_name = census.newest->tls_server_name,
                    .last_revision = census.newest->status.server().last_log_revision(),
                    .lost = census.lost,
                    .silent = census.silent,
                    .outdated = {}};
  // A server on an earlier directory of this ensemble lacks its member's data, but is not empty.
  for (const Survey::Answer* answer : survey.OfEnsemble()) {
    plan.outdated.insert(answer->id());
    plan.lost.erase(answer->id());
  }
  plan.outdated.erase(plan.survivor);
  census.lost.insert(declared_lost.begin(), declared_lost.end());
  if (!census.HasLostMajority()) {
    return absl::FailedPreconditionError(
        "a majority of the voters has its data, so it can elect a leader without a loss: `pando "
        "doctor` says what prevents that");
  }
  if (plan.address.empty()) {
    return absl::UnavailableError(
        absl::StrCat("server ", plan.survivor, " has the newest log, but has stopped answering"));
  }
  return plan;
}

std::string RecoveryPlanText(const RecoveryPlan& plan) {
  std::string text = absl::StrCat(
      "Cluster ", ClusterIdText(plan.cluster), " has lost its majority. Server ", plan.survivor,
      " has the newest log, up to revision ", plan.last_revision,
      ",\nand would go on as the only voter of a restored ensemble with a new cluster id.\n\n",
      "- Writes that server ", plan.survivor,
      " has not received are lost, even if they were acknowledged.\n",
      "- All sessions end, with their ephemeral nodes and locks. A client that reaches no server\n"
      "  relies on its locks until its session timeout has passed.\n");
  if (!plan.lost.empty()) {
    absl::StrAppend(
        &text, "- The data of ", ServersText(plan.lost), " is replaced by a copy. ",
        "If a volume is only not mounted, or fails to read for now,\n  bring it back instead: "
        "nothing is lost then.\n");
  }
  if (!plan.silent.empty()) {
    absl::StrAppend(&text, "- The old data of ", ServersText(plan.silent),
                    " is set aside as soon as the restored ensemble reaches it.\n  Until then, a "
                    "majority of such servers would serve beside it.\n");
  }
  if (!plan.outdated.empty()) {
    absl::StrAppend(
        &text, "- The data of ", ServersText(plan.outdated),
        " is set aside. A server before 0.5.0 needs a restart on an empty directory.\n");
  }
  return text;
}

}  // namespace pando::cli
