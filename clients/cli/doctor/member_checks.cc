// The checks of the ensemble as a whole.
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/doctor/checks.h"
#include "cli/doctor/wording.h"
#include "cli/ensemble/ensemble_status.h"

namespace pando::cli::doctor {
namespace {

// A member has two links that can fail separately: to this machine, and to the leader.
std::optional<Finding> JudgeMember(const MemberState& member, bool has_leader) {
  if (!member.works()) {
    return Finding{
        Severity::kWarning,
        "member-down",
        {member.id},
        absl::StrCat("down or frozen: neither the other members nor this client hear it (",
                     member.silence, ")"),
        absl::StrCat("Start it; the last line of its log says why it has stopped. If it is gone "
                     "for good, run `pando member rm ",
                     member.id, "` and add a new server.")};
  }
  if (!member.silence.empty()) {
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

std::optional<Finding> JudgeMajority(const Examination& examination) {
  int voters = 0;
  int working = 0;
  int awaiting_vote = 0;
  for (const MemberState& member : examination.members) {
    if (!member.votes && member.becomes_voter) ++awaiting_vote;
    if (!member.votes) continue;
    ++voters;
    if (examination.leader != 0 ? member.healthy() : member.works()) ++working;
  }
  const int majority = voters / 2 + 1;
  const std::string count = absl::StrCat(working, " of ", voters, " voters");
  if (examination.leader == 0) {
    return Finding{
        Severity::kCritical,
        "no-leader",
        {},
        absl::StrCat("there is no leader, so writes fail; running: ", count,
                     ", needed: ", majority),
        working < majority
            ? "Start the missing servers. If they are lost for good, see docs/disaster-recovery.md."
            : "If this lasts, check the network between the peer ports. The logs say whom each "
              "server refuses."};
  }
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
                   "For production, have three: start servers with --join and --join-as voter."};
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
  Findings findings;
  if (!examination.administrator) return findings;
  if (examination.members.empty()) {
    return {{Severity::kCritical,
             "not-formed",
             {},
             "the server that answers is in no ensemble yet",
             "Start every server of its --initial-cluster, or check its --join. Its log and "
             "/readyz say whom it waits for."}};
  }
  if (const auto finding = JudgeMajority(examination)) findings.push_back(*finding);
  for (const MemberState& member : examination.members) {
    if (const auto finding = JudgeMember(member, examination.leader != 0)) {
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
    machines[absl::StrCat("version ", member.machine_version)].push_back(member.id);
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

}  // namespace pando::cli::doctor
