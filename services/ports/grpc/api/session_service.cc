#include "api/session_service.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/digest.h"
#include "api/identity.h"
#include "api/keep_alive.h"
#include "api/service.h"
#include "api/to_proto.h"
#include "base/check.h"
#include "base/utf8.h"
#include "codec/page_token.h"
#include "model/limits.h"
#include "model/machine_version.h"
#include "pando/v1/session.pb.h"

namespace pando::api {
namespace {

constexpr int64_t kTimeoutMsDefault = 10'000;

// Identifies the list of sessions in page tokens. No result of codec::ListOf is equal to it.
constexpr std::string_view kSessionsList = "sessions";

model::Error ParsePage(const v1::SessionServiceListRequest& in, uint64_t* after) {
  if (in.page_size() < 0) return InvalidArgument("page_size is negative");
  std::string place;
  const bool parsed = codec::ParsePageToken(in.page_token(), kSessionsList, &place);
  *after = 0;
  if (parsed && place.empty()) return {};
  const char* end = place.data() + place.size();
  const auto [stop, problem] = std::from_chars(place.data(), end, *after);
  if (!parsed || problem != std::errc() || stop != end) {
    return InvalidArgument("page_token is not from a list of sessions");
  }
  return {};
}

void WritePage(const model::SessionsResult& all, uint64_t after, size_t page_size,
               v1::SessionServiceListResponse* out) {
  for (const model::SessionsResult::Session& session : all.sessions) {
    if (session.session.value() <= after) continue;
    if (static_cast<size_t>(out->sessions_size()) == page_size) {
      const int64_t last = out->sessions(out->sessions_size() - 1).session_id();
      out->set_next_page_token(codec::PageToken(kSessionsList, std::to_string(last)));
      return;
    }
    v1::Session* row = out->add_sessions();
    row->set_session_id(static_cast<int64_t>(session.session.value()));
    row->set_timeout_ms(session.timeout_ms);
    row->set_ephemerals_count(session.ephemerals);
    row->set_kept_replies_count(session.kept_replies);
    row->set_attach_revision(static_cast<int64_t>(session.attachment.value()));
  }
}

// The token is generated here and sent to the client only. The replicated log contains its hash.
model::Error OpenSession(UnaryCall* call, const v1::OpenRequest& in, v1::OpenResponse* out) {
  if (call->caller().header.session)
    return InvalidArgument("header.session_id must be 0: Open creates a new session");
  out->set_token(call->server()->options().random_bytes(model::kTokenBytes));
  out->set_accepts_shared_data(call->server()->Supports(model::kSharedDataVersion));
  io::Request opening;
  PANDO_RETURN_IF_INVALID(MakeOpenSession(call, in.timeout_ms(), out->token(), &opening));
  return call->Forward(std::move(opening), [out](const model::Reply& reply) {
    const auto& result = ResultOf<model::SessionResult>(reply);
    out->set_session_id(Number(result.session));
    out->set_timeout_ms(result.timeout_ms);
  });
}

model::Error AttachSession(UnaryCall* call, const v1::AttachRequest&, v1::AttachResponse* out) {
  const model::SessionId session = call->caller().header.session;
  if (!session) return SessionRequired();
  return call->Forward(call->CommandOf(model::AttachSession{session}),
                       [out](const model::Reply& reply) {
                         out->set_timeout_ms(ResultOf<model::SessionResult>(reply).timeout_ms);
                       });
}

model::Error CloseSession(UnaryCall* call, const v1::CloseRequest&, v1::CloseResponse*) {
  const model::SessionId session = call->caller().header.session;
  if (!session) return SessionRequired();
  return call->Forward(call->CommandOf(model::CloseSession{session}));
}

model::Error ListSessionPage(UnaryCall* call, const v1::SessionServiceListRequest& in,
                             v1::SessionServiceListResponse* out) {
  uint64_t after = 0;
  PANDO_RETURN_IF_INVALID(ParsePage(in, &after));
  const size_t page_size = in.page_size() == 0
                               ? model::kListPageDefault
                               : std::min(static_cast<size_t>(in.page_size()), model::kListPageMax);
  return call->Forward(call->QueryOf(model::ListSessions{}), [=](const model::Reply& reply) {
    WritePage(ResultOf<model::SessionsResult>(reply), after, page_size, out);
  });
}

}  // namespace

model::Error MakeOpenSession(Call* call, int64_t timeout_ms, const std::string& token,
                             io::Request* out) {
  if (timeout_ms < 0) return InvalidArgument("timeout_ms is negative");
  const std::string_view name = ClientNameOf(call->context());
  if (name.size() > model::kClientNameBytesMax || !base::IsUtf8(name)) {
    return InvalidArgument(
        absl::StrCat("the client's name (pando-client-name-bin) must be UTF-8 of at most ",
                     model::kClientNameBytesMax, " bytes"));
  }
  CHECK(token.size() == model::kTokenBytes);
  const int64_t wanted = timeout_ms == 0 ? kTimeoutMsDefault : timeout_ms;
  model::OpenSession open;
  open.timeout_ms = std::clamp(wanted, model::kSessionTimeoutMsMin, model::kSessionTimeoutMsMax);
  open.token_hash = acl::Sha256(token);
  open.protocol = model::Protocol::kGrpc;
  open.name = name;
  if (call->root() != nullptr) open.root = call->root()->path();
  *out = call->CommandOf(std::move(open));
  out->by_administrator = call->server()->options().access.IsExempt(call->caller().identities);
  return {};
}

void AddSessionService(ServerState* server) {
  AddUnary(server, MethodOf("SessionService/Open"), OpenSession);
  AddBothStreams<KeepAliveCall>(server, MethodOf("SessionService/KeepAlive"));
  AddUnary(server, MethodOf("SessionService/Attach"), AttachSession);
  AddUnary(server, MethodOf("SessionService/Close"), CloseSession);
  AddUnary(server, MethodOf("SessionService/List"), ListSessionPage);
}

}  // namespace pando::api
