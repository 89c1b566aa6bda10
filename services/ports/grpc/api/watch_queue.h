// WatchQueue: the output that waits for one stream, and how it becomes messages of WatchMany.
//
// Output that has gathered shares a message, as long as the client, which processes a message field
// by field, still sees it in its order. Output that is too large for one message is split. Not
// thread-safe.
#ifndef PANDO_API_WATCH_QUEUE_H_
#define PANDO_API_WATCH_QUEUE_H_

#include <grpcpp/support/slice.h>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

#include "api/event_cache.h"
#include "base/time.h"
#include "model/ids.h"
#include "model/watch_output.h"

namespace pando::api {

class WatchQueue {
 public:
  struct Item {
    Item(model::WatchOutput&& what, size_t size, base::Instant now)
        : output(std::move(what)), bytes(size), pushed(now) {}

    model::WatchOutput output;
    size_t bytes = 0;
    base::Instant pushed;
  };
  struct Message {
    std::vector<grpc::Slice> slices;  // a response without its header
    model::Revision revision;         // for the header: the highest that the stream has seen
    model::Revision progress;
    size_t events = 0;     // an event counts once for each of its watches
    base::Instant oldest;  // when the first of them was pushed
  };

  // `cache` and the stream's `root`, which may be null, must last until the last Pop.
  explicit WatchQueue(EventCache* cache, const Root* root = nullptr) : cache_(cache), root_(root) {}

  // Returns the memory that `output` is charged with.
  static size_t BytesOf(const model::WatchOutput& output);

  void Push(model::WatchOutput&& output, size_t bytes, base::Instant now);
  // Removes the next message's output. The message has at most kWatchMessageBytesMax, with room
  // for a header. REQUIRES: !empty().
  Message Pop();
  void Clear();
  // No later message has an older revision in its header.
  void RaiseRevision(model::Revision revision) { highest_ = std::max(highest_, revision); }
  // The call Watch makes its own messages with these two. REQUIRES: !empty().
  const Item& front() const { return items_.front(); }
  void PopFront();

  bool empty() const { return items_.empty(); }
  size_t bytes() const { return bytes_; }

 private:
  class Builder;
  // How much of the first item earlier messages had.
  struct Position {
    size_t element = 0;  // a node; or an event, and after these a watch that ends with them
    size_t id = 0;       // of the event's watches
  };

  // Each returns false if the message is complete without all of the output.
  bool Add(const model::WatchProgress& progress, Builder* message);
  bool Add(const model::WatchInitial& initial, Builder* message);
  bool Add(const model::WatchStarted& started, Builder* message);
  bool Add(const model::WatchEvents& events, Builder* message);
  bool Add(const model::WatchEnded& ended, Builder* message);
  bool AddNextEvent(const model::WatchEvents& events, Builder* message);

  EventCache* const cache_;
  const Root* const root_;
  std::deque<Item> items_;
  size_t bytes_ = 0;
  Position sent_;
  model::Revision progress_;
  model::Revision highest_;
};

}  // namespace pando::api

#endif  // PANDO_API_WATCH_QUEUE_H_
