// Sessionless: a Pipeline and streams that fail over like those of a Session, but need no session,
// and so no leader and no room on the disks. In return, a write may be applied twice, and an event
// may come after the data that caused it. Internal: for the command line.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_SESSIONLESS_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_SESSIONLESS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <thread>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "pando/client/options.h"
#include "pando/client/session.h"
#include "pando/v1/election.pb.h"
#include "pando/v1/tree.pb.h"

namespace pando::client::internal {

// If no server has served for Options::connect_timeout, all operations fail with the last error of
// a server, or with kNoServer. Thread-safe. Callbacks run on this object's own thread, one at a
// time. They may block, which applies back-pressure to the server.
class Sessionless final {
 public:
  // Called once, last.
  using OnEnd = absl::AnyInvocable<void(absl::Status)>;

  struct Answer {
    v1::PipelineOperation operation;
    v1::PipelineResult result;  // its error, if any, is final
  };

  struct WatchHandlers {
    // Gets whole revisions, each once. An error ends the watch.
    std::function<absl::Status(const v1::WatchResponse&)> on_message;
    // Optional. The watch continues on a new stream, after this revision.
    std::function<void(int64_t)> on_resume;
  };

  // Connects in the background. REQUIRES: `options` are valid.
  explicit Sessionless(Options options);
  // Ends everything with kClosed. REQUIRES: not called by a callback.
  ~Sessionless();
  Sessionless(const Sessionless&) = delete;
  Sessionless& operator=(const Sessionless&) = delete;

  // Later reads see at least this revision.
  void Advance(int64_t revision);
  // Answers come in the order of the operations. After a broken stream or a temporary error, all
  // unanswered operations are sent again, in order.
  void Send(v1::PipelineOperation operation, bool linearizable, Callback<Answer> done);
  // Leaves a server that has sent no progress for 30 s. REQUIRES: no send_initial.
  void Watch(v1::WatchRequest request, WatchHandlers handlers, OnEnd on_end);
  void Observe(v1::ObserveRequest request,
               std::function<void(const v1::ObserveResponse&)> on_change, OnEnd on_end);

 private:
  const std::shared_ptr<Core> core_;
  std::thread thread_;
};

}  // namespace pando::client::internal

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_INTERNAL_SESSIONLESS_H_
