// The interface between the core and an adapter for multiplexed streams: those whose watches are
// added and cancelled while they are open. WatchClose and StreamDrained apply to them as well.
#ifndef PANDO_IO_MULTIPLEXED_STREAM_H_
#define PANDO_IO_MULTIPLEXED_STREAM_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "model/acl.h"
#include "model/ids.h"
#include "model/reply.h"
#include "model/watch.h"
#include "model/watch_output.h"

namespace pando::io {

// The Outbox of such a stream. Thread-safe: used by the core, a scan and the adapter. It sends
// what it is given without waiting for Egress::Send.
class MultiplexedStream {
 public:
  virtual ~MultiplexedStream() = default;
  // Returns false if the output does not fit. Then nothing was taken, and a StreamDrained event
  // follows once there is room.
  virtual bool TryWrite(model::WatchOutput output) = 0;
  // Always takes the output. Returns false if the Outbox is full now; StreamDrained follows.
  virtual bool Write(model::WatchOutput output) = 0;
  // The client waits for the stream's progress to reach `revision`: do not hold output back.
  virtual void Hurry(model::Revision revision) = 0;
  // The oldest WatchUpdate has been answered completely.
  virtual void UpdateDone() = 0;
  // Ends the stream with `error` after everything that was written. kOk: the server shuts down, or
  // no watch is left after the last update.
  virtual void End(model::Error error) = 0;
};

struct MultiplexedOpen {
  model::StreamId stream;
  std::shared_ptr<MultiplexedStream> outbox;
  model::SessionId session;
  std::vector<model::Identity> identities;
  // The stream counts as lagging until its first watch has started, so that replies to its session
  // do not overtake the initial state of that watch.
  bool lags_until_started = false;
};

// One request of the stream's client. Its fields take effect in their order, and only while the
// Outbox has room. The adapter must limit how many it has in flight.
struct WatchUpdate {
  struct Add {
    model::WatchId watch;
    std::vector<model::WatchTarget> targets;
    model::Revision start_revision;  // none: from the next change on
    bool send_initial = false;
    // Set if the adapter has refused the watch. It is answered in its order.
    std::shared_ptr<const model::Error> refused;
  };
  model::StreamId stream;
  std::vector<Add> add;
  std::vector<model::WatchId> cancel;
  model::Revision report;  // progress is written as soon as it has reached this revision
  bool is_last = false;    // the stream ends once it has no watch left
  size_t bytes = 0;        // estimate of the update's memory
};

}  // namespace pando::io

#endif  // PANDO_IO_MULTIPLEXED_STREAM_H_
