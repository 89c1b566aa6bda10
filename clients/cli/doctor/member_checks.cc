// The checks of the ensemble as a whole.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/doctor/checks.h"
#include "cli/doctor/wording.h"
#include "cli/ensemble/comparison.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/ensemble/recovery_plan.h"

namespace pando::cli::doctor {
namespace {

// A member has two links that can fail separately: to this machine, and to the leader.
std::optional<Finding> JudgeMember(const MemberState& member, bool has_leader) {
  if (member.runs_empty) return std::nullopt;  // FindStrayServers reports it.
  if (member.waits_for_takeover) {
    Finding finding = JudgeTakeoverWait(member.silence);
    finding.servers = {member.id};
    return finding;
  }
  if (!member.works()) {
    return Finding{
        Severity::kWarning,
        "member-down",
        {member.id},
        absl::StrCat("down or frozen: neither the other members nor this client hear it (",
                     member.silence, ")"),
        absl::StrCat("Start it; the last line of its log says why it has stopped. If it is gone "
                     "for good, replace it: on hosts, run `pando member rm ",
                     member.id,
                     "` and add a new server; on Kubernetes, see docs/disaster-recovery.md, A lost "
                     "node.")};
  }
  if (!member.silence.empty() && !member.is_local_elsewhere) {
    return Finding{
        Severity::kWarning,
        "member-unreachable",
        {member.id},
        absl::StrCat("the other members hear it, but this client does not (", member.silence, ")"),
        "Check its --listen-client and --advertise-client, its certificate, and the "
        "firewalls between this machine and it."};
  }
  if (has_leader && !member.heard) {
    return Finding{Severity::kWarning,
                   "member-cut-off",
                   {member.id},
                   "it runs, but the leader does not hear it",
                   "Check the network between the peer ports, and the peer addresses in `pando "
                   "member ls`. The logs of both say if one refuses the other."};
  }
  if (has_leader && !member.healthy()) {
    return Finding{
        Severity::kWarning,
        "member-unhealthy",
        {member.id},
        "the leader does not count it as healthy: " + HealthText(member.health),
        member.health == v1::MEMBER_HEALTH_CATCHING_UP
            ? "It has just started or joined. Wait while its lag in `pando status` decreases."
            : "Check its disk, its CPU and its network. It counts again by itself once it "
              "acknowledges writes in time."};
  }
  if (member.refused) {
    return Finding{Severity::kWarning,
                   "administrators-differ",
                   {member.id},
                   "it refuses an administrator whom another server accepts",
                   "Give all servers the same --super-digest, --admin-identity, "
                   "--sasl-super-users and --require-auth."};
  }
  return std::nullopt;
}

// Returns a phrase such as "server 1 does not hear servers 2, 3" for each intact voter that lacks a
// link to another one.
std::set<std::string> MissingLinks(const Survey& survey, const Census& census) {
  std::set<std::string> links;
  for (const Survey::Answer* answer : survey.OfEnsemble()) {
    std::set<int64_t> unheard;
    for (const v1::MemberStatus& row : answer->status.members()) {
      const bool counts = census.intact.contains(row.id()) && census.voters.contains(row.id());
      if (counts && !row.reachable()) unheard.insert(row.id());
    }
    if (unheard.empty() || !census.voters.contains(answer->id())) continue;
    links.insert(absl::StrCat("server ", answer->id(), " does not hear ", ServersText(unheard)));
  }
  return links;
}

Finding JudgeOutage(const Examination& examination) {
  const Census census = TakeCensus(examination.survey);
  size_t voters = 0;
  size_t running = 0;
  std::set<int64_t> missing;
  for (const MemberState& member : examination.members) {
    if (!member.votes) continue;
    ++voters;
    if (census.lost.contains(member.id)) continue;
    if (member.works()) {
      ++running;
    } else {
      missing.insert(member.id);
    }
  }
  const size_t majority = voters / 2 + 1;
  std::string problem = absl::StrCat("there is no leader, so writes fail; running: ", running,
                                     " of ", voters, " voters, needed: ", majority);
  if (!census.lost.empty()) {
    absl::StrAppend(&problem, "; the data of ", ServersText(census.lost), " is gone");
  }
  const std::set<std::string> links = MissingLinks(examination.survey, census);
  std::set<int64_t> replaced;
  for (const Survey::Answer* answer : examination.survey.OfEnsemble()) {
    if (census.lost.contains(answer->id())) replaced.insert(answer->id());
  }
  std::string advice;
  if (census.HasLostMajority() && !replaced.empty()) {
    advice = absl::StrCat(
        "The ensemble has replaced the data directory of ", ServersText(replaced),
        " by a newer one, which may be hidden under a volume that was mounted later. Start the "
        "newer one. If it is lost, run `pando recover-quorum` (docs/disaster-recovery.md).");
  } else if (census.HasLostMajority()) {
    advice =
        "Too few voters have their data to elect a leader. If a volume is not mounted, stop its "
        "server and mount it. If the data is lost for good, run `pando recover-quorum` "
        "(docs/disaster-recovery.md).";
  } else if (running < majority) {
    advice = absl::StrCat("Start ", ServersText(missing),
                          ", or restore the network to those that run. If they are lost for good, "
                          "see `pando recover-quorum` in docs/disaster-recovery.md.");
  } else if (!links.empty()) {
    advice = absl::StrCat("Check the network between the peer ports: ", absl::StrJoin(links, "; "),
                          ". The logs say if one server refuses another.");
  } else {
    advice = "Enough voters run. Unless an election ends soon, follow what they say.";
    for (const Survey::Answer* answer : examination.survey.OfEnsemble()) {
      const std::string& reason = answer->status.server().not_serving();
      const std::string line = absl::StrCat(" Server ", answer->id(), ": ", reason, ".");
      // A server may have answered at several addresses.
      if (!reason.empty() && advice.find(line) == std::string::npos) advice += line;
    }
  }
  return {Severity::kCritical,
          "no-leader",
          {},  // The finding is about the ensemble.
          problem,
          advice};
}

// All servers are asked, because each knows only of the rejoins since its own start.
std::optional<Finding> JudgeRejoin(const Survey& survey, int64_t id) {
  int64_t ago_ms = kDamageReportedSeconds * 1'000;
  for (const Survey::Answer* answer : survey.OfEnsemble()) {
    const int64_t seen_ms = RowOf(answer->status, id).rejoined_ago_ms();
    if (seen_ms > 0) ago_ms = std::min(ago_ms, seen_ms);
  }
  if (ago_ms == kDamageReportedSeconds * 1'000) return std::nullopt;
  return Finding{
      Severity::kWarning,
      "member-rejoined",
      {id},
      absl::StrCat("it came back without its data ", SpanText(ago_ms),
                   " ago, and was given a copy by the leader"),
      "Unless you have replaced its disk, check that its volume is mounted at "
      "--data-dir, and read its log. Restart no other server before you know the cause."};
}

std::optional<Finding> JudgeMajority(const Examination& examination) {
  if (examination.leader == 0) return JudgeOutage(examination);
  int voters = 0;
  int working = 0;
  int awaiting_vote = 0;
  for (const MemberState& member : examination.members) {
    if (!member.votes && member.becomes_voter) ++awaiting_vote;
    if (!member.votes) continue;
    ++voters;
    if (member.healthy()) ++working;
  }
  const int majority = voters / 2 + 1;
  const std::string count = absl::StrCat(working, " of ", voters, " voters");
  if (voters + awaiting_vote > 2 && working <= majority) {
    return Finding{Severity::kCritical,
                   "no-spare-voter",
                   {},
                   absl::StrCat("only ", count, " work: if one more fails, writes fail"),
                   "Bring back or replace the missing ones. Until then, restart no other server."};
  }
  if (voters <= 2) {
    return Finding{voters == 1 ? Severity::kNote : Severity::kWarning,
                   "too-few-voters",
                   {},
                   voters == 1 ? "the ensemble has one voter: if it fails, writes fail"
                               : "the ensemble has two voters: if either fails, writes fail",
                   "For production, have three: run `pando member add --voter` for each new "
                   "server, and start it with --join."};
  }
  if (voters % 2 == 0 && awaiting_vote == 0) {
    return Finding{Severity::kNote,
                   "even-voters",
                   {},
                   absl::StrCat(voters, " voters tolerate no more failures than ", voters - 1),
                   "Add a voter or remove one."};
  }
  return std::nullopt;
}

}  // namespace

Findings CheckMembers(const Examination& examination) {
  if (!examination.administrator) return {};
  // An unfinished restore is reported alone, because the other findings would mistake the restored
  // servers for ones that have lost their data.
  const std::set<int64_t> restored = ServersInRestore(examination.survey);
  if (!restored.empty() && examination.leader == 0) {
    return {{Severity::kCritical,
             examination.members.empty() ? "not-formed" : "no-leader",
             {},
             absl::StrCat("a restore is not finished, so writes fail: ", ServersText(restored),
                          " cannot form an ensemble until all servers of --initial-cluster have "
                          "the same backup"),
             "Start all of today's servers as they are, and run `pando restore FILE` with the "
             "backup (docs/backups.md)."}};
  }
  Findings findings = FindStrayServers(examination);
  // The advice below would be wrong for a server that waits for an operator's command.
  const bool waits_for_command =
      std::ranges::any_of(examination.survey.answers, [](const auto& one) {
        const v1::ServerState& server = one.status.server();
        return server.has_unfinished_successor() || server.rival_cluster_id() != 0;
      });
  const bool has_rivals = !CommandsThatDecide(examination.survey).empty();
  if (examination.members.empty() || waits_for_command || has_rivals) return findings;
  if (const auto finding = JudgeMajority(examination)) findings.push_back(*finding);
  for (const MemberState& member : examination.members) {
    if (const auto finding = JudgeMember(member, examination.leader != 0)) {
      findings.push_back(*finding);
    }
    if (const auto finding = JudgeRejoin(examination.survey, member.id)) {
      findings.push_back(*finding);
    }
  }
  return findings;
}

Findings CheckLag(const Examination& examination) {
  Findings findings;
  for (const MemberState& member : examination.members) {
    if (member.behind == 0) continue;
    findings.push_back(
        {Severity::kWarning,
         "member-lags",
         {member.id},
         absl::StrCat("it lags by more than ", SpanText(examination.member_time.count()),
                      ", and by at least ", member.behind,
                      member.behind == 1 ? " revision" : " revisions"),
         "If it has just started or joined, wait. Otherwise check its disk, its CPU and its "
         "network."});
  }
  return findings;
}

Findings CheckVersions(const Examination& examination) {
  ServersByValue binaries;
  ServersByValue machines;
  for (const MemberState& member : examination.members) {
    if (!member.version.empty()) binaries[member.version].push_back(member.id);
    if (member.machine_version == 0) continue;
    // While an upgrade is held, only the server itself shows the newer version that it supports.
    int64_t supported = member.machine_version;
    for (const ServerState& server : examination.servers) {
      if (server.says.id == member.id) supported = server.says.machine_version_max;
    }
    machines[absl::StrCat("version ", supported)].push_back(member.id);
  }
  if (binaries.size() <= 1 && machines.size() <= 1) return {};
  return {{Severity::kWarning,
           "versions-differ",
           {},
           binaries.size() > 1 ? "the versions of pandod differ: " + DifferenceText(binaries)
                               : "the builds of pandod support different state machines: " +
                                     DifferenceText(machines),
           "Finish the upgrade, one server at a time and the leader last. Some features are off "
           "until all members support them."}};
}

// Reports an upgrade that is complete but not final. CheckVersions reports an incomplete one.
Findings CheckUpgrade(const Examination& examination) {
  int64_t current = 0;
  int64_t supported = kDiagnosticsNumberMax;
  for (const ServerState& server : examination.servers) {
    current = std::max(current, server.says.machine_version);
    supported = std::min(supported, server.says.machine_version_max);
  }
  if (current == 0 || current >= supported || !CheckVersions(examination).empty()) return {};
  return {{Severity::kNote,
           "upgrade-not-final",
           {},
           absl::StrCat("the upgrade can still be rolled back, so its new features are off: the "
                        "ensemble runs version ",
                        current, " of the state machine, and its servers support ", supported),
           "Once you will not go back, run `pando finalize-upgrade` as an administrator."}};
}

}  // namespace pando::cli::doctor
