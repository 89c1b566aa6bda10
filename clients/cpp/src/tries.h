// The attempts of a RepeatedCall. Each makes the call once, on one server, and calls `tried` after
// all events that precede the response have been delivered. The returned function cancels the
// attempt; then `tried` is not called.
#ifndef PANDO_CLIENTS_CPP_SRC_TRIES_H_
#define PANDO_CLIENTS_CPP_SRC_TRIES_H_

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "errors.h"
#include "link.h"
#include "loop.h"
#include "pando/client/internal/unary.h"
#include "pando/client/session.h"
#include "pando/v1/election.pb.h"
#include "pando/v1/tree.pb.h"
#include "repeated_call.h"
#include "stream.h"
#include "subscription.h"

namespace pando::client {

using Tried = std::function<void(absl::Status)>;

// `deadline`: sent to the server, if there is one.
RepeatedCall::Cancel TryUnary(const std::shared_ptr<internal::UnaryCall>& call, bool linearizable,
                              Link* link, std::optional<Loop::Clock::time_point> deadline,
                              Tried tried);

// Reads a subtree into `subtree`.
RepeatedCall::Cancel TryWalk(const std::shared_ptr<Subtree>& subtree, v1::WalkRequest request,
                             Link* link, Tried tried);

// Adds `watch` to the session's stream, and waits until it has started.
RepeatedCall::Cancel TryWatch(const std::shared_ptr<Subscription>& watch, Link* link, Tried tried);

// Reads a stream that never ends by itself, until `take` returns an error or the server refuses it.
// Any other end fails the link, so that the next attempt is on another server.
template <class Stub, class Request, class Response, class Take>
RepeatedCall::Cancel TryStream(std::unique_ptr<grpc::ClientAsyncReader<Response>> (Stub::*method)(
                                   grpc::ClientContext*, const Request&, grpc::CompletionQueue*),
                               const Request& request, Link* link, Take take, Tried tried) {
  using Reader = Stream<grpc::ClientAsyncReader<Response>, Response>;
  const auto self = std::make_shared<std::weak_ptr<Reader>>();
  const auto message = [self, link, take = std::move(take), tried](Response response) {
    link->MarkUseful();
    link->lease()->OnResponseHeader(response.header());
    if (absl::Status taken = take(std::move(response)); !taken.ok()) {
      self->lock()->Cancel();
      tried(std::move(taken));
    }
  };
  const auto end = [link, tried](const absl::Status& why) {
    const absl::Status error = StreamError(why);
    if (IsFinal(error) || ReasonOf(error) == Reason::kUnimplemented) return tried(error);
    link->Fail(error);
  };
  const auto stream = std::make_shared<Reader>(
      link->loop(), typename Reader::Handlers{.message = message, .end = end});
  *self = stream;
  link->lease()->Sign(stream->context());
  Stub stub(link->channel());
  stream->Start((stub.*method)(stream->context(), request, link->loop()->queue()));
  return [stream] { stream->Cancel(); };
}

// Returns the attempts to observe an election. `last` has what `on_change` was told last, so that
// nothing is repeated. `on_answer` is optional, and is called after each message of a server.
RepeatedCall::Try ObserveTries(v1::ObserveRequest request,
                               std::shared_ptr<std::optional<v1::ObserveResponse>> last,
                               std::function<void(const v1::ObserveResponse&)> on_change,
                               std::function<void()> on_answer = nullptr);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_TRIES_H_
