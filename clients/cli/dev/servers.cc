#include "cli/dev/servers.h"

#include <algorithm>
#include <chrono>
#include <csignal>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status.h"
#include "cli/connection/connection.h"
#include "cli/connection/health.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/files/files.h"

namespace pando::cli {
namespace {

using Clock = std::chrono::steady_clock;

// Each check opens a new connection, perhaps with TLS. If a busy machine takes longer for that than
// this, no check ever succeeds, however often it is repeated.
constexpr std::chrono::milliseconds kHealthMax{3'000};
constexpr std::chrono::milliseconds kStopMax{10'000};

ConnectionOptions OptionsForServer(const DevOptions& options, int id) {
  return {.endpoints = {DevAddress(DevPortsOf(options, id).client)},
          .timeout = kHealthMax,
          .tls = DevClientTls(options)};
}

}  // namespace

absl::Status DevServers::Start(int id) {
  CHECK(!Runs(id));
  std::vector<int> with_data;
  for (int other = 1; other <= options_.servers; ++other) {
    if (other != id && IsPresent(DevDataDir(options_, other))) with_data.push_back(other);
  }
  // The log of a single server goes to the terminal. Those of several would be mixed.
  const absl::StatusOr<Child> child =
      Child::Start({.binary = SiblingBinary("pandod"),
                    .arguments = DevArguments(options_, founders_, id, with_data),
                    // In this shell they are a client's, but pandod has variables of these names.
                    .environment = {"PANDO_TLS_CERT=", "PANDO_TLS_KEY="},
                    .log_path = options_.servers == 1 ? "" : DevLogPath(options_, id)});
  if (!child.ok())
    return base::Annotate(child.status(), "pandod must be in the same folder as pando");
  children_.emplace(id, *child);
  return absl::OkStatus();
}

void DevServers::Kill(int id) {
  const auto found = children_.find(id);
  CHECK(found != children_.end());
  found->second.Send(SIGKILL);
  found->second.WaitForEnd();
  children_.erase(found);
}

bool DevServers::Serves(int id) const { return CheckHealth(OptionsForServer(options_, id)).ok(); }

bool DevServers::ServesAsVoter(int id) const {
  if (!Runs(id) || !Serves(id)) return false;
  Connection connection(OptionsForServer(options_, id));
  const auto listed = FetchKnownMembers(&connection);
  return listed.ok() && std::any_of(listed->members().begin(), listed->members().end(),
                                    [&](const v1::Member& member) {
                                      return member.id() == id &&
                                             member.role() == v1::MEMBER_ROLE_VOTER;
                                    });
}

void DevServers::Bootstrap() const {
  Connection connection(OptionsForServer(options_, 1));
  connection
      .Call(CallKind::kRepeatableWrite, &v1::ClusterService::Stub::Bootstrap,
            v1::BootstrapRequest())
      .IgnoreError();
}

bool DevServers::AnyEnded() {
  return std::any_of(children_.begin(), children_.end(),
                     [](auto& entry) { return entry.second.End().has_value(); });
}

std::optional<DevServers::Ended> DevServers::TakeEnded() {
  for (auto& [id, child] : children_) {
    const std::optional<int> end = child.End();
    if (!end) continue;
    Ended ended{id, EndText(*end)};
    children_.erase(id);
    return ended;
  }
  return std::nullopt;
}

absl::Status DevServers::Stop(const std::function<void()>& wait) {
  const auto all_ended = [this] {
    return std::ranges::all_of(children_,
                               [](auto& entry) { return entry.second.End().has_value(); });
  };
  for (auto& [id, child] : children_) child.Send(SIGTERM);
  const Clock::time_point deadline = Clock::now() + kStopMax;
  while (!all_ended() && Clock::now() < deadline) wait();

  absl::Status outcome;
  for (auto& [id, child] : children_) {
    const std::optional<int> end = child.End();
    if (end && *end == 0) continue;
    outcome.Update(
        absl::InternalError(end ? absl::StrCat("server ", id, " ended with ", EndText(*end))
                                : absl::StrCat("server ", id, " did not stop in ",
                                               kStopMax.count() / 1000, " s and was killed")));
    child.Send(SIGKILL);
  }
  children_.clear();
  return outcome;
}

}  // namespace pando::cli
