// These checks find out whether the servers belong to one ensemble, and whether their configuration
// ties them to it.
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/connection/cluster_id.h"
#include "cli/doctor/checks.h"
#include "cli/doctor/wording.h"
#include "cli/ensemble/comparison.h"
#include "cli/ensemble/recovery_plan.h"
#include "model/lineage.h"

namespace pando::cli::doctor {
namespace {

using StatesById = std::map<int64_t, v1::ServerState>;

// Returns the servers that run, but belong to no ensemble.
StatesById ServersWithoutEnsemble(const Examination& examination) {
  StatesById servers;
  for (const Survey::Answer& answer : examination.survey.answers) {
    const bool is_member = std::any_of(
        examination.members.begin(), examination.members.end(),
        [&](const auto& one) { return one.id == answer.id() && one.address == answer.address; });
    if (answer.cluster() == 0 && (answer.is_endpoint || is_member)) {
      servers.emplace(answer.id(), answer.status.server());
    }
  }
  return servers;
}

std::string ClusterIdSetting(const v1::ServerState& server) {
  const uint64_t configured = server.configured_cluster_id();
  return configured != 0 ? ClusterIdText(configured) : "unknown";
}

std::string AdviceOnForming(const StatesById& servers) {
  ServersByValue settings;
  bool has_lost_data = false;
  bool needs_bootstrap = false;
  for (const auto& [id, server] : servers) {
    settings[ClusterIdSetting(server)].push_back(id);
    has_lost_data = has_lost_data || server.lost_data();
    needs_bootstrap = needs_bootstrap || server.needs_bootstrap();
  }
  if (has_lost_data) {
    return "The ensemble has existed, and its data is missing here. Check that the volumes are "
           "mounted, start the other servers, and name them all in --endpoints. If none has the "
           "data, run `pando restore FILE` (docs/disaster-recovery.md).";
  }
  const auto names_same = [&](const auto& setting) {
    return NameOneEnsemble(setting.first, settings.begin()->first);
  };
  if (settings.size() > 1 && std::ranges::all_of(settings, names_same)) {
    return "The ensemble has been restored before, so it has had data. Check that the volumes are "
           "mounted. If the data is lost, run `pando restore FILE`. To begin empty instead, give "
           "all "
           "servers the same --cluster-id, and run `pando bootstrap`.";
  }
  if (settings.size() > 1) {
    return absl::StrCat("Give all servers the same --cluster-id. It is ", DifferenceText(settings),
                        ".");
  }
  if (needs_bootstrap) {
    return "If the ensemble is new, start every server with the same --initial-cluster, and run "
           "`pando bootstrap`. If it has had data, do not: check that the volumes are mounted, "
           "start the other servers, and name them all in --endpoints. If the data is lost, run "
           "`pando restore FILE`.";
  }
  return "Start every server with the same --initial-cluster, or check its --join. If the ensemble "
         "exists already, name all its servers in --endpoints, and run this again.";
}

Finding JudgeUnformed(const StatesById& servers) {
  std::map<std::string, std::set<int64_t>> reasons;
  for (const auto& [id, server] : servers) {
    if (!server.not_serving().empty()) reasons[server.not_serving()].insert(id);
  }
  std::string problem = "no server that answers is in an ensemble yet";
  for (const auto& [reason, ids] : reasons) {
    absl::StrAppend(&problem, "; ", ServersText(ids), ": ", reason);
  }
  return {Severity::kCritical,
          "not-formed",
          {},  // The finding is about the ensemble.
          problem,
          AdviceOnForming(servers)};
}

std::string AdviceOnFollowing(const Examination& examination, const v1::ServerState& server) {
  const model::ClusterId configured(server.configured_cluster_id());
  const std::string cluster = ClusterIdText(examination.cluster);
  if (configured && !model::IsOrReplaces(model::ClusterId(examination.cluster), configured)) {
    return absl::StrCat("Its --cluster-id ", ClusterIdSetting(server),
                        " names another ensemble. If it belongs to this one, set ", cluster, ".");
  }
  const std::string mount = "If its volume is not mounted, stop it and mount the volume. ";
  if (examination.leader == 0) return mount + "Otherwise it gets the data once there is a leader.";
  return absl::StrCat(mount, "Otherwise it gets the data from the leader. If that does not begin, ",
                      "give it --cluster-id ", cluster,
                      ", and compare its --initial-cluster or --join with `pando member ls`.");
}

// Returns the servers of earlier ensembles if none of them serves, or is a member of the successor
// that has a leader. Otherwise it returns none.
std::set<int64_t> FindRemovedServers(const Survey& survey) {
  const auto led = std::ranges::find_if(
      survey.answers, [](const Survey::Answer& one) { return one.status.leader_id() != 0; });
  std::set<int64_t> removed;
  if (led == survey.answers.end()) return removed;
  for (const Survey::Answer& one : survey.answers) {
    if (one.cluster() == 0 || one.cluster() == led->cluster()) continue;
    if (one.status.server().not_serving().empty() || RowOf(led->status, one.id()).id() != 0 ||
        !model::IsOrReplaces(model::ClusterId(led->cluster()), model::ClusterId(one.cluster()))) {
      return {};
    }
    removed.insert(one.id());
  }
  return removed;
}

std::string AdviceOnSplit(const Survey& survey) {
  if (std::string commands = CommandsThatDecide(survey); !commands.empty()) {
    if (const std::set<int64_t> removed = FindRemovedServers(survey); !removed.empty()) {
      commands =
          absl::StrCat("The ensemble that serves does not have ", ServersText(removed),
                       " as a member. If that is meant, stop what still runs there, and take "
                       "it out of --endpoints. Otherwise you have to choose. ",
                       commands);
    }
    return absl::StrCat(commands,
                        " The servers in --lost set their data aside. If they run on copies from "
                        "a rehearsal, stop them instead.");
  }
  return "If they are meant to be separate, correct --endpoints. Otherwise choose the ensemble "
         "that stays, and save the others with `pando snapshot save`. Stop their servers, move "
         "their data directories away, and start them with the --cluster-id of the one that stays; "
         "those that are not its members also need `pando member add --voter`, and --join instead "
         "of --initial-cluster.";
}

// Returns nullopt if the servers belong to one ensemble, and none has stopped for another.
std::optional<Finding> JudgeEnsembles(const Survey& survey) {
  std::set<uint64_t> serving;
  std::set<int64_t> stopped;
  uint64_t rival = 0;
  for (const Survey::Answer& answer : survey.answers) {
    const v1::ServerState& server = answer.status.server();
    if (server.not_serving().empty()) serving.insert(answer.cluster());
    if (server.rival_cluster_id() == 0) continue;
    stopped.insert(answer.id());
    rival = server.rival_cluster_id();
  }
  if (const absl::Status settled = CheckNoUnfinishedSuccessor(survey); !settled.ok()) {
    return Finding{
        Severity::kWarning,
        "unfinished-restore",
        {},
        absl::StrCat(settled.message()),
        "Wait for that, or restart the server. If the command has failed, run it again."};
  }
  if (const absl::Status one = CheckOneEnsemble(survey); !one.ok()) {
    std::string problem(one.message());
    if (serving.size() > 1 || ServersByCluster(survey).size() == 1)
      problem += ". Clients see different trees, and can hold the same lock";
    if (!stopped.empty())
      absl::StrAppend(&problem, ". A rival has stopped ", ServersText(stopped),
                      " with all data kept");
    return Finding{Severity::kCritical,
                   "separate-ensembles",
                   {},  // The finding is about all servers.
                   problem,
                   AdviceOnSplit(survey)};
  }
  if (stopped.empty()) return std::nullopt;
  std::string advice = AdviceOnStoppedMembers(survey);
  if (advice.empty()) {
    advice = absl::StrCat(
        "To keep that cluster, add its servers to --endpoints, and run `pando "
        "recover-quorum --lost ",
        absl::StrJoin(stopped, ","),
        "`. If it is gone for good, run `pando recover-quorum`, which says what else "
        "it needs.");
  }
  return Finding{
      Severity::kCritical,
      "stopped-for-rival",
      {stopped.begin(), stopped.end()},
      absl::StrCat("it has stopped serving and keeps its data, because it has met cluster ",
                   ClusterIdText(rival), " of the same line, of which no server answers"),
      advice};
}

}  // namespace

Findings FindStrayServers(const Examination& examination) {
  Findings findings;
  if (std::optional<Finding> split = JudgeEnsembles(examination.survey))
    findings.push_back(*std::move(split));
  const StatesById servers = ServersWithoutEnsemble(examination);
  if (examination.members.empty()) {
    findings.push_back(JudgeUnformed(servers));
    return findings;
  }
  if (examination.cluster == 0) return findings;
  for (const auto& [id, server] : servers) {
    findings.push_back(
        {Severity::kWarning,
         "server-without-data",
         {id},
         absl::StrCat("it runs without the ensemble's data",
                      server.not_serving().empty() ? "" : ": ", server.not_serving()),
         AdviceOnFollowing(examination, server)});
  }
  return findings;
}

Findings CheckClusterId(const Examination& examination) {
  std::set<int64_t> servers;
  for (const Survey::Answer* answer : examination.survey.OfEnsemble()) {
    if (answer->status.server().configured_cluster_id() == 0) {
      servers.insert(answer->id());
    }
  }
  if (examination.cluster == 0 || servers.empty()) return {};
  return {{Severity::kNote,
           "no-cluster-id",
           {servers.begin(), servers.end()},
           "the configuration does not name the ensemble, so a server that starts without its data "
           "cannot be sure which one is its own",
           absl::StrCat("Add this line to the configuration file, in place of one with `unknown`: "
                        "cluster-id = \"",
                        ClusterIdText(examination.cluster),
                        "\". The flag is --cluster-id, the variable PANDO_CLUSTER_ID, and the Helm "
                        "chart's value clusterId. It takes effect at the next start.")}};
}

}  // namespace pando::cli::doctor
