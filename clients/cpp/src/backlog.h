// Backlog: the operations of a session that have no answer yet, in the order of their request ids.
//
//   Add ──► waiting ──Take──► unanswered ──Answered──► done
//              ▲                  │
//              └──────Rewind──────┘  the Pipeline broke: these are sent again first, in order
//
// Used by the session's thread only.
#ifndef PANDO_CLIENTS_CPP_SRC_BACKLOG_H_
#define PANDO_CLIENTS_CPP_SRC_BACKLOG_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "operation.h"

namespace pando::client {

class Backlog final {
 public:
  // A server keeps 1,024 responses of a session for retries, so no more may be unanswered.
  static constexpr size_t kUnansweredMax = 1000;
  // No server accepts a message above 34 MiB, including a header of less than 1 KiB. A server with
  // a lower limit refuses the operation, and keeps the Pipeline.
  static constexpr size_t kOperationBytesMax = (34 << 20) - (1 << 10);
  // Smaller operations share a message up to this size.
  static constexpr size_t kMessageBytesMax = 1 << 20;
  // While this many messages are unanswered, new operations gather in the next one: batching.
  static constexpr size_t kMessagesMax = 4;

  // Without a session, a server keeps no responses. This many fit one message.
  static constexpr size_t kSessionlessUnansweredMax = 4096;

  using Operations = std::vector<std::shared_ptr<Operation>>;

  explicit Backlog(size_t unanswered_max = kUnansweredMax) : unanswered_max_(unanswered_max) {}

  // Assigns the request id.
  void Add(std::shared_ptr<Operation> operation);

  // Returns the operations of the next message. They have the same consistency, because it is a
  // property of the message. Empty if no operation is waiting or too many are unanswered.
  Operations Take();
  bool empty() const { return waiting_.empty() && unanswered_.empty(); }
  // All operations with lower request ids are done.
  int64_t first_outstanding() const;

  // Makes room for more messages, even if the answers up to this id still wait for events.
  void Arrived(int64_t request_id);
  // Removes and returns the operation that was answered. Answers come in order: returns null if
  // this is not the next one.
  std::shared_ptr<Operation> Answered(int64_t request_id);
  // The server could not process the operation: it is sent again after the next Rewind.
  void Keep(std::shared_ptr<Operation> operation) { waiting_.push_front(std::move(operation)); }
  // Moves all unanswered operations back, in front of those that were not sent yet.
  void Rewind();

  // Returns all operations whose callers still wait, in order.
  Operations Outstanding() const;

 private:
  const size_t unanswered_max_;
  std::deque<std::shared_ptr<Operation>> waiting_;
  std::deque<std::shared_ptr<Operation>> unanswered_;
  // The last request id of each message that is not completely answered.
  std::deque<int64_t> message_ends_;
  int64_t last_request_id_ = 0;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_BACKLOG_H_
