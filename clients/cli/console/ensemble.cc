// The routes about the ensemble and its clients.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "cli/console/exchange.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/ensemble/heaviest.h"
#include "cli/ensemble/inspection.h"
#include "pando/v1/inspection.grpc.pb.h"
#include "pando/v1/lock.grpc.pb.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli::console {
namespace {

using Inspection = v1::InspectionService::Stub;

constexpr int64_t kSessionsPageMax = 1'000;
constexpr size_t kHeaviestShown = 10;

// Returns the error if `text` is no id.
template <class In>
std::optional<Response> TakeSessionId(const std::string& text, void (In::*set)(int64_t), In* in) {
  int64_t id = 0;
  if (!absl::SimpleAtoi(text, &id)) {
    const std::optional<int64_t> parsed = ParseSessionId(text);
    if (!parsed) {
      return ErrorResponse("INVALID_ARGUMENT",
                           absl::StrCat(base::Quoted(text), " is not the id of a session"));
    }
    id = *parsed;
  }
  (in->*set)(id);
  return std::nullopt;
}

Caller WithoutNeedOfLeader(Caller caller) {
  caller.needs_no_leader = true;
  return caller;
}

}  // namespace

Response GetStatus(const Exchange& exchange) {
  Backend& backend = exchange.shared.backend;
  absl::StatusOr<EnsembleStatus> status;
  const Failure failure = backend.Use(
      CallKind::kRead, WithoutNeedOfLeader(exchange.caller), [&](Connection* connection) {
        status = FetchEnsembleStatus(connection, std::bind_front(&Backend::AskMember, &backend));
        return status.status();
      });
  if (failure) return ErrorResponse(*failure);
  return {200, {{"Content-Type", "application/json"}}, EnsembleStatusText(*status, Format::kJson)};
}

Response GetWhoAmI(const Exchange& exchange) {
  v1::WhoAmIResponse caller;
  const Failure failure =
      exchange.shared.backend.Read(WithoutNeedOfLeader(exchange.caller),
                                   &v1::TreeService::Stub::WhoAmI, v1::WhoAmIRequest(), &caller);
  if (failure) return ErrorResponse(*failure);
  Json json = ToJson(caller);
  json["root"] = exchange.shared.backend.root();
  json["read_only"] = exchange.shared.read_only;
  return JsonResponse(json);
}

Response GetSessions(const Exchange& exchange) {
  v1::ListSessionsRequest request;
  request.set_page_size(
      static_cast<int32_t>(std::min(exchange.Number("page_size"), kSessionsPageMax)));
  if (exchange.Has("after")) {
    const std::optional<Response> wrong = TakeSessionId(
        exchange.Text("after"), &v1::ListSessionsRequest::set_after_session_id, &request);
    if (wrong) return *wrong;
  }
  if (const absl::Status taken = exchange.TakePageToken(&request); !taken.ok())
    return Invalid(taken);
  return exchange.Read(&Inspection::ListSessions, request);
}

Response GetHeaviest(const Exchange& exchange) {
  absl::StatusOr<std::map<int64_t, v1::GetActivityResponse>> by_server;
  const Failure failure = exchange.shared.backend.Use(
      CallKind::kRead, WithoutNeedOfLeader(exchange.caller), [&](Connection* connection) {
        by_server = FetchActivityOfServers(connection);
        return by_server.status();
      });
  if (failure) return ErrorResponse(*failure);
  Json json = Json::object();
  std::vector<v1::GetActivityResponse> answers;
  for (const auto& [server, answer] : *by_server) {
    json["servers"].push_back(server);
    answers.push_back(answer);
  }
  for (const LoadRanking& ranking : RankLoads(answers, kHeaviestShown))
    json[ranking.key] = ranking.ToJson();
  return JsonResponse(json);
}

Response GetSession(const Exchange& exchange) {
  v1::GetSessionRequest request;
  const std::optional<Response> wrong =
      TakeSessionId(exchange.path.substr(1), &v1::GetSessionRequest::set_session_id, &request);
  return wrong ? *wrong : exchange.Read(&Inspection::GetSession, request);
}

Response DeleteSession(const Exchange& exchange) {
  v1::KillSessionRequest request;
  const std::optional<Response> wrong =
      TakeSessionId(exchange.path.substr(1), &v1::KillSessionRequest::set_session_id, &request);
  return wrong ? *wrong : exchange.Write(&Inspection::KillSession, request);
}

Response GetQueue(const Exchange& exchange) {
  v1::DescribeRequest request;
  request.set_name(exchange.path);
  return exchange.Read(&v1::LockService::Stub::Describe, request);
}

Response GetNamespaces(const Exchange& exchange) {
  v1::ListNamespacesRequest request;
  request.set_after(exchange.Text("after"));
  if (const absl::Status taken = exchange.TakePageToken(&request); !taken.ok())
    return Invalid(taken);
  return exchange.Read(&v1::NamespaceService::Stub::ListNamespaces, request);
}

}  // namespace pando::cli::console
