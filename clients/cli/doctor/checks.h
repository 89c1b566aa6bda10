// The checks of `pando doctor`: pure functions from an Examination to findings. A check and an
// alert that watch the same thing use the same threshold. docs/operations.md lists every finding.
#ifndef PANDO_CLIENTS_CLI_DOCTOR_CHECKS_H_
#define PANDO_CLIENTS_CLI_DOCTOR_CHECKS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "cli/doctor/examination.h"
#include "cli/doctor/report.h"

namespace pando::cli::doctor {

using Findings = std::vector<Finding>;

// Damage and rejoins are reported for this long.
inline constexpr int64_t kDamageReportedSeconds = int64_t{24} * 3'600;

// The advice for whatever a move from ZooKeeper has left open or undone.
inline constexpr char kAdoptMovedEnsemble[] =
    "Set up backups, TLS and a closed tree with `pando init --adopt`, and give it the credential "
    "admin.auth of a server's data directory (docs/migration.md).";

// access_checks.cc
Findings CheckAccess(const Examination& examination);

// certificate_checks.cc
Findings CheckCertificates(const Examination& examination);

// trust_checks.cc has these parts of CheckCertificates.
bool IsSetUpByInit(const Examination& examination);
Findings FindUnfinishedRotation(const Examination& examination);
Findings FindMissingWithdrawals(const Examination& examination);
Findings FindUninstalledWithdrawals(const Examination& examination);

// founding_checks.cc
Findings FindStrayServers(const Examination& examination);  // a part of CheckMembers
Findings CheckClusterId(const Examination& examination);

// member_checks.cc
Findings CheckMembers(const Examination& examination);
Findings CheckLag(const Examination& examination);
Findings CheckVersions(const Examination& examination);
Findings CheckUpgrade(const Examination& examination);

// placement_checks.cc
Findings CheckPlacement(const Examination& examination);
// Lists the machine and the zone of each server that has answered, unless no server names either.
void ListPlacement(const Examination& examination, Report* report);

// resource_checks.cc
Findings CheckServing(const Examination& examination);
Findings CheckDiskSpeed(const Examination& examination);
Findings CheckDamage(const Examination& examination);
Findings CheckDiskSpace(const Examination& examination);
Findings CheckMemory(const Examination& examination);
Findings CheckFiles(const Examination& examination);
Findings CheckLimits(const Examination& examination);

// setup_checks.cc
Findings CheckClocks(const Examination& examination);
Findings CheckSettings(const Examination& examination);
Findings CheckBackups(const Examination& examination);

// zookeeper_checks.cc
// `state` is what a server that waits for the takeover says, with its address.
Finding JudgeTakeoverWait(const std::string& state);
Findings CheckMove(const Examination& examination);
Findings CheckSequences(const Examination& examination);

// The names of these checks, for --only and --skip.
std::vector<std::string> CheckNames();

// Runs the `wanted` checks, and notes which facts the examination lacks for them.
Report RunChecks(const Examination& examination, const std::set<std::string>& wanted);

// Says why `examination` has no members. The caller fills in the names of the affected checks.
Unchecked WithoutMembers(const Examination& examination);

// What to do about a check that could not be made.
inline constexpr char kRunAgainLater[] = "Run this again when the cause is removed.";
inline constexpr char kBecomeAdministrator[] =
    "Give an administrator's credential with --auth-file or --tls-cert.";
inline constexpr char kBecomeSuperuser[] =
    "Give the credential of the superuser, who may read everything.";

}  // namespace pando::cli::doctor

#endif  // PANDO_CLIENTS_CLI_DOCTOR_CHECKS_H_
