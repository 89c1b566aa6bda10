// Pipeline: the stream that carries a session's operations to one server. Operations that arrive
// while a message is being written, or while enough messages are unanswered, share the next
// message.
//
// It ends if the server owes it answers and is silent for half of the session's timeout.
//
// Used by the session's thread only.
#ifndef PANDO_CLIENTS_CPP_SRC_PIPELINE_H_
#define PANDO_CLIENTS_CPP_SRC_PIPELINE_H_

#include <grpcpp/grpcpp.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "backlog.h"
#include "lease.h"
#include "loop.h"
#include "pando/v1/tree.grpc.pb.h"
#include "silence_limit.h"
#include "stream.h"

namespace pando::client {

class Pipeline final {
 public:
  struct Handlers {
    // The session has moved here: operations sent to another server can no longer take effect.
    absl::AnyInvocable<void()> attached;
    // Must be passed to Answer, after all earlier events have been delivered.
    absl::AnyInvocable<void(v1::PipelineResponse)> response;
    absl::AnyInvocable<void(absl::Status)> end;
  };

  using OnProbed = absl::AnyInvocable<void(const v1::PipelineResult&)>;

  // Opens the stream and attaches the session to it.
  Pipeline(const std::shared_ptr<grpc::Channel>& channel, Loop* loop, Lease* lease,
           Backlog* backlog, SilenceLimit* silence, Handlers handlers);

  // Starts sending the operations of the backlog.
  void Serve();
  // Called when the backlog may have new operations.
  void Send();
  // Sends an operation that changes nothing, ahead of the backlog. Its result does not wait for the
  // events of the watches. `done` is not called if the stream ends first.
  void Probe(v1::PipelineOperation operation, OnProbed done);
  bool awaits_probe() const { return !probe_callers_.empty(); }
  // Passes the results to their callers. Returns an error if the server cannot process operations
  // at present, or violates the protocol.
  absl::Status Answer(v1::PipelineResponse response);
  bool has_answered() const { return has_answered_; }
  void Cancel();

 private:
  void Receive(v1::PipelineResponse response);
  // Sends the first probe that waits, in a message of its own.
  void SendProbe();
  // Removes the results of probes from `response`, and passes them to their callers.
  void AnswerProbes(v1::PipelineResponse* response);
  // Counts operations that have been sent.
  void Await(int64_t count);
  // Restarts the time within which the server must send the next answer, if it owes one.
  void LimitSilence();

  Loop* const loop_;
  Lease* const lease_;
  Backlog* const backlog_;
  SilenceLimit* const silence_limit_;
  Loop::Timer silence_;
  // The operations whose results have not arrived, including those whose callers have given up.
  int64_t awaited_count_ = 0;
  // Probes have the request id 0, and are answered in order.
  std::deque<v1::PipelineOperation> unsent_probes_;
  std::deque<OnProbed> probe_callers_;
  Handlers handlers_;
  std::shared_ptr<Stream<grpc::ClientAsyncReaderWriter<v1::PipelineRequest, v1::PipelineResponse>,
                         v1::PipelineResponse>>
      stream_;
  bool greeted_ = false;   // the first message was sent
  bool attached_ = false;  // the first message was answered
  bool serving_ = false;
  bool has_sent_ = false;      // operations
  bool has_answered_ = false;  // a caller has got its result
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_PIPELINE_H_
