#include "cli/setup/restart.h"

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/connection/cluster_id.h"
#include "cli/connection/health.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/setup/host_folder.h"
#include "cli/setup/profile.h"
#include "cli/setup/running_ensemble.h"

namespace pando::cli::setup {
namespace {

constexpr std::chrono::milliseconds kQuestionTimeMax{5'000};

Settings SettingsIn(const std::string& folder) {
  return ParseSettings(ReadText(In(folder, kServerConfigFile)).value_or(""));
}

absl::StatusOr<ConnectionOptions> OptionsForOwnServer(const std::string& folder,
                                                      const std::string& name) {
  absl::StatusOr<Profile> profile = ReadProfile(In(folder, name));
  if (!profile.ok()) return profile.status();
  if (name == kAdminProfileFile) {
    // Until it restarts, the server has the installed address, which the folder may change.
    profile->endpoints = {SettingsIn(folder)["advertise-client"]};
    if (std::string now = SettingsIn(kInstalledFolder)["advertise-client"]; !now.empty())
      profile->endpoints.push_back(now);
  }
  return ConnectionOptions{.endpoints = profile->endpoints,
                           .timeout = kQuestionTimeMax,
                           .credentials = profile->credentials,
                           .tls = profile->tls,
                           .waits = false};
}

absl::Status AskOwnServer(const std::string& folder, const std::string& profile,
                          v1::StatusResponse* status) {
  const absl::StatusOr<ConnectionOptions> options = OptionsForOwnServer(folder, profile);
  if (!options.ok()) return options.status();
  return AskStatusAt(*options, status);
}

absl::Status CheckHealthyVoters(const std::string& folder) {
  v1::StatusResponse status;
  absl::Status asked = AskOwnServer(folder, kAdminProfileFile, &status);
  if (!asked.ok() && IsPresent(In(folder, kProfileBeforeFile)))
    asked = AskOwnServer(folder, kProfileBeforeFile, &status);
  PANDO_RETURN_IF_ERROR(asked);
  Settings config = SettingsIn(folder);
  if (absl::StrCat(status.header().server_id()) != config["id"] ||
      !NameOneEnsemble(ConfiguredClusterId(status), config["cluster-id"])) {
    return absl::FailedPreconditionError("this machine has another server");
  }
  if (status.leader_id() == 0) return absl::FailedPreconditionError("the ensemble has no leader");
  for (const v1::MemberStatus& member : status.members()) {
    if (member.role() == v1::SERVER_ROLE_LEARNER || member.health() == v1::MEMBER_HEALTH_HEALTHY)
      continue;
    return absl::FailedPreconditionError(absl::StrCat("server ", member.id(), " is not healthy (",
                                                      HealthText(member.health()), ")"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status AwaitHealthyVoters(const std::string& folder, std::chrono::milliseconds timeout) {
  return RetryFor(timeout, [&] { return CheckHealthyVoters(folder); });
}

absl::Status AwaitChangedServer(const std::string& folder, const Settings& changes,
                                std::chrono::milliseconds timeout) {
  const absl::StatusOr<ConnectionOptions> options = OptionsForOwnServer(folder, kAdminProfileFile);
  if (!options.ok()) return options.status();
  PANDO_RETURN_IF_ERROR(RetryFor(timeout, [&] { return CheckHealth(*options); }));
  Connection connection(*options);
  const RunningServer server{.member = {}, .description = AskDescription(&connection)};
  PANDO_RETURN_IF_ERROR(server.description.status());
  const Settings settings = server.settings();
  for (const auto& [name, value] : changes) {
    if (ValueOf(settings, name) == value) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "a flag or a variable in the server's unit overrides ", name,
        ": remove it there. If there is none, write that line of pandod.conf as NAME = \"VALUE\""));
  }
  return absl::OkStatus();
}

}  // namespace pando::cli::setup
