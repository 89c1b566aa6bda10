#include "cli/ensemble/recovery_plan.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status.h"
#include "cli/ensemble/comparison.h"
#include "cli/output/output.h"

namespace pando::cli {
namespace {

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

bool AreOfOneLine(const std::map<uint64_t, std::set<int64_t>>& clusters) {
  return std::ranges::all_of(
      clusters, [&](const auto& one) { return AreRelated(one.first, clusters.begin()->first); });
}

// Takes the servers of all ensembles but one out of the survey, and makes them the plan's rivals.
// The ensemble that stays is the one with a server that the operator has not declared lost.
absl::Status SetRivalsApart(const std::set<int64_t>& declared_lost, Survey* survey,
                            RecoveryPlan* plan) {
  std::map<uint64_t, std::set<int64_t>> clusters = ServersByCluster(*survey);
  if (clusters.size() < 2 || !AreOfOneLine(clusters)) return CheckOneEnsemble(*survey);
  const std::map<uint64_t, std::set<int64_t>> all = clusters;
  std::erase_if(clusters,
                [&](const auto& one) { return std::ranges::includes(declared_lost, one.second); });
  if (clusters.size() != 1) {
    return absl::FailedPreconditionError(
        absl::StrCat(CheckOneEnsemble(*survey).message(), ". ", CommandsThatDecide(*survey)));
  }
  survey->cluster = clusters.begin()->first;
  std::erase_if(survey->answers, [&](const Survey::Answer& answer) {
    const auto found = all.find(answer.cluster());
    if (found == all.end() || found->first == survey->cluster) return false;
    if (!found->second.contains(answer.id()) || answer.address.empty()) return true;
    plan->rivals.insert(answer.id());
    plan->servers[answer.id()] = answer;
    return true;
  });
  return CheckOneEnsemble(*survey);
}

// Returns the plan for an ensemble that has a leader, whose only task is to give up the rivals.
absl::StatusOr<RecoveryPlan> PlanBesideLeader(const Survey& survey, const Survey::Answer& member,
                                              RecoveryPlan plan) {
  if (plan.rivals.empty()) {
    const std::string advice = AdviceOnStoppedMembers(survey);
    return absl::FailedPreconditionError(absl::StrCat(
        "server ", member.status.leader_id(), " leads the ensemble, so it needs no recovery",
        advice.empty() ? "" : ". ", advice));
  }
  plan.cluster = member.cluster();
  plan.survivor = member.status.leader_id();
  plan.has_leader = true;
  plan.is_below_rival = std::ranges::any_of(plan.servers, [&](const auto& rival) {
    return rival.second.status.server().last_log_revision() >
           member.status.server().last_log_revision();
  });
  return plan;
}

// Names the empty servers that answer with the id of a silent member, but not at its address.
std::string NamesakesText(const Survey& survey, const Survey::Answer& survivor,
                          std::set<int64_t> silent) {
  std::string text;
  for (const Survey::Answer& answer : survey.answers) {
    if (answer.cluster() != 0 || answer.address.empty() || silent.erase(answer.id()) == 0) continue;
    absl::StrAppend(&text, "An empty server ", answer.id(), " answers at ", answer.address,
                    ", but this ensemble knows that member at ",
                    RowOf(survivor.status, answer.id()).addresses().client(), ". ");
  }
  return text;
}

std::string RivalsText(const RecoveryPlan& plan) {
  std::string text;
  for (const int64_t id : plan.rivals) {
    const Survey::Answer& rival = plan.servers.at(id);
    absl::StrAppend(&text, "- Server ", id, " gives up the data of cluster ",
                    ClusterIdText(rival.cluster()), ", up to revision ",
                    rival.status.server().last_log_revision(),
                    ", and keeps it in a folder before-recovery-TIME.\n  The writes that only "
                    "that cluster has are lost, even if they were acknowledged.\n");
  }
  return text;
}

// A survivor is silent for a moment while an interrupted recovery restarts it.
absl::Status NoSurvivorError(const Survey& survey) {
  const std::string silent =
      survey.silent.empty()
          ? ""
          : absl::StrCat(", but there is no answer from ", absl::StrJoin(survey.silent, ", "),
                         ", which may have it. Start every server, and try again");
  return absl::FailedPreconditionError(
      absl::StrCat("no server that answers has the ensemble's data", silent,
                   ". Be sure to name all servers in --endpoints. Only if none has the data, "
                   "restore a backup (docs/disaster-recovery.md)"));
}

}  // namespace

bool RecoveryPlan::HasSameEffect(const RecoveryPlan& other) const {
  const auto storage = [](const auto& server) {
    return server.second.status.server().storage_id();
  };
  const auto effect = [](const RecoveryPlan& plan) {
    return std::tie(plan.cluster, plan.last_revision, plan.has_leader, plan.lost, plan.silent,
                    plan.outdated, plan.rivals);
  };
  return effect(*this) == effect(other) &&
         std::ranges::equal(servers, other.servers, {}, storage, storage);
}

absl::StatusOr<RecoveryPlan> PlanRecovery(const Survey& whole_survey,
                                          const std::set<int64_t>& declared_lost) {
  PANDO_RETURN_IF_ERROR(CheckNoUnfinishedSuccessor(whole_survey));
  Survey survey = whole_survey;
  RecoveryPlan plan;
  PANDO_RETURN_IF_ERROR(SetRivalsApart(declared_lost, &survey, &plan));
  if (const std::set<int64_t> restored = ServersInRestore(survey); !restored.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("a backup was restored on ", ServersText(restored),
                     ", and this would bring back the data that it was to replace: finish with "
                     "`pando restore FILE`, or start those servers on empty directories"));
  }
  Census census = TakeCensus(survey);
  if (census.newest == nullptr) return NoSurvivorError(survey);
  for (const Survey::Answer* one : survey.OfEnsemble()) {
    if (one->status.leader_id() != 0) return PlanBesideLeader(survey, *one, std::move(plan));
    plan.stopped_for = std::max(plan.stopped_for, one->status.server().rival_cluster_id());
  }
  PANDO_RETURN_IF_ERROR(CheckOneFounding(survey));
  for (const int64_t id : declared_lost) {
    if (!plan.rivals.contains(id)) {
      PANDO_RETURN_IF_ERROR(CheckDeclaredLost(census, id));
    } else if (census.intact.contains(id)) {
      return absl::FailedPreconditionError(
          absl::StrCat("each of the two ensembles has a server ", id, ": stop the one at ",
                       plan.servers.at(id).address, ", and run `pando recover-quorum` without it"));
    }
  }
  std::set<int64_t> unknown;
  std::copy_if(
      census.silent.begin(), census.silent.end(), std::inserter(unknown, unknown.end()),
      [&](int64_t id) { return census.voters.contains(id) && !declared_lost.contains(id); });
  if (!unknown.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "there is no answer from ", ServersText(unknown),
        ", whose data may be intact and newer: start every voter, also on an empty disk, and check "
        "the network. ",
        NamesakesText(survey, *census.newest, unknown), "To give up their data, add --lost ",
        absl::StrJoin(unknown, ",")));
  }
  plan.cluster = survey.cluster;
  plan.survivor = census.newest->id();
  plan.last_revision = census.newest->status.server().last_log_revision();
  plan.lost = census.lost;
  plan.silent = census.silent;
  std::erase_if(plan.silent, [&](int64_t id) { return plan.rivals.contains(id); });
  // A server that runs on an old copy of its data directory counts as lost in the census. It is not
  // empty, though, so the plan lists it as outdated.
  for (const Survey::Answer* answer : survey.OfEnsemble()) {
    plan.outdated.insert(answer->id());
    plan.lost.erase(answer->id());
    if (!answer->address.empty()) plan.servers[answer->id()] = *answer;
  }
  plan.outdated.erase(plan.survivor);
  plan.servers[plan.survivor] = *census.newest;
  census.lost.insert(declared_lost.begin(), declared_lost.end());
  // Servers that have stopped for another ensemble elect no leader, however many they are.
  if (!census.HasLostMajority() && plan.stopped_for == 0) {
    return absl::FailedPreconditionError(
        "a majority of the voters has its data, so it can elect a leader without a loss: `pando "
        "doctor` says what prevents that");
  }
  if (census.newest->address.empty()) {
    return absl::UnavailableError(
        absl::StrCat("server ", plan.survivor, " has the newest log, but has stopped answering"));
  }
  return plan;
}

