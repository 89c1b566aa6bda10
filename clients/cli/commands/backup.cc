// backup: runs the backup job, once or for as long as the process lives.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/backup/job.h"
#include "cli/backup/rclone.h"
#include "cli/commands/command.h"

namespace pando::cli {
namespace {

// A backup's name has the time in whole seconds, so with a shorter interval a backup would
// overwrite the previous one.
constexpr std::chrono::milliseconds kBackupIntervalMin{1'000};
// By default, a backup is overdue this long after the next one should have been saved.
constexpr std::chrono::hours kBackupGrace{2};
// This is the limit of a host's name on Linux.
constexpr size_t kBackupTagBytesMax = 64;

struct BackupArguments {
  BackupJob job;
  std::optional<std::chrono::milliseconds> interval;
  std::optional<std::chrono::milliseconds> age_max;
};

void PrintBackupOutcome(const BackupOutcome& outcome, Format format) {
  const std::string name = outcome.name.ToString();
  if (format == Format::kRaw) return Print(name + "\n");
  Json deleted = Json::array();
  std::string text = absl::StrCat("saved and verified ", name, "\n");
  for (const BackupName& old : outcome.deleted) {
    deleted.push_back(old.ToString());
    absl::StrAppend(&text, "deleted ", old.ToString(), "\n");
  }
  const Json json = {{"name", name}, {"deleted", deleted}, {"recorded", outcome.is_recorded}};
  Print(format == Format::kJson ? Line(json) + "\n" : text);
}

absl::Status CheckBackupArguments(const BackupArguments& arguments) {
  const BackupJob& job = arguments.job;
  if (job.to.empty()) {
    return absl::InvalidArgumentError(
        "backup needs a folder or a remote of rclone, in --to or PANDO_BACKUP_TO");
  }
  PANDO_RETURN_IF_ERROR(CheckHasNoKeys("--to", job.to));
  const bool is_plain = std::all_of(job.tag.begin(), job.tag.end(), [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_';
  });
  if (!is_plain || job.tag.size() > kBackupTagBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("--tag may have up to ", kBackupTagBytesMax,
                     " letters, digits, dots, hyphens and underscores"));
  }
  if (std::min(arguments.interval.value_or(kBackupIntervalMin),
               arguments.age_max.value_or(kBackupIntervalMin)) < kBackupIntervalMin) {
    return absl::InvalidArgumentError("--every and --max-age must be at least 1s");
  }
  return absl::OkStatus();
}

absl::Status RunBackup(const Globals& globals, const BackupArguments& arguments) {
  PANDO_RETURN_IF_ERROR(CheckBackupArguments(arguments));
  const std::chrono::milliseconds interval = arguments.interval.value_or(std::chrono::hours(24));
  BackupJob job = arguments.job;
  job.age_max = arguments.age_max.value_or(interval + kBackupGrace);
  job.waits = job.waits || arguments.interval;
  FindRcloneConfig(job.to, globals.profile);
  Signals signals;
  // Each run connects anew, because a restore gives the ensemble another id.
  const auto run = [&] {
    ConnectionOptions options = globals.ConnectWithoutRoot().options();
    options.stale = false;
    Connection connection(options);
    const absl::StatusOr<BackupOutcome> outcome = RunBackupJob(job, &connection, &signals);
    if (!outcome.ok()) return outcome.status();
    PrintBackupOutcome(*outcome, globals.FormatOr(Format::kTable));
    if (!arguments.interval) return outcome->recording;
    // Servers that refuse writes must go on being backed up.
    if (!outcome->recording.ok()) Note(std::string{outcome->recording.message()});
    return absl::OkStatus();
  };
  if (!arguments.interval) return run();
  // Only a failure of the first run ends the command, because it most likely means wrong settings.
  PANDO_RETURN_IF_ERROR(run());
  for (;;) {
    std::fflush(stdout);
    const auto next = std::chrono::steady_clock::now() + interval;
    while (!signals.Stopped() && std::chrono::steady_clock::now() < next) {
      signals.Wait(kBackupIntervalMin);
    }
    if (signals.Stopped()) return absl::OkStatus();
    if (const absl::Status status = run(); !status.ok()) Note(std::string{status.message()});
  }
}

}  // namespace

void AddBackup(CommandLine* line) {
  const Command<BackupArguments> added = AddCommand(
      line, &line->app, "backup",
      "Save and verify a backup, delete expired ones, and record the success", RunBackup);
  CLI::App* const command = added.command;
  BackupJob& job = added.arguments->job;
  FromVariable(command->add_option("--to", job.to, "A folder, or REMOTE:FOLDER of rclone"),
               "PANDO_BACKUP_TO")
      ->type_name("PLACE");
  const auto add_count = [command](const char* name, const char* variable, int64_t* count,
                                   int64_t min, const char* help) {
    FromVariable(command->add_option(name, *count, help)->transform(Decimal())->check(AtLeast(min)),
                 variable)
        ->type_name("N");
  };
  add_count("--keep", "PANDO_BACKUP_KEEP", &job.retention.newest, 1,
            "Keep the newest N backups (default 7)");
  add_count("--keep-daily", "PANDO_BACKUP_KEEP_DAILY", &job.retention.days, 0,
            "Also keep the last one of N days");
  add_count("--keep-weekly", "PANDO_BACKUP_KEEP_WEEKLY", &job.retention.weeks, 0,
            "Also keep the last one of N weeks");
  add_count("--keep-monthly", "PANDO_BACKUP_KEEP_MONTHLY", &job.retention.months, 0,
            "Also keep the last one of N months");
  FromVariable(command->add_option("--tag", job.tag,
                                   "Add this to the names, so that several hosts can share PLACE"),
               "PANDO_BACKUP_TAG");
  FromVariable(AddDuration(command, "--max-age", &added.arguments->age_max,
                           "Age at which the servers report the backup as overdue (default: 2h "
                           "more than --every, or 26h)"),
               "PANDO_BACKUP_MAX_AGE");
  command->add_flag("--wait", job.waits, "Wait without a limit until the ensemble serves");
  AddDuration(command, "--every", &added.arguments->interval,
              "Keep running, and save the next backup after this time. Implies --wait");
  command->footer(
      "Backups are named pando-TIME-CLUSTER_ID[-TAG].snapshot, and all times are in UTC. It "
      "deletes only backups of this\nensemble and tag. See docs/backups.md.");
}

}  // namespace pando::cli
