#include "cli/ensemble/succession.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <future>
#include <map>
#include <thread>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/overloaded.h"
#include "base/text.h"
#include "cli/ensemble/comparison.h"
#include "cli/ensemble/ensemble_status.h"
#include "model/limits.h"

namespace pando::cli {
namespace {

constexpr std::chrono::milliseconds kSuccessionPollInterval{100};
// A silent server must not hold up a round for so long that the successor is abandoned.
constexpr std::chrono::milliseconds kSuccessionPollTimeMax{3'000};
// Servers that were emptied for an abandoned successor usually have their old data again after this
// time. A server that takes longer appears in the survey as empty or silent.
constexpr std::chrono::milliseconds kTimeToPutDataBack{2'000};

ServerStatuses PollServers(const Connection& connection,
                           const std::map<int64_t, Survey::Answer>& servers) {
  std::map<int64_t, std::future<v1::StatusResponse>> questions;
  for (const auto& [id, server] : servers) {
    ConnectionOptions options = OptionsForAnyServer(connection, server);
    options.timeout = std::min(options.timeout, kSuccessionPollTimeMax);
    questions[id] = std::async(std::launch::async, [options] {
      v1::StatusResponse status;
      return AskStatusAt(options, &status).ok() ? status : v1::StatusResponse();
    });
  }
  ServerStatuses statuses;
  for (auto& [id, question] : questions) {
    // Another server may answer at the address of a load balancer.
    if (v1::StatusResponse status = question.get(); status.server().id() == id)
      statuses[id] = std::move(status);
  }
  return statuses;
}

absl::Status SendToServer(const ConnectionOptions& options, const ServerCall::Request& request) {
  using Stub = v1::ClusterService::Stub;
  const auto method_of = base::Overloaded{
      [](const v1::RestoreRequest&) { return &Stub::Restore; },
      [](const v1::RecoverQuorumRequest&) { return &Stub::RecoverQuorum; },
      [](const v1::FollowSuccessorRequest&) { return &Stub::FollowSuccessor; },
      [](const v1::FinishSuccessorRequest&) { return &Stub::FinishSuccessor; },
  };
  const auto send = [&](const auto& typed) {
    return Connection(options).Call(CallKind::kWrite, method_of(typed), typed).status();
  };
  return std::visit(send, request);
}

}  // namespace

absl::StatusOr<std::set<int64_t>> ParseLostServers(const std::vector<std::string>& words) {
  std::set<int64_t> ids;
  for (const std::string& word : words) {
    int64_t id = 0;
    if (!absl::SimpleAtoi(word, &id) || id < 1) {
      return absl::InvalidArgumentError(
          absl::StrCat("--lost: ", base::Quoted(word), " is not the id of a server"));
    }
    ids.insert(id);
  }
  return ids;
}

std::string PromotionText(const Survey::Answer& source) {
  if (RowOf(source.status, source.id()).role() != v1::SERVER_ROLE_LEARNER) return "";
  return absl::StrCat("- Server ", source.id(), " is a learner, and becomes a voter.\n");
}

std::string LeaseText(const std::map<int64_t, Survey::Answer>& servers, bool are_clients_stopped) {
  const auto lease = std::chrono::ceil<std::chrono::seconds>(LongestLease(servers));
  if (lease.count() == 0) return "";
  if (are_clients_stopped) {
    return absl::StrCat("- A client that still runs may rely on its locks for ", lease.count(),
                        " s, while others can take them.\n");
  }
  return absl::StrCat("- No server serves for ", lease.count(),
                      " s, until no client can rely on a lock of its present session. If all "
                      "clients\n  are stopped, --clients-stopped skips this wait.\n");
}

absl::StatusOr<Survey> TakeSettledSurvey(const Connection& connection) {
  const std::chrono::milliseconds timeout = connection.options().timeout;
  const auto deadline = Connection::Clock::now() + SuccessionSteps::kFinishWithinMin + 2 * timeout;
  // These servers had an unfinished successor. They are awaited even while they do not answer,
  // because they restart to get their old data back.
  std::set<int64_t> awaited;
  for (bool is_first = true;; is_first = false) {
    // Each survey needs a new connection, because a connection sticks to the first ensemble that
    // has answered, which may be gone by now.
    Connection fresh(connection.options());
    absl::StatusOr<Survey> survey = TakeSurvey(&fresh, timeout);
    if (!survey.ok() || Connection::Clock::now() >= deadline) return survey;
    for (const Survey::Answer& answer : survey->answers) awaited.erase(answer.id());
    for (const Survey::Answer& answer : survey->answers) {
      if (answer.status.server().has_unfinished_successor()) awaited.insert(answer.id());
    }
    if (awaited.empty() && is_first) return survey;
    // The emptied servers put their data back once the restarted server calls them. So the survey
    // is repeated after a pause.
    if (awaited.empty()) {
      std::this_thread::sleep_for(kTimeToPutDataBack);
      Connection last(connection.options());
      return TakeSurvey(&last, timeout);
    }
    if (is_first) {
      const absl::Status why = CheckNoUnfinishedSuccessor(*survey);
      std::fputs(absl::StrCat(why.message(), "; waiting for that\n").c_str(), stderr);
    }
    std::this_thread::sleep_for(kSuccessionPollInterval);
  }
}

absl::StatusOr<uint64_t> RunSuccession(const Connection& connection, SuccessionSteps steps,
                                       uint64_t bytes) {
  const auto send = [&](const ServerCall& call) {
    return SendToServer(OptionsForAnyServer(connection, steps.servers().at(call.server)),
                        call.request);
  };
  if (steps.order()) {
    // ABORTED is no failure here: the server's restart may have cut off the response. The following
    // steps find out what has happened.
    const absl::Status ordered = send(*steps.order());
    if (!ordered.ok() && !absl::IsAborted(ordered)) return ordered;
  }
  const std::chrono::milliseconds time_max =
      connection.options().timeout + std::chrono::seconds(30 + bytes / model::kMiB);
  const auto started = Connection::Clock::now();
  auto deadline = started + time_max;
  while (!steps.result()) {
    if (Connection::Clock::now() >= deadline) return steps.TimeoutError(time_max);
    std::this_thread::sleep_for(kSuccessionPollInterval);
    const SuccessionSteps::Stage before = steps.stage();
    const ServerStatuses statuses = PollServers(connection, steps.servers());
    for (const ServerCall& call : steps.Next(statuses, {Connection::Clock::now() - started})) {
      steps.OnResponse(call, send(call));
    }
    if (steps.stage() != before || steps.waits_for_leases())
      deadline = Connection::Clock::now() + time_max;
  }
  return *steps.result();
}

}  // namespace pando::cli
