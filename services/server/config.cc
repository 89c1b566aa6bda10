#include "server/config.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/status.h"
#include "base/text.h"
#include "server/action_flags.h"
#include "server/authentication_flags.h"
#include "server/client_flags.h"
#include "server/flag.h"
#include "server/limit_flags.h"
#include "server/member_flags.h"
#include "server/settings.h"
#include "server/slips.h"
#include "server/tls_flags.h"
#include "server/zoo_settings.h"
#include "server/zookeeper_flags.h"

namespace pando::server {
namespace {

// In the order of --help.
std::vector<Flag> AllFlags() {
  std::vector<Flag> flags;
  for (const std::span<const Flag> group :
       {MemberFlags(), MoveFlags(), TlsFlags(), LimitFlags(), ClientFlags(), AuthenticationFlags(),
        ZooKeeperFlags(), ActionFlags()}) {
    flags.insert(flags.end(), group.begin(), group.end());
  }
  return flags;
}

absl::Status Complete(Written* written) {
  const Config& config = written->config;
  const bool offline =
      config.action != Config::Action::kServe && config.action != Config::Action::kCheckConfig &&
      config.action != Config::Action::kRehearse && config.action != Config::Action::kRestore;
  if (offline) return absl::OkStatus();
  if (!config.id) {
    return absl::InvalidArgumentError("--id is missing: give this server a number, such as --id 1");
  }
  if (config.data_dir.empty()) {
    return absl::InvalidArgumentError(
        "--data-dir is missing: name a directory for the data, such as --data-dir /var/lib/pando");
  }
  if (config.action == Config::Action::kRestore) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(CompleteLimitFlags(&written->config));
  PANDO_RETURN_IF_ERROR(CheckTlsFlags(config));
  PANDO_RETURN_IF_ERROR(CheckAuthenticationFlags(written));
  PANDO_RETURN_IF_ERROR(CheckZooKeeperFlags(config));
  PANDO_RETURN_IF_ERROR(CheckClientFlags(written));
  PANDO_RETURN_IF_ERROR(CompleteMemberFlags(written));
  WarnOfSlips(written);
  return absl::OkStatus();
}

// Runs the setters in the order of AllFlags(), so that the same error always comes first.
absl::StatusOr<Config> Build(const Settings& settings,
                             std::optional<migration::ReplacedServer> replaced) {
  const std::vector<Flag> flags = AllFlags();
  Written written;
  written.config.warnings = settings.warnings;
  written.config.replaced = std::move(replaced);
  for (size_t i = 0; i < flags.size(); ++i) {
    const Flag& flag = flags[i];
    const Setting& setting = settings.values[i];
    const bool is_set = !setting.value.empty();
    if (is_set) written.given.insert(flag.name);
    if (!is_set && setting.given && setting.origin.empty() && !setting.hides_another) {
      written.config.warnings.push_back(
          absl::StrCat("--", flag.name, " is empty and has no effect"));
    }
    if (!is_set && !flag.default_value) continue;
    const absl::Status status =
        flag.set(is_set ? setting.value : std::string(flag.default_value), &written);
    if (status.ok()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        setting.origin, setting.origin.empty() ? "--" : ": --", flag.name, " ", status.message()));
  }
  const absl::Status status = Complete(&written);
  if (status.ok()) return std::move(written.config);
  // Flags that contradict each other may come from places that the operator has forgotten.
  std::string message(status.message());
  const std::vector<absl::string_view> words =
      absl::StrSplit(status.message(), absl::ByAnyChar(" ,:"));
  for (size_t i = 0; i < flags.size(); ++i) {
    const std::string name = absl::StrCat("--", flags[i].name);
    const std::string& origin = settings.values[i].origin;
    if (origin.empty() || std::find(words.begin(), words.end(), name) == words.end()) continue;
    absl::StrAppend(&message, " (", name, " is from ", origin, ")");
  }
  return absl::InvalidArgumentError(message);
}

Exit Usage(const absl::Status& problem) {
  const std::string message = base::Printable(std::string(problem.message()));
  return {2, absl::StrCat("pandod: ", message, message.ends_with('?') ? "" : ";",
                          " 'pandod --help' lists the flags\n")};
}

}  // namespace

std::variant<Config, Exit> ParseConfig(int argc, const char* const* argv) {
  std::vector<FlagSyntax> flags;
  for (const Flag& flag : AllFlags()) {
    flags.push_back({flag.name, flag.type, flag.default_value, flag.help, flag.has_variable});
  }
  absl::StatusOr<Settings> settings = CollectSettings(flags, argc, argv);
  if (!settings.ok()) return Usage(settings.status());
  if (!settings->information.empty()) return Exit{0, settings->information};
  const auto replaced = AddZooSettings(flags, &*settings);
  if (!replaced.ok()) return Usage(replaced.status());
  absl::StatusOr<Config> config = Build(*settings, *replaced);
  if (!config.ok()) return Usage(config.status());
  return *std::move(config);
}

std::vector<FlagHelp> ListFlags() {
  std::vector<FlagHelp> flags;
  for (const Flag& flag : AllFlags()) {
    flags.push_back({flag.name, flag.has_variable ? VariableName(flag.name) : "",
                     flag.default_value ? flag.default_value : ""});
  }
  return flags;
}

}  // namespace pando::server
