// Link: the connection to the server that a session is attached to: a Pipeline, a KeepAlive and a
// WatchMany stream. It ends as soon as one of the first two fails, or the third cannot be opened
// again. The session then creates a link to the next server. Without a session there is no
// KeepAlive, and the Pipeline is opened on demand.
//
// Used by the session's thread only. Must not be destroyed in one of its handlers.
#ifndef PANDO_CLIENTS_CPP_SRC_LINK_H_
#define PANDO_CLIENTS_CPP_SRC_LINK_H_

#include <grpcpp/grpcpp.h>

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "backlog.h"
#include "beat.h"
#include "lease.h"
#include "loop.h"
#include "pando/v1/tree.grpc.pb.h"
#include "pipeline.h"
#include "silence_limit.h"
#include "stream.h"
#include "watches.h"

namespace pando::client {

class Link final {
 public:
  struct Handlers {
    absl::AnyInvocable<void()> attached;
    absl::AnyInvocable<void(absl::Status why)> ended;  // once
    absl::AnyInvocable<void()> denied;                 // the server has denied a call or a watch
    // The stream of the watches is down, or owes a message for too long. Repeated while that lasts.
    absl::AnyInvocable<void()> stalled;
  };

  Link(std::shared_ptr<grpc::Channel> channel, Loop* loop, Lease* lease, Backlog* backlog,
       Watches* watches, SilenceLimit* pipeline_silence, Handlers handlers);
  ~Link();

  // Opens the Pipeline, which moves the session to this server.
  void Attach();
  // Starts heartbeats, watches and operations.
  void Serve();
  // Ends the link with the given error.
  void Fail(absl::Status why);

  // Called when the backlog has a new operation.
  void Wake();
  // Called when the watches have changed: sends their requests, and releases held responses.
  void Release();
  // Runs `callback` once all events that precede a response with this header have been delivered.
  // Keeps the order of the responses. Never runs it if the link ends first.
  void Hold(const v1::ResponseHeader& header, Loop::Task callback);
  // See Pipeline::Probe. REQUIRES: the link serves a session.
  void Probe(v1::PipelineOperation operation, Pipeline::OnProbed done) {
    pipeline_->Probe(std::move(operation), std::move(done));
  }

  // For calls outside the Pipeline.
  const std::shared_ptr<grpc::Channel>& channel() const { return channel_; }
  Loop* loop() const { return loop_; }
  Lease* lease() const { return lease_; }
  Watches* watches() const { return watches_; }
  // Tells the session if the error of a call or a watch is a denial.
  void NoteError(const absl::Status& error);
  // The server has served a request, as opposed to only accepting the connection.
  void MarkUseful() { useful_ = true; }
  bool was_useful() const { return useful_; }

 private:
  using WatchStream =
      Stream<grpc::ClientAsyncReaderWriter<v1::WatchManyRequest, v1::WatchManyResponse>,
             v1::WatchManyResponse>;

  struct Held {
    v1::ResponseHeader header;
    Loop::Task callback;
  };

  void SendWatches();
  void LimitSilence();
  void TakeWatchMessage(v1::WatchManyResponse message);
  // Starts stall_ if the stream of the watches owes a message, and stops it otherwise.
  void LimitStall();
  void ReportStall();
  void ReopenWatch();
  void WatchEnded(const absl::Status& why);

  const std::shared_ptr<grpc::Channel> channel_;
  Loop* const loop_;
  Lease* const lease_;
  Backlog* const backlog_;
  Watches* const watches_;
  SilenceLimit* const pipeline_silence_;
  Handlers handlers_;
  std::optional<Pipeline> pipeline_;
  std::optional<Beat> beat_;
  std::shared_ptr<WatchStream> watch_;
  Loop::Timer reopen_;
  // A WatchMany that reaches this limit is opened again. Its base is at least half of the session's
  // timeout.
  SilenceLimit watch_silence_;
  Loop::Timer silence_;
  std::optional<Loop::Timer> stall_;  // runs while the stream of the watches owes a message
  int watch_failures_count_ = 0;      // streams that have ended since the last message
  std::deque<Held> held_;
  bool watch_paused_ = false;    // until reopen_ fires
  bool watch_greeted_ = false;   // its first message was sent
  bool watch_answered_ = false;  // its first response has arrived
  bool useful_ = false;
  bool serving_ = false;
  bool ended_ = false;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_LINK_H_
