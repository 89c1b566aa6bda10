#include "cli/doctor/checks.h"

#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"

namespace pando::cli::doctor {
namespace {

enum class Needs : uint8_t {
  kMemberList,
  kEachClientPort,
  kVersions,
  kEachHttpPort,
  kDescriptions,
  kAllAcls
};

struct NamedCheck {
  const char* name;
  Needs needs;
  Findings (*run)(const Examination&);
  Needs also_needs = needs;
};

constexpr NamedCheck kChecks[] = {
    {"members", Needs::kMemberList, CheckMembers},
    {"lag", Needs::kEachClientPort, CheckLag},
    {"versions", Needs::kVersions, CheckVersions},
    {"placement", Needs::kEachHttpPort, CheckPlacement, Needs::kMemberList},
    {"upgrade", Needs::kEachHttpPort, CheckUpgrade},
    {"serving", Needs::kEachHttpPort, CheckServing},
    {"disk-speed", Needs::kEachHttpPort, CheckDiskSpeed},
    {"disk-space", Needs::kEachHttpPort, CheckDiskSpace},
    {"damage", Needs::kEachHttpPort, CheckDamage},
    {"memory", Needs::kEachHttpPort, CheckMemory},
    {"files", Needs::kEachHttpPort, CheckFiles},
    {"limits", Needs::kEachHttpPort, CheckLimits},
    {"clocks", Needs::kEachHttpPort, CheckClocks},
    {"settings", Needs::kEachHttpPort, CheckSettings},
    {"certificates", Needs::kEachHttpPort, CheckCertificates, Needs::kDescriptions},
    {"access", Needs::kEachHttpPort, CheckAccess, Needs::kAllAcls},
    {"backups", Needs::kEachHttpPort, CheckBackups},
    {"move", Needs::kEachHttpPort, CheckMove},
    {"sequences", Needs::kMemberList, CheckSequences},
    {"cluster-id", Needs::kMemberList, CheckClusterId},
};

// What is missing for the checks that need one of `needs`.
struct Gap {
  std::set<Needs> needs;
  Unchecked unchecked;
};

Unchecked WithoutHttpPort(const MissingServer& server, bool is_down) {
  Unchecked gap;
  if (server.id != 0) gap.servers = {server.id};
  gap.reason = absl::StrCat("HTTP port", server.address.empty() ? "" : " ", server.address, ": ",
                            server.why.message());
  if (is_down) {
    gap.advice = "Run this again when the server is back.";
  } else {
    gap.advice =
        "Run this where the HTTP port can be reached (--listen-http and --advertise-http of "
        "pandod), or name other addresses for the HTTP ports with --http.";
  }
  return gap;
}

// These members listen only on loopback, on other machines. That is not a fault, and the leader
// reports their health, so the gap does not change the exit status.
Gap LocalElsewhere(const std::set<int64_t>& servers) {
  return {
      {Needs::kEachClientPort, Needs::kEachHttpPort},
      {.checks = {},
       .servers = {servers.begin(), servers.end()},
       .reason = "the ports for these checks are open only to each server's own machine",
       .advice = "Run this on each machine, or set --listen-client and --listen-http of pandod.",
       .affects_status = false}};
}

// `failure` is OK if the tree was read, but some parts of it were hidden from the caller.
Unchecked WithoutAllAcls(const absl::Status& failure) {
  return {.checks = {},
          .servers = {},
          .reason = absl::StrCat(
              "not all ACLs are known: ",
              failure.ok() ? "you may not read all nodes and namespaces" : failure.message()),
          .advice = absl::IsUnavailable(failure) ? kRunAgainLater : kBecomeSuperuser};
}

// Adds a gap for each server with TLS that has not answered DescribeServer. A server without TLS
// has no certificates to check.
void AddUndescribed(const Examination& examination, std::vector<Gap>* gaps) {
  const bool is_stranger = examination.has_only_public_status;
  for (const ServerState& server : examination.servers) {
    const auto error = examination.undescribed.find(server.says.id);
    if (error == examination.undescribed.end() || server.says.certificates.empty()) continue;
    gaps->push_back(
        {{Needs::kDescriptions},
         {.checks = {},
          .servers = {error->first},
          .reason = absl::StrCat("it has not said whom it trusts: ", error->second.message()),
          .advice = is_stranger ? kBecomeAdministrator : kRunAgainLater,
          .affects_status = !is_stranger}});
  }
}

std::vector<Gap> FindGaps(const Examination& examination) {
  std::vector<Gap> gaps;
  if (examination.members.empty()) {
    Gap gap = {{Needs::kMemberList, Needs::kEachClientPort, Needs::kVersions},
               WithoutMembers(examination)};
    if (examination.servers.empty() && examination.missing.empty()) {
      gap.needs.insert(Needs::kEachHttpPort);
      gap.unchecked.advice += " Until then, --http allows the checks that use the HTTP ports.";
    }
    gaps.push_back(std::move(gap));
  }
  if (const absl::Status& known = examination.machine_versions; !known.ok()) {
    gaps.push_back({{Needs::kVersions}, {{}, {}, absl::StrCat(known.message()), kRunAgainLater}});
  }
  std::set<int64_t> down;
  std::set<int64_t> elsewhere;
  for (const MemberState& member : examination.members) {
    if (!member.works()) down.insert(member.id);
    if (member.is_local_elsewhere) elsewhere.insert(member.id);
    if (member.is_local_elsewhere || (member.silence.empty() && !member.refused)) continue;
    gaps.push_back({{Needs::kEachClientPort, Needs::kVersions},
                    {{},
                     {member.id},
                     member.refused      ? "it does not take this client for an administrator"
                     : member.runs_empty ? member.silence
                                         : "its client port does not answer",
                     member.refused ? kBecomeAdministrator : kRunAgainLater}});
  }
  if (!elsewhere.empty()) gaps.push_back(LocalElsewhere(elsewhere));
  for (const MissingServer& server : examination.missing) {
    if (elsewhere.contains(server.id)) continue;
    gaps.push_back({{Needs::kEachHttpPort}, WithoutHttpPort(server, down.contains(server.id))});
  }
  if (!examination.tree.ok() || examination.tree->is_partial) {
    gaps.push_back({{Needs::kAllAcls}, WithoutAllAcls(examination.tree.status())});
  }
  AddUndescribed(examination, &gaps);
  return gaps;
}

}  // namespace

Unchecked WithoutMembers(const Examination& examination) {
  if (examination.administrator && examination.members.empty())
    return {{}, {}, "the ensemble is not formed yet", kRunAgainLater};
  return {{}, {}, "only administrators may inspect the ensemble", kBecomeAdministrator};
}

std::vector<std::string> CheckNames() {
  std::vector<std::string> names;
  for (const NamedCheck& check : kChecks) names.emplace_back(check.name);
  return names;
}

Report RunChecks(const Examination& examination, const std::set<std::string>& wanted) {
  Report report;
  report.cluster = examination.cluster;
  std::vector<Gap> gaps = FindGaps(examination);
  for (const NamedCheck& check : kChecks) {
    if (!wanted.contains(check.name)) continue;
    bool passed = true;
    for (Gap& gap : gaps) {
      if (!gap.needs.contains(check.needs) && !gap.needs.contains(check.also_needs)) continue;
      gap.unchecked.checks.emplace_back(check.name);
      passed = false;
    }
    for (Finding& finding : check.run(examination)) {
      passed = passed && finding.severity == Severity::kNote;
      finding.check = check.name;
      report.Add(std::move(finding));
    }
    if (passed) report.passed.emplace_back(check.name);
  }
  for (Gap& gap : gaps) {
    if (!gap.unchecked.checks.empty()) report.unchecked.push_back(std::move(gap.unchecked));
  }
  if (wanted.contains("placement")) ListPlacement(examination, &report);
  return report;
}

}  // namespace pando::cli::doctor
