// The part of Connection that keeps a WriteSession.
#include <memory>
#include <string>

#include "base/status.h"
#include "cli/connection/connection.h"
#include "model/limits.h"

namespace pando::cli {

absl::Status Connection::OpenWriteSession(const std::string& name) {
  v1::OpenRequest request;
  // A command may read a large tree between two writes. Nobody waits for the end of its session.
  request.set_timeout_ms(model::kSessionTimeoutMsMax);
  v1::OpenResponse opened;
  // It is retried like a read, because a session whose response was lost only expires.
  PANDO_RETURN_IF_ERROR(
      Call(CallKind::kRead, [&](const Server& server, grpc::ClientContext* context) {
        Prepare(request.mutable_header());
        context->AddMetadata("pando-client-name-bin", name);
        return v1::SessionService::Stub(server.channel).Open(context, request, &opened);
      }));
  OnResponseHeader(opened.header());
  options_.session =
      std::make_shared<WriteSession>(WriteSession{opened.session_id(), opened.token()});
  return absl::OkStatus();
}

void Connection::CloseWriteSession() {
  if (server_ != nullptr) {
    v1::CloseRequest request;
    Prepare(request.mutable_header());
    request.mutable_header()->set_session_id(options_.session->id);
    v1::CloseResponse closed;
    ResetTimeout();
    Send(CallKind::kWrite, [&](const Server& server, grpc::ClientContext* context) {
      AddSessionToken(context);
      return v1::SessionService::Stub(server.channel).Close(context, request, &closed);
    });
  }
  options_.session = nullptr;
}

void Connection::NumberRequest(v1::RequestHeader* header) const {
  header->set_session_id(options_.session->id);
  header->set_request_id(++options_.session->last_request_id);
  header->set_first_outstanding_request_id(header->request_id());
}

void Connection::AddSessionToken(grpc::ClientContext* context) const {
  context->AddMetadata("pando-session-token-bin", options_.session->token);
}

}  // namespace pando::cli
