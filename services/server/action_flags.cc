#include "server/action_flags.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <string>

#include "absl/strings/ascii.h"
#include "base/log.h"
#include "model/limits.h"

namespace pando::server {
namespace {

absl::Status SetFormat(std::string_view text, base::LogFormat* to) {
  const std::string name = absl::AsciiStrToLower(base::View(text));
  if (name != "text" && name != "json") return InvalidValue(text, "must be text or json");
  *to = name == "json" ? base::LogFormat::kJson : base::LogFormat::kText;
  return absl::OkStatus();
}

absl::Status SetSeverity(std::string_view text, base::Severity* to) {
  constexpr std::string_view kNames[] = {"debug", "info", "warning", "error"};
  std::string lower = absl::AsciiStrToLower(base::View(text));
  if (lower == "warn") lower = "warning";  // as the log writes it
  const auto* name = std::find(std::begin(kNames), std::end(kNames), lower);
  if (name == std::end(kNames)) return InvalidValue(text, "must be debug, info, warning or error");
  *to = static_cast<base::Severity>(name - std::begin(kNames));
  return absl::OkStatus();
}

absl::Status SetRestore(std::string_view file, Config* to) {
  if (file.empty()) return InvalidValue(file, "must be the file of a backup");
  if (to->action != Config::Action::kServe)
    return InvalidValue(file, "cannot be combined with --check or --recover, nor with --backup");
  to->action = Config::Action::kRestore;
  to->restore_file = file;
  return absl::OkStatus();
}

absl::Status SetRevision(std::string_view text, model::Revision* to) {
  uint64_t revision = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), revision);
  const bool whole = parsed.ec == std::errc() && parsed.ptr == text.data() + text.size();
  if (!whole || revision > model::kRestoreRevisionMax)
    return InvalidValue(text, "must be a revision");
  *to = model::Revision(revision);
  return absl::OkStatus();
}

absl::Status SetOffline(std::string_view dir, Config::Action action, Config* to) {
  if (dir.empty()) return InvalidValue(dir, "must be a data directory");
  if (to->action != Config::Action::kServe)
    return InvalidValue(
        dir, "--check-config, --check, --recover, --backup and --restore exclude one another");
  to->action = action;
  to->data_dir = dir;
  return absl::OkStatus();
}

const Flag kActionFlags[] = {
    {"log-format", "FORMAT", "text",
     [](std::string_view t, Written* w) { return SetFormat(t, &w->config.log_format); },
     "text or json. Each event is one line on standard error"},
    {"log-level", "LEVEL", "info",
     [](std::string_view t, Written* w) { return SetSeverity(t, &w->config.log_level); },
     "Lowest severity to log: debug, info, warning or error"},

    {"check-config", nullptr, nullptr,
     [](std::string_view, Written* w) {
       w->config.action = Config::Action::kCheckConfig;
       return absl::OkStatus();
     },
     "Check the configuration and the files that it names as a start would, and exit. Opens no "
     "port and no data directory",
     false},
    {"rehearse", "DIR", nullptr,
     [](std::string_view t, Written* w) {
       if (!w->config.replaced) return InvalidValue(t, "requires --from-zookeeper");
       w->config.action = Config::Action::kRehearse;
       return SetFile(t, &w->config.rehearsal_dir);
     },
     "With --from-zookeeper: check the configuration, convert ZooKeeper's data into this new "
     "directory, and exit. `pando check-zookeeper` runs this",
     false},
    {"check", "DIR", nullptr,
     [](std::string_view t, Written* w) {
       return SetOffline(t, Config::Action::kCheck, &w->config);
     },
     "Check a data directory that no server is using, list damaged files, and exit", false},
    {"recover", "DIR", nullptr,
     [](std::string_view t, Written* w) {
       return SetOffline(t, Config::Action::kRecover, &w->config);
     },
     "Rebuild the tree of a damaged data directory from its newest snapshot, and exit", false},
    {"backup", "DIR", nullptr,
     [](std::string_view t, Written* w) {
       return SetOffline(t, Config::Action::kBackup, &w->config);
     },
     "Write a backup of a data directory that no server is using, with its log, to the standard "
     "output, and exit",
     false},
    {"backup-tree", "DIR", nullptr,
     [](std::string_view t, Written* w) {
       return SetOffline(t, Config::Action::kBackupTree, &w->config);
     },
     "Like --backup, without the log: for a data directory whose log is damaged", false},
    {"restore", "FILE", nullptr,
     [](std::string_view t, Written* w) { return SetRestore(t, &w->config); },
     "Create --data-dir from a backup, for server --id of a new ensemble, and exit", false},
    {"restore-above", "REVISION", nullptr,
     [](std::string_view t, Written* w) { return SetRevision(t, &w->config.restore_above); },
     "With --restore: the last revision of the ensemble being replaced. Required if that ensemble "
     "was "
     "itself restored from the same backup",
     false},
};

}  // namespace

std::span<const Flag> ActionFlags() { return kActionFlags; }

}  // namespace pando::server
