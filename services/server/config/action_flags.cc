// This file has the flags for pandod's log, and the flags that make pandod do something other than
// serve.
#include <algorithm>
#include <charconv>
#include <iterator>
#include <string>

#include "absl/strings/ascii.h"
#include "base/log.h"
#include "config/flags.h"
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
  // "warn" is accepted too, because the log spells the level that way.
  if (lower == "warn") lower = "warning";
  const auto* name = std::find(std::begin(kNames), std::end(kNames), lower);
  if (name == std::end(kNames)) return InvalidValue(text, "must be debug, info, warning or error");
  *to = static_cast<base::Severity>(name - std::begin(kNames));
  return absl::OkStatus();
}

absl::Status SetRestore(std::string_view file, Config* to) {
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

absl::Status SetCheckConfig(std::string_view, Config::Action* to) {
  *to = Config::Action::kCheckConfig;
  return absl::OkStatus();
}

absl::Status SetRehearse(std::string_view dir, Config* to) {
  if (!to->replaced) return InvalidValue(dir, "requires --from-zookeeper");
  to->action = Config::Action::kRehearse;
  return SetFile(dir, &to->rehearsal_dir);
}

// Binds a flag that selects `action`, and whose value is the data directory to work on.
Binding BindOffline(Config* to, Config::Action action) {
  return {[=](std::string_view dir) {
    if (to->action != Config::Action::kServe)
      return InvalidValue(
          dir, "--check-config, --check, --recover, --backup and --restore exclude one another");
    to->action = action;
    return SetText(dir, &to->data_dir);
  }};
}

}  // namespace

std::vector<Flag> ActionFlags(Config& config) {
  return {
      {"log-format", "FORMAT", WithDefault("text", Bind(&config.log_format, SetFormat)),
       "text or json. Each event is one line on standard error"},
      {"log-level", "LEVEL", WithDefault("info", Bind(&config.log_level, SetSeverity)),
       "Lowest severity to log: debug, info, warning or error"},

      {"check-config", nullptr, Bind(&config.action, SetCheckConfig),
       "Check the configuration and the files that it names as a start would, and exit. Opens no "
       "port and no data directory",
       false},
      {"rehearse", "DIR", Bind(&config, SetRehearse),
       "With --from-zookeeper: check the configuration, convert ZooKeeper's data into this new "
       "directory, and exit. `pando check-zookeeper` runs this",
       false},
      {"check", "DIR", BindOffline(&config, Config::Action::kCheck),
       "Check a data directory that no server is using, list damaged files, and exit", false},
      {"recover", "DIR", BindOffline(&config, Config::Action::kRecover),
       "Rebuild the tree of a damaged data directory from its newest snapshot, and exit", false},

      // `pando snapshot` runs these, and its help describes them.
      {"backup", "DIR", BindOffline(&config, Config::Action::kBackup), nullptr, false},
      {"backup-tree", "DIR", BindOffline(&config, Config::Action::kBackupTree), nullptr, false},
      {"backup-complete", "DIR", BindOffline(&config, Config::Action::kBackupComplete), nullptr,
       false},
      {"restore", "FILE", Bind(&config, SetRestore), nullptr, false},
      {"restore-above", "REVISION", Bind(&config.restore_above, SetRevision), nullptr, false},
  };
}

}  // namespace pando::server
