// The attempts of a RepeatedCall. Each makes the call once, on one server, and calls `tried` after
// all events that precede the response have been delivered. The returned function cancels the
// attempt; then `tried` is not called.
#ifndef PANDO_CLIENTS_CPP_SRC_TRIES_H_
#define PANDO_CLIENTS_CPP_SRC_TRIES_H_

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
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
#include "silence_limit.h"
#include "stream.h"
#include "subscription.h"

namespace pando::client {

using Tried = std::function<void(absl::Status)>;

// CallFailure or GenericCallFailure.
using ConvertFailure = absl::Status (*)(const grpc::Status&);

// `deadline`: sent to the server, if there is one.
RepeatedCall::Cancel TryUnary(const std::shared_ptr<internal::UnaryCall>& call, bool linearizable,
                              Link* link, std::optional<Loop::Clock::time_point> deadline,
                              Tried tried, ConvertFailure convert = CallFailure);

// Reads a subtree into `subtree`. The attempt fails if the server is silent for too long; `silence`
// is shared by the attempts of a call.
RepeatedCall::Cancel TryWalk(const std::shared_ptr<Subtree>& subtree, v1::WalkRequest request,
                             const std::shared_ptr<SilenceLimit>& silence, Link* link, Tried tried);

// Adds `watch` to the session's stream, and waits until it has started.
RepeatedCall::Cancel TryWatch(const std::shared_ptr<Subscription>& watch, Link* link, Tried tried);

// How long a server may be silent on a stream, until its first message and, if it has progress
// messages, between two of them.
struct StreamSilence {
  std::chrono::milliseconds base;
  std::shared_ptr<SilenceLimit> limit = std::make_shared<SilenceLimit>();  // shared by the attempts
};

// Reads a stream that never ends by itself, until `take` returns an error or the server refuses it.
// Without a session, any other end fails the link, and so does `silence`, so that the next attempt
// is on another server. With a session, its heartbeats and its Pipeline show whether to move.
template <class Stub, class Request, class Response, class Take>
RepeatedCall::Cancel TryStream(std::unique_ptr<grpc::ClientAsyncReader<Response>> (Stub::*method)(
                                   grpc::ClientContext*, const Request&, grpc::CompletionQueue*),
                               const Request& request, Link* link,
                               const std::optional<StreamSilence>& silence, Take take,
                               Tried tried) {
  using Reader = Stream<grpc::ClientAsyncReader<Response>, Response>;
  struct Attempt {
    std::weak_ptr<Reader> stream;
    Loop::Timer silence;
    bool has_answered = false;
  };
  const auto attempt = std::make_shared<Attempt>();
  const auto limit_silence = [attempt, link, silence] {
    if (!silence) return;
    attempt->silence = link->loop()->After(silence->limit->Of(silence->base), [link, silence] {
      const absl::Status why = FellSilent(silence->limit->Of(silence->base));
      silence->limit->Double();
      link->Fail(why);
    });
  };
  const auto message = [=, take = std::move(take)](Response response) {
    attempt->silence.Cancel();
    if (std::exchange(attempt->has_answered, true) && silence) silence->limit->Reset();
    link->MarkUseful();
    link->lease()->OnResponseHeader(response.header());
    if (absl::Status taken = take(std::move(response)); !taken.ok()) {
      attempt->stream.lock()->Cancel();
      return tried(std::move(taken));
    }
    // `take` may block, and that time must not count as the server's silence.
    if constexpr (requires { response.progress_revision(); }) limit_silence();
  };
  const auto end = [attempt, link, tried](const absl::Status& why) {
    attempt->silence.Cancel();
    const absl::Status error = StreamError(why);
    if (IsFinal(error)) return tried(error);
    if (link->lease()->id() != 0) return tried(NoServer(std::string(error.message())));
    link->Fail(error);
  };
  const auto stream = std::make_shared<Reader>(
      link->loop(), typename Reader::Handlers{.message = message, .end = end});
  attempt->stream = stream;
  link->lease()->Sign(stream->context());
  Stub stub(link->channel());
  stream->Start((stub.*method)(stream->context(), request, link->loop()->queue()));
  limit_silence();
  return [attempt, stream] {
    attempt->silence.Cancel();
    stream->Cancel();
  };
}

// Returns the attempts to observe an election, for a call with RenewAttempts. `last` has what
// `on_change` was told last, so that nothing is repeated. `on_answer` is optional, and is called
// after each message of a server.
RepeatedCall::Try ObserveTries(v1::ObserveRequest request,
                               std::shared_ptr<std::optional<v1::ObserveResponse>> last,
                               std::function<void(const v1::ObserveResponse&)> on_change,
                               std::function<void()> on_answer = nullptr);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_TRIES_H_
