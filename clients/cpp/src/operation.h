// Operation: one request that is sent over Pipelines until it is answered. Created by the caller's
// thread, then used by the session's thread only.
#ifndef PANDO_CLIENTS_CPP_SRC_OPERATION_H_
#define PANDO_CLIENTS_CPP_SRC_OPERATION_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "errors.h"
#include "loop.h"
#include "pando/v1/tree.pb.h"

namespace pando::client {

struct Operation {
  // The result, which may be moved from and may be an error, and the header that a unary response
  // would have.
  using Done =
      absl::AnyInvocable<void(absl::StatusOr<v1::PipelineResult*>, const v1::ResponseHeader&)>;

  v1::PipelineOperation message;
  bool is_write = false;
  v1::Consistency consistency = v1::CONSISTENCY_UNSPECIFIED;
  std::chrono::milliseconds timeout{0};
  Done done;

  // Set by the session.
  bool sent = false;   // a server may have received it
  bool ended = false;  // `done` was called
  Loop::Timer deadline;

  int64_t request_id() const { return message.request_id(); }

  void Finish(v1::PipelineResult* result, const v1::ResponseHeader& header) {
    if (Ends()) done(result, header);
  }
  // The operation cannot be sent.
  void Refuse(const absl::Status& error) {
    if (Ends()) done(error, v1::ResponseHeader());
  }
  // The operation was not answered.
  void Abandon(const absl::Status& error) {
    Refuse(is_write && sent ? WithMaybeApplied(error) : error);
  }

 private:
  // Returns true the first time.
  bool Ends() {
    deadline.Cancel();
    return !std::exchange(ended, true);
  }
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_OPERATION_H_
