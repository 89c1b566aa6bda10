#include "cli/doctor/backup_lock.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "cli/subtree/reads.h"

namespace pando::cli::doctor {
namespace {

constexpr std::chrono::milliseconds kBackupLockPause{200};

absl::StatusOr<bool> AwaitLockHolder(Connection* connection, const std::string& path,
                                     std::chrono::milliseconds patience) {
  const auto deadline = Connection::Clock::now() + patience;
  for (;; std::this_thread::sleep_for(kBackupLockPause)) {
    const auto lock = GetIfThere(connection, path, /*without_data=*/true);
    if (!lock.ok()) return lock.status();
    if (lock->has_value() && (*lock)->stat().children_count() > 0) return true;
    if (Connection::Clock::now() >= deadline) return false;
  }
}

}  // namespace

void CheckBackupLock(Connection* connection, const Examination& examination,
                     const std::string& path, Report* report) {
  const auto knows_backup = [](const ServerState& server) {
    return server.says.backup.last_ms != 0;
  };
  if (std::ranges::none_of(examination.servers, knows_backup)) return;
  // Without a leader, nobody can take a lock, and no lock ends.
  const absl::StatusOr<bool> is_held =
      examination.leader == 0 ? absl::UnavailableError("there is no leader")
                              : AwaitLockHolder(connection, path, examination.member_time);
  if (is_held.value_or(false)) return;
  std::erase(report->passed, "backups");
  if (!is_held.ok()) {
    report->unchecked.push_back(
        {.checks = {"backups"},
         .reason = absl::StrCat("it is unknown whether the backups still exist: ",
                                is_held.status().message()),
         .advice = "Run this command again when the ensemble serves."});
    return;
  }
  report->Add(
      {.severity = Severity::kWarning,
       .code = "backups-missing",
       .problem = absl::StrCat("the volume or bucket of the backups is empty or out of reach: "
                               "nobody holds the lock ",
                               base::Quoted(path)),
       .advice = "If the pod that watches the backups runs (pando-backups, or else pando-admin), "
                 "read its log, and save a backup. Otherwise see docs/disaster-recovery.md, A lost "
                 "node.",
       .check = "backups"});
}

}  // namespace pando::cli::doctor
