#include "tries.h"

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "errors.h"
#include "pando/client/internal/channel.h"
#include "pando/v1/election.grpc.pb.h"
#include "pando/v1/tree.grpc.pb.h"
#include "stream.h"

namespace pando::client {
namespace {

class WalkTry final : public std::enable_shared_from_this<WalkTry> {
 public:
  WalkTry(std::shared_ptr<Subtree> subtree, std::shared_ptr<SilenceLimit> silence, Link* link,
          Tried tried)
      : subtree_(std::move(subtree)),
        silence_limit_(std::move(silence)),
        link_(link),
        tried_(std::move(tried)) {}

  void Begin(v1::WalkRequest request) {
    const v1::Consistency consistency = request.header().consistency();
    *request.mutable_header() = link_->lease()->Header();
    request.mutable_header()->set_consistency(consistency);
    *subtree_ = Subtree();
    stream_ = std::make_shared<WalkStream>(
        link_->loop(),
        WalkStream::Handlers{
            .message = [self = shared_from_this()](v1::WalkResponse part) { self->Take(part); },
            .end = [self = shared_from_this()](absl::Status why) { self->End(std::move(why)); }});
    link_->lease()->Sign(stream_->context());
    stream_->Start(v1::TreeService::Stub(link_->channel())
                       .PrepareAsyncWalk(stream_->context(), request, link_->loop()->queue()));
    LimitSilence();
  }

  void Cancel() {
    cancelled_ = true;
    silence_.Cancel();
    if (stream_) std::exchange(stream_, nullptr)->Cancel();
  }

 private:
  using WalkStream = Stream<grpc::ClientAsyncReader<v1::WalkResponse>, v1::WalkResponse>;

  void LimitSilence() {
    const std::chrono::milliseconds limit = silence_limit_->Of(RepeatedCall::kAttemptMax);
    silence_ = link_->loop()->After(limit, [self = shared_from_this(), limit] {
      self->silence_limit_->Double();
      self->Cancel();
      self->tried_(FellSilent(limit));
    });
  }

  void Take(v1::WalkResponse& part) {
    LimitSilence();
    const v1::ResponseHeader header = part.header();
    link_->Hold(header, [self = shared_from_this(), part = std::move(part)]() mutable {
      if (self->cancelled_) return;
      self->link_->lease()->OnResponseHeader(part.header());
      self->subtree_->revision = part.revision();
      std::move(part.mutable_entries()->begin(), part.mutable_entries()->end(),
                std::back_inserter(self->subtree_->entries));
    });
  }

  void End(absl::Status why) {
    stream_ = nullptr;
    silence_.Cancel();
    if (!why.ok()) return tried_(std::move(why));
    // After the parts that are still held.
    link_->Hold(v1::ResponseHeader(), [self = shared_from_this()] {
      if (!self->cancelled_) self->tried_(absl::OkStatus());
    });
  }

  const std::shared_ptr<Subtree> subtree_;
  const std::shared_ptr<SilenceLimit> silence_limit_;
  Link* const link_;
  const Tried tried_;
  std::shared_ptr<WalkStream> stream_;
  Loop::Timer silence_;
  bool cancelled_ = false;
};

}  // namespace

RepeatedCall::Cancel TryUnary(const std::shared_ptr<internal::UnaryCall>& call, bool linearizable,
                              Link* link, std::optional<Loop::Clock::time_point> deadline,
                              Tried tried, ConvertFailure convert) {
  const std::shared_ptr<internal::UnaryTry> one = call->NewTry();
  const auto cancelled = std::make_shared<bool>(false);
  v1::RequestHeader header = link->lease()->Header();
  if (linearizable) header.set_consistency(v1::CONSISTENCY_LINEARIZABLE);
  link->lease()->Sign(&one->context);
  if (deadline) one->context.set_deadline(internal::WallDeadline(*deadline));
  const auto answered = [call, one, cancelled, link, tried] {
    if (*cancelled) return;
    link->lease()->OnResponseHeader(one->header());
    one->Keep();
    tried(absl::OkStatus());
  };
  one->Start(link->channel(), header, link->loop()->queue(),
             Loop::Expect([one, cancelled, link, tried, answered, convert](bool) {
               if (*cancelled) return;
               if (!one->status.ok()) return tried(convert(one->status));
               link->Hold(one->header(), answered);
             }));
  return [one, cancelled] {
    *cancelled = true;
    one->context.TryCancel();
  };
}

RepeatedCall::Cancel TryWalk(const std::shared_ptr<Subtree>& subtree, v1::WalkRequest request,
                             const std::shared_ptr<SilenceLimit>& silence, Link* link,
                             Tried tried) {
  const auto one = std::make_shared<WalkTry>(subtree, silence, link, std::move(tried));
  one->Begin(std::move(request));
  return [one] { one->Cancel(); };
}

RepeatedCall::Cancel TryWatch(const std::shared_ptr<Subscription>& watch, Link* link, Tried tried) {
  Watches* const watches = link->watches();
  const absl::Status added = watches->Add(watch, link->lease()->revision(), tried);
  if (added.ok()) return [watches, watch] { watches->Remove(watch); };
  tried(added);
  return nullptr;
}

RepeatedCall::Try ObserveTries(v1::ObserveRequest request,
                               std::shared_ptr<std::optional<v1::ObserveResponse>> last,
                               std::function<void(const v1::ObserveResponse&)> on_change,
                               std::function<void()> on_answer) {
  const auto take = [last = std::move(last), on_change = std::move(on_change),
                     on_answer = std::move(on_answer)](v1::ObserveResponse now) {
    bool is_news = true;
    if (*last) {
      const v1::ElectionLeader& known = (*last)->leader();
      const bool is_same = now.leader().fencing_token() == known.fencing_token() &&
                           now.leader().data() == known.data();
      const bool is_older = now.header().cluster_id() == (*last)->header().cluster_id() &&
                            now.header().revision() < (*last)->header().revision();
      is_news = !is_same && !is_older;
    }
    if (is_news) on_change(last->emplace(std::move(now)));
    if (on_answer) on_answer();
    return absl::OkStatus();
  };
  return [request = std::move(request), take](Link* link, Loop::Clock::time_point, Tried tried) {
    v1::ObserveRequest next = request;
    *next.mutable_header() = link->lease()->Header();
    next.mutable_header()->set_consistency(request.header().consistency());
    // With the session's id, this server's responses would wait for the events of this stream.
    next.mutable_header()->clear_session_id();
    // Without a session, no heartbeat reveals a server that never answers.
    std::optional<StreamSilence> silence;
    if (link->lease()->id() == 0) silence.emplace(RepeatedCall::kAttemptMax / 2);
    return TryStream(&v1::ElectionService::Stub::PrepareAsyncObserve, next, link, silence, take,
                     [tried = std::move(tried)](const absl::Status& why) {
                       // A new stream needs no past changes.
                       const bool is_compacted = ReasonOf(why) == Reason::kCompacted;
                       tried(is_compacted ? NoServer(std::string(why.message())) : why);
                     });
  };
}

}  // namespace pando::client
