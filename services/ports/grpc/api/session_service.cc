#include "api/session_service.h"

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/digest.h"
#include "api/identity.h"
#include "api/keep_alive.h"
#include "api/list_token.h"
#include "api/service.h"
#include "api/to_proto.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/utf8.h"
#include "base/wire.h"
#include "model/limits.h"
#include "pando/v1/session.pb.h"

namespace pando::api {
namespace {

constexpr int64_t kTimeoutMsDefault = 10'000;

constexpr std::string_view kSessionsList = "sessions";
// So many rows fit a response of 4 MiB.
constexpr size_t kSessionsPageMax = 50'000;

uint64_t DigestOf(std::span<const model::SessionsResult::Session> sessions) {
  std::string ids;
  base::Writer writer(&ids);
  for (const model::SessionsResult::Session& one : sessions) writer.Fixed64(one.session.value());
  return base::Hash64(ids);
}

// A session that was opened after the first page is left out.
model::Error WritePage(model::Reply reply, const std::optional<PlaceInList>& place,
                       size_t page_size, v1::SessionServiceListResponse* out) {
  std::vector<model::SessionsResult::Session>& left =
      std::get<model::SessionsResult>(reply.result).sessions;
  if (place) {
    // The id of a session is the revision of its opening, unless it has come from ZooKeeper.
    std::erase_if(left, [&](const model::SessionsResult::Session& one) {
      const uint64_t id = one.session.value();
      return id <= place->after || (id > place->revision && id <= reply.revision.value());
    });
    PANDO_RETURN_IF_INVALID(CheckRestOfList(kSessionsList, place, DigestOf(left)));
  }
  const std::span page = std::span(left).first(std::min(page_size, left.size()));
  for (const model::SessionsResult::Session& session : page) {
    v1::Session* row = out->add_sessions();
    row->set_session_id(static_cast<int64_t>(session.session.value()));
    row->set_timeout_ms(session.timeout_ms);
    row->set_ephemerals_count(session.ephemerals);
    row->set_kept_replies_count(session.kept_replies);
    row->set_attach_revision(static_cast<int64_t>(session.attachment.value()));
  }
  if (page.size() == left.size()) return {};
  out->set_next_page_token(
      ListToken(kSessionsList, {.revision = place ? place->revision : reply.revision.value(),
                                .after = page.back().session.value(),
                                .rest = DigestOf(std::span(left).subspan(page.size()))}));
  return {};
}

// The token is generated here and sent to the client only. The replicated log contains its hash.
model::Error OpenSession(UnaryCall* call, const v1::OpenRequest& in, v1::OpenResponse* out) {
  if (call->caller().header.session)
    return InvalidArgument("header.session_id must be 0: Open creates a new session");
  out->set_token(call->server()->options().random_bytes(model::kTokenBytes));
  out->set_accepts_shared_data(true);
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
  std::optional<PlaceInList> place;
  if (in.page_size() < 0) return InvalidArgument("page_size is negative");
  PANDO_RETURN_IF_INVALID(ParseListToken(kSessionsList, in.page_token(), &place));
  const size_t page_size = in.page_size() == 0
                               ? kSessionsPageMax
                               : std::min(static_cast<size_t>(in.page_size()), kSessionsPageMax);
  io::Request request = call->QueryOf(model::ListSessions{});
  if (place)
    request.min_revision = std::max(request.min_revision, model::Revision(place->revision));
  return call->Ask(std::move(request), [=](io::Completion& done) -> model::Error {
    PANDO_RETURN_IF_INVALID(done.reply.error);
    const model::Revision revision = done.reply.revision;
    PANDO_RETURN_IF_INVALID(WritePage(std::move(done.reply), place, page_size, out));
    call->Respond(revision);
    return {};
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
