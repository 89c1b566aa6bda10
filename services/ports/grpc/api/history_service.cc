#include "api/history_service.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "api/history_call.h"
#include "api/to_proto.h"
#include "base/utf8.h"
#include "history/change_page.h"
#include "history/past_node.h"

namespace pando::api {
namespace {

model::Error ChangeRequestFromProto(const v1::ListChangesRequest& in,
                                    history::ChangePage::Request* out) {
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  if (in.start_revision() < 0) return InvalidArgument("start_revision must not be negative");
  if (in.since_ms() < 0) return InvalidArgument("since_ms must not be negative");
  if (in.end_revision() < 0) return InvalidArgument("end_revision must not be negative");
  if (in.page_size() < 0) return InvalidArgument("page_size must not be negative");
  *out = {.path = in.path(),
          .recursive = in.recursive(),
          .start = model::Revision(static_cast<uint64_t>(in.start_revision())),
          .since = {in.since_ms()},
          .without_data = in.without_data(),
          .newest_first = in.newest_first(),
          .end = model::Revision(static_cast<uint64_t>(in.end_revision())),
          .with_previous = in.with_previous()};
  if (in.page_token().empty()) return {};
  out->position = history::DecodePosition(in.page_token(), in.path(), in.recursive());
  if (out->position && out->position->newest_first == in.newest_first()) return {};
  return InvalidArgument(
      "page_token is not from a page with the same path, recursive and newest_first");
}

void HistoryEntryToProto(const history::ChangePage::Entry& in, v1::HistoryEntry* out) {
  ToProto(in.change, /*with_data=*/true, out->mutable_event());
  out->set_time_ms(in.time.ms);
  out->set_unreadable(in.unreadable);
  out->set_namespace_removed(in.namespace_removed);
  if (in.previous) {
    ToProto(in.previous->node, out->mutable_previous());
    out->set_previous_data_omitted(in.previous->data_omitted);
  }
  if (!in.author) return;
  v1::Author* author = out->mutable_author();
  // A user name may be any bytes, and one invalid string would make the whole page unreadable.
  author->set_identities(base::ToUtf8(in.author->identities));
  author->set_session_id(Number(in.author->session));
  author->set_name(base::ToUtf8(in.author->name));
}

class ListChangesCall final : public HistoryCall {
 public:
  ListChangesCall(const Call& call, const v1::ListChangesRequest& request,
                  v1::ListChangesResponse* response)
      : HistoryCall(call), request_(request), response_(response) {}

  void Start() {
    history::ChangePage::Request request;
    model::Error error = call_.Authorize(request_.header(), &caller_);
    if (error.ok()) error = ChangeRequestFromProto(request_, &request);
    if (!error.ok()) return End(error);
    // The earlier pages may be from a server that is ahead of this one.
    caller_.header.min_revision = std::max(
        caller_.header.min_revision, request.position ? request.position->through : request.end);
    history::PageLimits limits;
    if (request_.page_size() > 0) limits.entries_max = static_cast<size_t>(request_.page_size());
    page_ = std::make_shared<history::ChangePage>(std::move(request), caller_.identities,
                                                  WhenRead(), limits);
    StartReader(page_);
  }

 private:
  size_t Respond() override {
    call_.server()->WriteHeader(page_->through(), {}, response_->mutable_header());
    for (const history::ChangePage::Entry& entry : page_->entries()) {
      HistoryEntryToProto(entry, response_->add_entries());
    }
    if (const std::optional<history::PagePosition> next = page_->next()) {
      response_->set_next_page_token(
          history::EncodePosition(*next, request_.path(), request_.recursive()));
    }
    response_->set_newest_first(request_.newest_first());
    response_->set_oldest_revision(Number(page_->oldest()));
    response_->set_oldest_time_ms(page_->oldest_time().ms);
    return response_->ByteSizeLong();
  }

  const v1::ListChangesRequest& request_;
  v1::ListChangesResponse* const response_;
  std::shared_ptr<history::ChangePage> page_;
};

// Gets the node as it is, and then reads the changes between the two revisions.
class GetAtRevisionCall final : public HistoryCall {
 public:
  GetAtRevisionCall(const Call& call, const v1::GetAtRevisionRequest& request,
                    v1::GetAtRevisionResponse* response)
      : HistoryCall(call), request_(request), response_(response) {}

  void Start() {
    model::Error error = call_.Authorize(request_.header(), &caller_);
    if (error.ok()) error = CheckPath(request_.path());
    if (error.ok() && request_.revision() <= 0)
      error = InvalidArgument("revision must be positive");
    if (!error.ok()) return End(error);
    GetPresent();
  }

  void OnReply(io::Completion& completion) override {
    if (node_ != nullptr || finished()) return HistoryCall::OnReply(completion);
    const model::Reply& reply = completion.reply;
    const model::Reason reason = reply.error.reason;
    // The node may have existed, or been readable, earlier.
    if (!reply.ok() && reason != model::Reason::kNoNode &&
        reason != model::Reason::kPermissionDenied) {
      return End(reply.error);
    }
    const model::Revision revision(static_cast<uint64_t>(request_.revision()));
    if (revision > reply.revision) return OnFutureRevision(reply.revision);
    model::Reply present{.error = reply.error, .result = ResultOf<model::OperationResult>(reply)};
    node_ = std::make_shared<history::PastNode>(request_.path(), revision, reply.revision,
                                                std::move(present), caller_.identities, WhenRead());
    caller_.header.consistency = io::Consistency::kLocal;
    StartReader(node_);
  }

 private:
  void GetPresent() { Post(MakeQuery(caller_, call_.Deadline(), model::Get{request_.path()})); }

  // This server may just be behind the one from which the client has the revision.
  void OnFutureRevision(model::Revision now) {
    if (std::exchange(caller_.header.consistency, io::Consistency::kLinearizable) ==
        io::Consistency::kLocal) {
      return GetPresent();
    }
    End(InvalidArgument(absl::StrCat("revision ", request_.revision(),
                                     " is in the future: the ensemble is at revision ",
                                     now.value())));
  }

  size_t Respond() override {
    call_.server()->WriteHeader(node_->through(), {}, response_->mutable_header());
    if (node_->data()) response_->set_data(*node_->data());
    ToProto(node_->stat(), response_->mutable_stat());
    return response_->ByteSizeLong();
  }

  const v1::GetAtRevisionRequest& request_;
  v1::GetAtRevisionResponse* const response_;
  std::shared_ptr<history::PastNode> node_;  // null until the node has been got
};

}  // namespace

HistoryService::HistoryService(ServerState* server) : Service(server) {
  Add(MethodOf("HistoryService/ListChanges"), &HistoryService::ListChanges);
  Add(MethodOf("HistoryService/GetAtRevision"), &HistoryService::GetAtRevision);
}

std::shared_ptr<Reactor> HistoryService::ListChanges(CallContext* context,
                                                     const v1::ListChangesRequest* request,
                                                     v1::ListChangesResponse* response) {
  const auto call = std::make_shared<ListChangesCall>(
      Call(server_, MethodOf("HistoryService/ListChanges"), *context, request), *request, response);
  call->Start();
  return call;
}

std::shared_ptr<Reactor> HistoryService::GetAtRevision(CallContext* context,
                                                       const v1::GetAtRevisionRequest* request,
                                                       v1::GetAtRevisionResponse* response) {
  const auto call = std::make_shared<GetAtRevisionCall>(
      Call(server_, MethodOf("HistoryService/GetAtRevision"), *context, request), *request,
      response);
  call->Start();
  return call;
}

}  // namespace pando::api
