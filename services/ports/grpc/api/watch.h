// WatchCall: one Watch stream: the gRPC side, and the outbox that the core writes to.
//
//   core, scan thread ──► TryWrite… ──► queue_ ──► messages_ ──► client
//                             │                └─ at most kWatchMessageBytesMax each; a larger
//                             │                   revision is split into `partial` messages
//                             └─ full: returns false; StreamDrained once half of it is written
//
// With batch_revisions, the revisions that have gathered in the queue share a message. As in group
// commit, batches form only under load.
//
// The queue holds at most kOutboxBytesMax, measured by StreamBatch::bytes; a single larger batch is
// accepted when it is empty.
#ifndef PANDO_API_WATCH_H_
#define PANDO_API_WATCH_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <variant>
#include <vector>

#include "api/watch_stream_call.h"
#include "base/mutex.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

class WatchCall : public WatchStreamCall, public io::Stream {
 public:
  static std::shared_ptr<Reactor> Start(ServerState* server, const CallContext& context,
                                        grpc::ByteBuffer request_bytes);

  WatchCall(const Call& call, bool batch_revisions);

  bool TryWrite(model::StreamBatch batch) override PANDO_EXCLUDES(mutex_);
  bool TryWriteInitial(model::Revision revision, model::WalkResult part) override
      PANDO_EXCLUDES(mutex_);
  void WriteInitialDone(model::Revision revision, model::WalkResult rest) override
      PANDO_EXCLUDES(mutex_);
  void End(model::Error error) override PANDO_EXCLUDES(mutex_);

 private:
  struct Initial {
    model::Revision revision;
    model::WalkResult part;
    bool done = false;  // last part of the initial state
  };
  struct Item {
    std::variant<model::StreamBatch, Initial> body;
    size_t bytes = 0;
    base::Instant taken;

    size_t events() const;
  };

  void Open(model::Revision revision) override PANDO_REQUIRES(mutex_);
  bool WriteNext() override PANDO_REQUIRES(mutex_);
  void OnWritten(bool ok) override PANDO_REQUIRES(mutex_);
  void DropOutput() override PANDO_REQUIRES(mutex_);

  bool TryPush(Item item) PANDO_EXCLUDES(mutex_);
  void Push(Item item) PANDO_REQUIRES(mutex_);
  void DropIncompleteInitial() PANDO_REQUIRES(mutex_);
  // Returns how many items at the front of the queue are sent together.
  size_t CountSendable() const PANDO_REQUIRES(mutex_);
  // Convert the items that are being sent to messages. ExpandEvents makes only the next one: a
  // revision can have hundreds of megabytes of events, and all calls share this thread.
  void ExpandEvents() PANDO_REQUIRES(mutex_);
  void ExpandInitial(const Initial& initial) PANDO_REQUIRES(mutex_);
  // Adds a message with the fields of `message`, a header, the progress and `events`.
  void AddMessage(model::Revision revision, v1::WatchResponse message,
                  std::vector<grpc::Slice> events = {}) PANDO_REQUIRES(mutex_);

  const bool batch_revisions_;
  io::WatchOpen open_ PANDO_GUARDED_BY(mutex_);  // waits while the core checks the request's header
  Share share_ PANDO_GUARDED_BY(mutex_);         // of the first target
  // All targets are `once`, so the stream may end by itself.
  bool all_once_ PANDO_GUARDED_BY(mutex_) = false;

  std::deque<Item> queue_ PANDO_GUARDED_BY(mutex_);
  size_t sending_ PANDO_GUARDED_BY(mutex_) = 0;  // the first so many items are in messages_
  // How many events of a revision that is split have been put into `partial` messages.
  size_t partly_sent_ PANDO_GUARDED_BY(mutex_) = 0;
  size_t bytes_ PANDO_GUARDED_BY(mutex_) = 0;                       // size of queue_
  std::deque<grpc::ByteBuffer> messages_ PANDO_GUARDED_BY(mutex_);  // the first is being written
  model::Revision progress_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::api

#endif  // PANDO_API_WATCH_H_