std::string CommandsThatDecide(const Survey& survey) {
  const std::map<uint64_t, std::set<int64_t>> clusters = ServersByCluster(survey);
  if (clusters.size() < 2 || !AreOfOneLine(clusters)) return "";
  std::vector<std::string> choices;
  for (const auto& [kept, servers] : clusters) {
    std::set<int64_t> others;
    for (const auto& [cluster, ids] : clusters) {
      if (cluster != kept) others.insert(ids.begin(), ids.end());
    }
    const bool serves = std::ranges::any_of(survey.answers, [kept = kept](const auto& answer) {
      return answer.cluster() == kept && answer.status.server().not_serving().empty();
    });
    // A copy has the server id of its original, so --lost cannot tell the two apart.
    const bool shares_id =
        std::ranges::any_of(servers, [&](int64_t id) { return others.contains(id); });
    std::string how =
        absl::StrCat("run `pando recover-quorum --lost ", absl::StrJoin(others, ","), "`");
    if (shares_id) {
      how = serves ? "stop the servers of the other"
                   : "stop the servers of the other, and run `pando recover-quorum`";
    }
    choices.insert(
        serves ? choices.begin() : choices.end(),
        absl::StrCat("To keep cluster ", ClusterIdText(kept),
                     serves ? ", which serves, " : ", which does not serve, ", how, "."));
  }
  return absl::StrJoin(choices, " ");
}

