#include "beat.h"

#include <utility>

#include "silence_limit.h"

namespace pando::client {
namespace {

using std::chrono::milliseconds;

// Heartbeats are sent every third of the session's timeout. A server that does not answer within
// another sixth is abandoned, so that half of the timeout remains to find the next one.
constexpr int kBeatsPerTimeout = 3;
constexpr int kAnswerTimeoutDivisor = 6;
// How often to ask a server without a leader again, and how long to wait before trying another.
constexpr milliseconds kNoLeaderPause{200};
constexpr milliseconds kNoLeaderMax{1'000};

}  // namespace

Beat::Beat(const std::shared_ptr<grpc::Channel>& channel, Loop* loop, Lease* lease,
           absl::AnyInvocable<void(const v1::ResponseHeader&)> renewed,
           absl::AnyInvocable<void(absl::Status)> end)
    : channel_(channel),
      loop_(loop),
      lease_(lease),
      renewed_(std::move(renewed)),
      end_(std::move(end)) {
  Open();
}

void Beat::Open() {
  using Call = grpc::ClientAsyncReaderWriter<v1::KeepAliveRequest, v1::KeepAliveResponse>;
  using BeatStream = Stream<Call, v1::KeepAliveResponse>;
  stream_ = std::make_shared<BeatStream>(
      loop_, BeatStream::Handlers{
                 .message = [this](v1::KeepAliveResponse response) { Answered(response); },
                 .end = [this](absl::Status why) { Ended(std::move(why)); },
                 .writable = [this] { Write(); }});
  lease_->Sign(stream_->context());
  stream_->Start(
      v1::SessionService::Stub(channel_).PrepareAsyncKeepAlive(stream_->context(), loop_->queue()));
  Send();
}

void Beat::Ended(absl::Status why) {
  // Behind a proxy, this stream can reach another server than the Pipeline, which has not heard of
  // the session yet, or ends the stream when it hears of the attachment. If the session has really
  // moved, the Pipeline ends too.
  const Reason reason = ReasonOf(why);
  if (reason != Reason::kBehind && reason != Reason::kSessionMoved) return end_(std::move(why));
  next_ = loop_->After(kReopenPause, [this] { Open(); });
}

void Beat::Cancel() {
  next_.Cancel();
  stream_->Cancel();
}

void Beat::Send() {
  due_ = true;
  AwaitAnswer(loop_, &next_, lease_->timeout() / kAnswerTimeoutDivisor,
              [this] { end_(NoServer("the server does not answer")); });
  Write();
}

void Beat::Write() {
  if (!due_ || !stream_->is_writable()) return;
  due_ = false;
  sent_ = Loop::Clock::now();
  v1::KeepAliveRequest request;
  *request.mutable_header() = lease_->Header();
  stream_->Write(request);
}

void Beat::Answered(const v1::KeepAliveResponse& response) {
  lease_->OnResponseHeader(response.header());
  switch (response.state()) {
    case v1::SESSION_STATE_OK:
      leader_lost_.reset();
      lease_->Renew(sent_, milliseconds(response.time_left_ms()));
      next_ = loop_->After(lease_->timeout() / kBeatsPerTimeout, [this] { Send(); });
      renewed_(response.header());
      return;
    case v1::SESSION_STATE_EXPIRED:
      end_(Lost("the session is over"));
      return;
    default:
      if (!leader_lost_) leader_lost_ = sent_;
      if (Loop::Clock::now() - *leader_lost_ > kNoLeaderMax) {
        end_(NoServer("the server knows no leader"));
      } else {
        next_ = loop_->After(kNoLeaderPause, [this] { Send(); });
      }
  }
}

}  // namespace pando::client
