#include "link.h"

#include <algorithm>
#include <utility>

namespace pando::client {
namespace {

// How long the stream of the watches may owe a message before that is reported.
constexpr std::chrono::milliseconds kStallInterval{500};
// The pause before that stream is opened again doubles up to kStallInterval. After this many
// failures in a row, which take about four seconds, the session tries its next endpoint.
constexpr int kWatchFailuresMax = 12;

}  // namespace

Link::Link(std::shared_ptr<grpc::Channel> channel, Loop* loop, Lease* lease, Backlog* backlog,
           Watches* watches, SilenceLimit* pipeline_silence, Handlers handlers)
    : channel_(std::move(channel)),
      loop_(loop),
      lease_(lease),
      backlog_(backlog),
      watches_(watches),
      pipeline_silence_(pipeline_silence),
      handlers_(std::move(handlers)) {}

Link::~Link() = default;

void Link::Attach() {
  pipeline_.emplace(
      channel_, loop_, lease_, backlog_, pipeline_silence_,
      Pipeline::Handlers{.attached = [this] { handlers_.attached(); },
                         .response =
                             [this](v1::PipelineResponse response) {
                               for (const v1::PipelineResult& result : response.results()) {
                                 if (result.has_error())
                                   NoteError(OperationFailure(result.error()));
                               }
                               const v1::ResponseHeader header = response.header();
                               Hold(header, [this, response = std::move(response)]() mutable {
                                 absl::Status answered = pipeline_->Answer(std::move(response));
                                 if (pipeline_->has_answered()) MarkUseful();
                                 if (!answered.ok()) return Fail(std::move(answered));
                                 pipeline_->Send();
                               });
                             },
                         .end = [this](absl::Status why) { Fail(StreamError(why)); }});
}

void Link::Serve() {
  serving_ = true;
  if (lease_->id() == 0) return Wake();
  // A heartbeat's answer is held like any other, so that even an idle session notices when the
  // stream of the watches does not deliver an event.
  const auto renewed = [this](const v1::ResponseHeader& header) {
    if (held_.empty()) Hold(header, [] {});
  };
  beat_.emplace(channel_, loop_, lease_, renewed,
                [this](absl::Status why) { Fail(StreamError(why)); });
  SendWatches();
  LimitStall();
  pipeline_->Serve();
}

void Link::Fail(absl::Status why) {
  if (std::exchange(ended_, true)) return;
  if (pipeline_) pipeline_->Cancel();
  if (beat_) beat_->Cancel();
  if (watch_) watch_->Cancel();
  reopen_.Cancel();
  silence_.Cancel();
  stall_.reset();
  watches_->Disconnected();
  held_.clear();
  handlers_.ended(std::move(why));
}

void Link::NoteError(const absl::Status& error) {
  if (IsDenial(error)) handlers_.denied();
}

void Link::Wake() {
  if (pipeline_) return pipeline_->Send();
  if (backlog_->empty()) return;
  Attach();
  pipeline_->Serve();
}

void Link::SendWatches() {
  if (ended_ || !serving_ || watch_paused_) return;
  if (watch_ == nullptr) {
    if (watches_->empty()) return;
    watch_ = std::make_shared<WatchStream>(
        loop_, WatchStream::Handlers{.message =
                                         [this](v1::WatchManyResponse message) {
                                           TakeWatchMessage(std::move(message));
                                         },
                                     .end = [this](absl::Status why) { WatchEnded(why); },
                                     .writable = [this] { SendWatches(); }});
    watch_greeted_ = watch_answered_ = false;
    LimitSilence();
    lease_->Sign(watch_->context());
    watch_->Start(
        v1::TreeService::Stub(channel_).PrepareAsyncWatchMany(watch_->context(), loop_->queue()));
  }
  if (!watch_->is_writable()) return;
  std::optional<v1::WatchManyRequest> request = watches_->NextRequest();
  if (!request) return;
  if (!std::exchange(watch_greeted_, true)) *request->mutable_header() = lease_->Header();
  watch_->Write(*request);
}

void Link::TakeWatchMessage(v1::WatchManyResponse message) {
  if (std::exchange(watch_answered_, true)) watch_silence_.Reset();
  LimitSilence();
  stall_.reset();
  watch_failures_count_ = 0;
  // A read after an event sees its change, on any server.
  lease_->OnResponseHeader(message.header());
  for (const v1::WatchEnded& end : message.ended()) {
    if (end.has_error()) NoteError(OperationFailure(end.error()));
  }
  watches_->Take(std::move(message));
}

void Link::LimitStall() {
  if (ended_ || (held_.empty() && !watches_->awaits_server())) return stall_.reset();
  if (stall_) return;
  stall_ = loop_->After(kStallInterval, [this] {
    stall_.reset();
    ReportStall();
  });
}

void Link::ReportStall() {
  // The probes of the last report are answered first, so that they cannot pile up.
  if (!pipeline_->awaits_probe()) watches_->ReportStall();
  handlers_.stalled();
  LimitStall();
}

void Link::LimitSilence() {
  const auto base = std::max(kWatchSilenceBase, lease_->timeout() / 2);
  silence_ = loop_->After(watch_silence_.Of(base), [this] {
    watch_silence_.Double();
    ReopenWatch();
  });
}

void Link::ReopenWatch() {
  std::exchange(watch_, nullptr)->Cancel();
  watch_paused_ = true;
  watches_->Disconnected();
  const auto pause = std::min(kReopenPause * (1 << watch_failures_count_), kStallInterval);
  reopen_ = loop_->After(pause, [this] {
    watch_paused_ = false;
    SendWatches();
  });
  ReportStall();
}

void Link::WatchEnded(const absl::Status& why) {
  silence_.Cancel();
  // Behind a proxy, this stream can fail while the session's server is well. The link then stays,
  // so that holders can check their places over its Pipeline.
  const absl::Status error = StreamError(why);
  if (IsFinal(error) || watch_failures_count_ == kWatchFailuresMax) return Fail(error);
  ReopenWatch();
  ++watch_failures_count_;
}

void Link::Hold(const v1::ResponseHeader& header, Loop::Task callback) {
  held_.push_back({header, std::move(callback)});
  Release();
}

void Link::Release() {
  while (!ended_ && !held_.empty() && watches_->HasDelivered(held_.front().header)) {
    Held first = std::move(held_.front());
    held_.pop_front();
    first.callback();
  }
  SendWatches();
  LimitStall();
}

}  // namespace pando::client