std::string AdviceOnStoppedMembers(const Survey& survey) {
  std::set<int64_t> stopped;
  bool has_leader = false;
  for (const Survey::Answer* answer : survey.OfEnsemble()) {
    if (answer->status.server().rival_cluster_id() != 0) stopped.insert(answer->id());
    has_leader |= answer->status.leader_id() != 0;
  }
  if (stopped.empty() || !has_leader) return "";
  return absl::StrCat("The other members go on without ", ServersText(stopped),
                      ". If the rival is gone for good, start ", ServersText(stopped),
                      " on an empty data directory, which the leader then fills.");
}

std::string RecoveryPlanText(const RecoveryPlan& plan) {
  if (plan.has_leader) {
    return absl::StrCat(
        "Cluster ", ClusterIdText(plan.cluster),
        " has a leader, and goes on with its data and its sessions.\n\n", RivalsText(plan),
        plan.is_below_rival ? "- Its FENCING TOKENS ARE LOWER than those of the data that is given "
                              "up. If a program has used one of those,\n  save a backup afterwards "
                              "and restore it, which raises them.\n"
                            : "");
  }
  std::string text = absl::StrCat(
      "Cluster ", ClusterIdText(plan.cluster),
      plan.stopped_for == 0 ? " has lost its majority"
                            : absl::StrCat(" has stopped serving, because it has met cluster ",
                                           ClusterIdText(plan.stopped_for)),
      ". Server ", plan.survivor, " has the newest log, up to revision ", plan.last_revision,
      ",\nand would go on as the only voter of a restored ensemble with a new cluster id.\n\n",
      RivalsText(plan), "- Writes that server ", plan.survivor,
      " has not received are lost, even if they were acknowledged.\n",
      "- All sessions end, with their ephemeral nodes and locks.\n");
  if (!plan.lost.empty()) {
    absl::StrAppend(
        &text, "- The data of ", ServersText(plan.lost), " is replaced by a copy. ",
        "If a volume is only not mounted, or fails to read for now,\n  bring it back instead: "
        "nothing is lost then.\n");
  }
  if (!plan.silent.empty()) {
    absl::StrAppend(&text, "- The old data of ", ServersText(plan.silent),
                    " is set aside as soon as the restored ensemble reaches it. If it has newer\n"
                    "  writes, its server only stops serving. Until then, a majority of such "
                    "servers would serve beside the restored ensemble.\n");
  }
  if (!plan.outdated.empty()) {
    absl::StrAppend(&text, "- The data of ", ServersText(plan.outdated), " is set aside.\n");
  }
  return text;
}

}  // namespace pando::cli
