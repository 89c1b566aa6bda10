#include "cli/ensemble/inspection.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "acl/permission.h"
#include "base/status.h"
#include "cli/ensemble/ensemble_status.h"
#include "pando/v1/inspection.grpc.pb.h"

namespace pando::cli {
namespace {

using InspectionStub = v1::InspectionService::Stub;

// A member that is down must not hold up the answers of the others for long.
constexpr std::chrono::milliseconds kOtherMemberTimeout{2'000};

template <class Number>
std::optional<int64_t> ParseIdInBase(std::string_view text, int base) {
  Number id = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), id, base);
  if (problem != std::errc() || end != text.data() + text.size() || id == 0) return std::nullopt;
  return static_cast<int64_t>(id);
}

// The connection's own server is asked over that connection, because its advertised address may be
// out of reach.
template <class Request, class Response>
absl::StatusOr<std::map<int64_t, Response>> AskEveryMember(
    Connection* connection, Connection::Method<InspectionStub, Request, Response> method,
    const Request& request, std::set<int64_t>* silent) {
  const absl::StatusOr<Response> first = connection->ReadLocal(method, request);
  if (!first.ok()) return first.status();
  std::map<int64_t, Response> answers = {{first->header().server_id(), *first}};
  const absl::StatusOr<v1::ListMembersResponse> members = FetchMembers(connection);
  if (!members.ok()) return members.status();
  for (const v1::Member& member : members->members()) {
    if (answers.contains(member.id())) continue;
    ConnectionOptions options = connection->OptionsForMember(
        member.addresses().client(), std::min(connection->options().timeout, kOtherMemberTimeout));
    const auto answer = Connection(std::move(options)).ReadLocal(method, request);
    if (answer.ok()) {
      answers[answer->header().server_id()] = *answer;
    } else {
      if (silent != nullptr) silent->insert(member.id());
      Note(absl::StrCat("the watches on server ", member.id(),
                        " are left out: ", answer.status().message()));
    }
  }
  return answers;
}

}  // namespace

std::optional<int64_t> ParseSessionId(std::string_view text) {
  if (text.starts_with("0x") || text.starts_with("0X")) {
    return ParseIdInBase<uint64_t>(text.substr(2), 16);
  }
  if (text.starts_with('-')) return ParseIdInBase<int64_t>(text, 10);
  const bool is_decimal = text.find_first_not_of("0123456789") == std::string_view::npos;
  return ParseIdInBase<uint64_t>(text, is_decimal ? 10 : 16);
}

std::string HexSessionId(int64_t id) { return absl::StrCat("0x", absl::Hex(id)); }

std::string ProtocolText(v1::ClientProtocol protocol) {
  if (protocol == v1::CLIENT_PROTOCOL_GRPC) return "grpc";
  return protocol == v1::CLIENT_PROTOCOL_ZOOKEEPER ? "zookeeper" : "";
}

std::vector<std::string> IdentityTexts(
    const google::protobuf::RepeatedPtrField<v1::Identity>& identities) {
  std::vector<std::string> texts;
  for (const v1::Identity& identity : identities) {
    texts.push_back(absl::StrCat(identity.scheme(), ":", identity.id()));
  }
  return texts;
}

std::string ShownIdentities(const google::protobuf::RepeatedPtrField<v1::Identity>& identities) {
  std::vector<std::string> texts = IdentityTexts(identities);
  std::erase(texts, absl::StrCat(acl::kSuperScheme, ":"));
  return absl::StrJoin(texts, " ");
}

void PutClient(Json* object, const v1::SessionDetails& session) {
  object->update(Json{{"name", session.name()},
                      {"protocol", ProtocolText(session.protocol())},
                      {"address", session.address()},
                      {"identities", IdentityTexts(session.identities())},
                      {"server_id", session.server_id()},
                      {"opened_ms", session.opened_ms()},
                      {"namespaces", std::vector<std::string>(session.namespaces().begin(),
                                                              session.namespaces().end())}});
}

std::string ClientText(const v1::SessionDetails& session) {
  std::vector<std::string> parts = IdentityTexts(session.identities());
  if (!session.address().empty()) parts.push_back("from " + session.address());
  if (session.server_id() != 0) parts.push_back(absl::StrCat("on server ", session.server_id()));
  std::string where = absl::StrJoin(parts, " ");
  return session.name().empty() ? where : absl::StrCat(session.name(), " (", where, ")");
}

absl::StatusOr<std::map<int64_t, v1::SessionDetails>> FetchSessionDetails(Connection* connection) {
  std::map<int64_t, v1::SessionDetails> sessions;
  PANDO_RETURN_IF_ERROR(connection->ForEachPage(
      &InspectionStub::ListSessions, v1::ListSessionsRequest(),
      [&](const v1::ListSessionsResponse& page) {
        for (const v1::SessionDetails& session : page.sessions())
          sessions[session.session_id()] = session;
        return absl::OkStatus();
      },
      [](const v1::ListSessionsResponse& page, v1::ListSessionsRequest* next) {
        if (!page.has_more() || page.sessions().empty()) return false;
        next->set_after_session_id(page.sessions().rbegin()->session_id());
        next->set_page_token(page.next_page_token());
        return true;
      }));
  return sessions;
}

absl::StatusOr<v1::GetSessionResponse> FetchSession(Connection* connection, int64_t id) {
  v1::GetSessionRequest request;
  request.set_session_id(id);
  return connection->Read(&InspectionStub::GetSession, request);
}

absl::StatusOr<std::map<int64_t, v1::ListWatchesResponse>> FetchWatches(
    Connection* connection, const v1::ListWatchesRequest& request, std::set<int64_t>* silent) {
  return AskEveryMember(connection, &InspectionStub::ListWatches, request, silent);
}

absl::StatusOr<std::map<int64_t, v1::GetActivityResponse>> FetchActivityOfServers(
    Connection* connection, std::set<int64_t>* silent) {
  return AskEveryMember(connection, &InspectionStub::GetActivity, v1::GetActivityRequest(), silent);
}

absl::StatusOr<std::map<int64_t, v1::SessionActivity>> FetchActivity(Connection* connection,
                                                                     std::set<int64_t>* silent) {
  const auto answers = FetchActivityOfServers(connection, silent);
  if (!answers.ok()) return answers.status();
  std::map<int64_t, v1::SessionActivity> sums;
  for (const auto& [server, answer] : *answers) {
    for (const v1::SessionActivity& session : answer.sessions()) {
      v1::SessionActivity& sum = sums[session.session_id()];
      sum.set_requests(sum.requests() + session.requests());
      sum.set_watches(sum.watches() + session.watches());
    }
  }
  return sums;
}

std::string WatchKindText(const v1::WatchTarget& target) {
  if (target.kind() == v1::WATCH_KIND_CHILDREN) return "children";
  return target.kind() == v1::WATCH_KIND_SUBTREE ? "subtree" : "node";
}

}  // namespace pando::cli
