// Beat: sends the session's heartbeats to one server. Used by the session's thread only.
#ifndef PANDO_CLIENTS_CPP_SRC_BEAT_H_
#define PANDO_CLIENTS_CPP_SRC_BEAT_H_

#include <grpcpp/grpcpp.h>

#include <memory>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "lease.h"
#include "loop.h"
#include "pando/v1/session.grpc.pb.h"
#include "stream.h"

namespace pando::client {

class Beat final {
 public:
  // `renewed` gets the header of each answer that renews the session. `end` is called if the server
  // fails or the session has expired.
  Beat(const std::shared_ptr<grpc::Channel>& channel, Loop* loop, Lease* lease,
       absl::AnyInvocable<void(const v1::ResponseHeader&)> renewed,
       absl::AnyInvocable<void(absl::Status)> end);

  void Cancel();

 private:
  void Open();
  void Ended(absl::Status why);
  // Sends a heartbeat as soon as the stream is writable.
  void Send();
  void Write();
  void Answered(const v1::KeepAliveResponse& response);

  const std::shared_ptr<grpc::Channel> channel_;
  Loop* const loop_;
  Lease* const lease_;
  absl::AnyInvocable<void(const v1::ResponseHeader&)> renewed_;
  absl::AnyInvocable<void(absl::Status)> end_;
  std::shared_ptr<Stream<grpc::ClientAsyncReaderWriter<v1::KeepAliveRequest, v1::KeepAliveResponse>,
                         v1::KeepAliveResponse>>
      stream_;
  Loop::Timer next_;  // the next heartbeat, or the deadline for an answer
  Loop::Clock::time_point sent_;
  std::optional<Loop::Clock::time_point> leader_lost_;
  bool due_ = false;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_BEAT_H_
