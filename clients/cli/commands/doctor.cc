
#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "cli/commands/command.h"
#include "cli/doctor/backup_lock.h"
#include "cli/doctor/checks.h"
#include "cli/doctor/first_backup.h"
#include "cli/doctor/folder_withdrawals.h"
#include "cli/doctor/usage.h"

namespace pando::cli {
namespace doctor {
namespace {

constexpr int64_t kTopMax = 1'000;

constexpr char kDoctorFooter[] =
    R"(Checks: members, lag, versions, placement, upgrade, serving, disk-speed, disk-space, damage,
memory, files, limits, clocks, settings, certificates, access, backups, move, sequences, cluster-id,
namespaces. Lists: subtrees, which reads all paths, and sessions, with the heaviest clients.
It asks every endpoint, and every member on its client port and its HTTP port, and changes nothing.
Exit status: 0 no problem; 3 no problem found, but not everything could be checked; 4 warnings;
5 critical problems; otherwise as for every command.)";

struct Arguments {
  std::vector<std::string> only;
  std::vector<std::string> skip;
  std::vector<std::string> http;
  bool plain_http = false;
  std::string backup_lock;  // empty: nobody watches the backups
  int64_t top = 5;
};

absl::StatusOr<std::set<std::string>> WantedChecks(const Arguments& arguments) {
  std::vector<std::string> all = CheckNames();
  all.insert(all.end(), {kNamespacesCheck, kSubtreesCheck, kSessionsCheck});
  for (const std::vector<std::string>* names : {&arguments.only, &arguments.skip}) {
    for (const std::string& name : *names) {
      if (std::find(all.begin(), all.end(), name) != all.end()) continue;
      return absl::InvalidArgumentError(absl::StrCat(
          "there is no check ", base::Quoted(name), "; the checks are ", absl::StrJoin(all, ", ")));
    }
  }
  const std::vector<std::string>& chosen = arguments.only.empty() ? all : arguments.only;
  std::set<std::string> wanted(chosen.begin(), chosen.end());
  for (const std::string& name : arguments.skip) wanted.erase(name);
  if (wanted.empty()) return absl::InvalidArgumentError("--skip leaves nothing to check");
  return wanted;
}

absl::Status RunDoctor(const Globals& globals, const Arguments& arguments) {
  const absl::StatusOr<std::set<std::string>> wanted = WantedChecks(arguments);
  if (!wanted.ok()) return wanted.status();
  // The ensemble is examined as a whole. A connection with a root would also need a leader.
  Connection to_any = globals.ConnectWithoutRoot();
  const auto examine = [&] { return Examine(&to_any, arguments.http, arguments.plain_http); };
  absl::StatusOr<Examination> examination = examine();
  if (examination.ok() && wanted->contains("backups")) {
    Connection reader(OptionsForTree(&to_any, *examination));
    if (AwaitFirstBackup(&reader, *examination)) examination = examine();
  }
  if (!examination.ok()) {
    Report waits;
    for (const std::string& state : FindTakeoverWaits(to_any)) waits.Add(JudgeTakeoverWait(state));
    if (waits.findings.empty()) return examination.status();
    Print(ReportText(waits, globals.FormatOr(Format::kTable)));
    return Verdict(waits);
  }
  Connection connection(OptionsForTree(&to_any, *examination));
  if (wanted->contains("access")) ExamineTree(connection, &*examination);
  examination->folder_withdrawals = ReadWithdrawalsBeside(globals.profile);
  Report report = RunChecks(*examination, *wanted);
  if (wanted->contains("backups") && !arguments.backup_lock.empty())
    CheckBackupLock(&connection, *examination, arguments.backup_lock, &report);
  const auto top = static_cast<size_t>(arguments.top);
  if (wanted->contains(kNamespacesCheck)) CheckNamespaces(&connection, *examination, &report);
  if (wanted->contains(kSubtreesCheck)) ListSubtrees(&connection, *examination, top, &report);
  if (wanted->contains(kSessionsCheck)) ListSessions(&connection, *examination, top, &report);
  Print(ReportText(report, globals.FormatOr(Format::kTable)));
  return Verdict(report);
}

}  // namespace
}  // namespace doctor

void AddDoctor(CommandLine* line) {
  const auto [command, arguments] =
      AddCommand(line, &line->app, "doctor", "Say what is wrong with the ensemble, and what to do",
                 doctor::RunDoctor);
  command->footer(doctor::kDoctorFooter);
  AddList(command, "--only", &arguments->only, "Run only these checks")->type_name("CHECK,...");
  AddList(command, "--skip", &arguments->skip, "Leave out these checks")->type_name("CHECK,...");
  AddEndpoints(command, "--http", &arguments->http,
               "The members' HTTP ports (default: the addresses that they advertise)");
  command->add_flag("--plain-http", arguments->plain_http,
                    "Use no TLS on the HTTP ports, for servers with --http-tls off");
  FromVariable(command->add_option("--backup-lock", arguments->backup_lock,
                                   "Warn unless this lock is held. The Helm chart holds one while "
                                   "its volume or bucket has a backup"),
               "PANDO_BACKUP_LOCK")
      ->type_name("NAME");
  command->add_option("--top", arguments->top, "Length of each list (default 5)")
      ->transform(AtLeast(1))
      ->check(CLI::Range(int64_t{1}, doctor::kTopMax).description(""))
      ->type_name("N");
}

}  // namespace pando::cli
