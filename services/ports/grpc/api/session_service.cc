#include "api/session_service.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/digest.h"
#include "api/errors.h"
#include "api/identity.h"
#include "api/keep_alive.h"
#include "api/to_proto.h"
#include "api/unary.h"
#include "base/check.h"
#include "base/utf8.h"
#include "codec/page_token.h"
#include "model/limits.h"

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

// A command for the session named in the header.
template <class Body, class In, class Out, class Write>
std::shared_ptr<Reactor> StartOnSession(const Call& call, const In& in, Out* out, Write write) {
  Caller caller;
  model::Error error = call.Authorize(in.header(), &caller);
  if (error.ok() && !caller.header.session) error = SessionRequired();
  if (!error.ok()) return UnaryCall::Fail(call, error);
  return UnaryCall::Post(
      call, MakeCommand(*call.server(), caller, call.Deadline(), Body{caller.header.session}),
      MakeResponseWriter(call.server(), out, [write](const model::Reply& reply, Out* response) {
        write(ResultOf<model::SessionResult>(reply), response);
      }));
}

}  // namespace

model::Error MakeOpenSession(const Call& call, const CallContext& context, const Caller& caller,
                             int64_t timeout_ms, const std::string& token, io::Request* out) {
  if (timeout_ms < 0) return InvalidArgument("timeout_ms is negative");
  const std::string_view name = ClientNameOf(context);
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
  if (call.root() != nullptr) open.root = call.root()->path();
  *out = MakeCommand(*call.server(), caller, call.Deadline(), std::move(open));
  out->by_administrator = call.server()->options().access.IsExempt(caller.identities);
  return {};
}

SessionService::SessionService(ServerState* server) : Service(server) {
  Add(MethodOf("SessionService/Open"), &SessionService::Open);
  Add(MethodOf("SessionService/KeepAlive"), &SessionService::KeepAlive);
  Add(MethodOf("SessionService/Attach"), &SessionService::Attach);
  Add(MethodOf("SessionService/Close"), &SessionService::Close);
  Add(MethodOf("SessionService/List"), &SessionService::List);
}

// The token is generated here and sent to the client only. The replicated log contains its hash.
std::shared_ptr<Reactor> SessionService::Open(CallContext* context, const v1::OpenRequest* request,
                                              v1::OpenResponse* response) {
  const Call call(server_, MethodOf("SessionService/Open"), *context, request);
  Caller caller;
  model::Error error = call.Authorize(request->header(), &caller);
  if (error.ok() && caller.header.session)
    error = InvalidArgument("header.session_id must be 0: Open creates a new session");
  const std::string token = server_->options().random_bytes(model::kTokenBytes);
  io::Request opening;
  if (error.ok())
    error = MakeOpenSession(call, *context, caller, request->timeout_ms(), token, &opening);
  if (!error.ok()) return UnaryCall::Fail(call, error);
  const auto write = [token](const model::Reply& reply, v1::OpenResponse* out) {
    const model::SessionResult& result = ResultOf<model::SessionResult>(reply);
    out->set_session_id(static_cast<int64_t>(result.session.value()));
    out->set_token(token);
    out->set_timeout_ms(result.timeout_ms);
  };
  return UnaryCall::Post(call, std::move(opening), MakeResponseWriter(server_, response, write));
}

std::shared_ptr<Reactor> SessionService::KeepAlive(CallContext* context) {
  return KeepAliveCall::Start(server_, context);
}

std::shared_ptr<Reactor> SessionService::Attach(CallContext* context,
                                                const v1::AttachRequest* request,
                                                v1::AttachResponse* response) {
  return StartOnSession<model::AttachSession>(
      Call(server_, MethodOf("SessionService/Attach"), *context, request), *request, response,
      [](const model::SessionResult& result, v1::AttachResponse* out) {
        out->set_timeout_ms(result.timeout_ms);
      });
}

std::shared_ptr<Reactor> SessionService::Close(CallContext* context,
                                               const v1::CloseRequest* request,
                                               v1::CloseResponse* response) {
  return StartOnSession<model::CloseSession>(
      Call(server_, MethodOf("SessionService/Close"), *context, request), *request, response,
      [](const model::SessionResult&, v1::CloseResponse*) {});
}

std::shared_ptr<Reactor> SessionService::List(CallContext* context,
                                              const v1::SessionServiceListRequest* request,
                                              v1::SessionServiceListResponse* response) {
  const Call call(server_, MethodOf("SessionService/List"), *context, request);
  Caller caller;
  uint64_t after = 0;
  model::Error error = call.Authorize(request->header(), &caller);
  if (error.ok()) error = ParsePage(*request, &after);
  if (!error.ok()) return UnaryCall::Fail(call, error);
  const size_t page_size =
      request->page_size() == 0
          ? model::kListPageDefault
          : std::min(static_cast<size_t>(request->page_size()), model::kListPageMax);
  const auto write = [after, page_size](const model::Reply& reply,
                                        v1::SessionServiceListResponse* out) {
    WritePage(ResultOf<model::SessionsResult>(reply), after, page_size, out);
  };
  return UnaryCall::Post(call, MakeQuery(caller, call.Deadline(), model::ListSessions{}),
                         MakeResponseWriter(server_, response, write));
}

}  // namespace pando::api
