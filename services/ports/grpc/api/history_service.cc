#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "api/service.h"
#include "api/to_proto.h"
#include "base/utf8.h"
#include "history/change_page.h"
#include "history/past_node.h"
#include "pando/v1/history.pb.h"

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
          .with_previous = in.with_previous(),
          .allow_gaps = in.allow_gaps()};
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
  out->set_follows_deletions_of_children(in.change.follows_deletions_of_children());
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

// HistoryCall is a unary call whose result comes from a history::PathReader. The reader runs on the
// thread of the store's scans, and the call responds on the loop's thread.
class HistoryCall : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

  // Returns the callback with which a reader reports that it is done. Any thread may run the
  // callback, even after the call is gone.
  std::function<void()> WhenRead() {
    return [this, weak = weak_from_this()] {
      if (const auto alive = weak.lock())
        RunOnLoop([this] {
          if (model::Error error = OnPartDone(); !error.ok()) EndWith(error);
        });
    };
  }

  // Asks the core to run `reader`. If the reader succeeds, `write` is called to fill in the
  // response from its result.
  model::Error Read(std::shared_ptr<history::PathReader> reader, std::function<void()> write) {
    reader_ = std::move(reader);
    reader_->ChargeTo(server_->options().memory);
    write_result_ = std::move(write);
    return Ask(ReadOf(io::ReadHistory{reader_}), [this](io::Completion& done) {
      return done.reply.ok() ? OnPartDone() : done.reply.error;
    });
  }

 private:
  model::Error OnPartDone() {
    if (--parts_left_ > 0) return {};
    if (!reader_->NeedsRedaction()) return RespondUnless(reader_->error());
    caller().header.consistency = io::Consistency::kLocal;
    return Ask(ReadOf(io::ReadHistory{.reader = reader_, .redacts = true}),
               [this](io::Completion& done) { return RespondUnless(done.reply.error); });
  }
  model::Error RespondUnless(const model::Error& error) {
    if (!error.ok()) return error;
    SetTenant(reader_->path());
    // Free the reader and its copy of the result right away, because only the response is charged.
    std::exchange(write_result_, nullptr)();
    Respond(std::exchange(reader_, nullptr)->through());
    return {};
  }
  void OnCancelled() override {
    if (reader_ != nullptr) reader_->Cancel();
  }

  std::shared_ptr<history::PathReader> reader_;
  std::function<void()> write_result_;
  // The call waits for two events, in either order: the core's reply and the end of the read.
  int parts_left_ = 2;
};

model::Error ListChanges(HistoryCall* call, const v1::ListChangesRequest& in,
                         v1::ListChangesResponse* out) {
  history::ChangePage::Request request;
  PANDO_RETURN_IF_INVALID(ChangeRequestFromProto(in, &request));
  // The earlier pages may be from a server that is ahead of this one, so this server first has to
  // reach their revision.
  model::Revision& min_revision = call->caller().header.min_revision;
  min_revision = std::max(min_revision, request.position ? request.position->through : request.end);
  history::PageLimits limits;
  if (in.page_size() > 0) limits.entries_max = static_cast<size_t>(in.page_size());
  const auto page = std::make_shared<history::ChangePage>(
      std::move(request), call->caller().identities, call->WhenRead(), limits);
  return call->Read(page, [page, &in, out] {
    for (const history::ChangePage::Entry& entry : page->entries()) {
      HistoryEntryToProto(entry, out->add_entries());
    }
    if (const std::optional<history::PagePosition> next = page->next()) {
      out->set_next_page_token(history::EncodePosition(*next, in.path(), in.recursive()));
    }
    out->set_newest_first(in.newest_first());
    out->set_oldest_revision(Number(page->oldest()));
    out->set_oldest_time_ms(page->oldest_time().ms);
    out->set_log_bytes_max(static_cast<int64_t>(page->log_bytes_max()));
  });
}

// Reconstructs the node at the requested revision from the changes since then. `reply` has the
// node's present state.
model::Error ReadPastNode(HistoryCall* call, const v1::GetAtRevisionRequest& in,
                          const model::Reply& reply, v1::GetAtRevisionResponse* out) {
  model::Reply present{.error = reply.error, .result = ResultOf<model::OperationResult>(reply)};
  const auto node = std::make_shared<history::PastNode>(
      in.path(), model::Revision(static_cast<uint64_t>(in.revision())), reply.revision,
      std::move(present), call->caller().identities, call->WhenRead());
  call->caller().header.consistency = io::Consistency::kLocal;
  return call->Read(node, [node, out] {
    if (node->data()) out->set_data(*node->data());
    ToProto(node->stat(), out->mutable_stat());
  });
}

model::Error GetAtRevision(HistoryCall* call, const v1::GetAtRevisionRequest& in,
                           v1::GetAtRevisionResponse* out) {
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  if (in.revision() <= 0) return InvalidArgument("revision must be positive");
  const auto on_present = [call, &in, out](io::Completion& done) -> model::Error {
    const model::Reply& reply = done.reply;
    // NO_NODE and PERMISSION_DENIED for the present node do not end the call. The node may have
    // existed at the requested revision, and no ACL hides whether it did.
    if (!reply.ok() && reply.error.reason != model::Reason::kNoNode &&
        reply.error.reason != model::Reason::kPermissionDenied) {
      return reply.error;
    }
    if (static_cast<uint64_t>(in.revision()) <= reply.revision.value())
      return ReadPastNode(call, in, reply, out);
    // The requested revision is beyond this server's. The server may just be behind the one from
    // which the client has the revision, so a local read is repeated as a linearizable one.
    if (std::exchange(call->caller().header.consistency, io::Consistency::kLinearizable) !=
        io::Consistency::kLinearizable) {
      return GetAtRevision(call, in, out);
    }
    return InvalidArgument(absl::StrCat("revision ", in.revision(),
                                        " is in the future: the ensemble is at revision ",
                                        reply.revision.value()));
  };
  return call->Ask(call->QueryOf(model::Get{in.path()}), on_present);
}

}  // namespace

void AddHistoryService(ServerState* server) {
  AddUnary(server, MethodOf("HistoryService/ListChanges"), ListChanges);
  AddUnary(server, MethodOf("HistoryService/GetAtRevision"), GetAtRevision);
}

}  // namespace pando::api
