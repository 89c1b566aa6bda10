// What the core tells the client of a watch stream.
#ifndef PANDO_MODEL_WATCH_OUTPUT_H_
#define PANDO_MODEL_WATCH_OUTPUT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <variant>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "base/strong.h"
#include "model/ids.h"
#include "model/reply.h"
#include "model/watch.h"

namespace pando::model {

// What a stream is opened for.
enum class StreamPurpose : uint8_t {
  // Its events go to a client.
  kClient,
  // A call waits for a lock or an election, and passes no events on. The nodes' ACLs do not hide
  // any event, and no limit of watches refuses a watch. Membership in a namespace is still needed.
  kWaiter,
  // A port follows the tree for its own use. Metrics and limits of watches do not count the stream,
  // and it stays open while the server is not serving.
  kInternal,
};

// One watch of a stream. Chosen by the client.
using WatchId = base::Strong<struct WatchIdTag>;

// The events of one revision, and the watches that each is for.
struct WatchEvents {
  // The watches ids[begin, end). Consecutive events for the same watches share them.
  struct Match {
    uint32_t begin = 0;
    uint32_t end = 0;
  };
  StreamBatch batch;                      // not a mark
  absl::InlinedVector<Match, 2> matches;  // one for each of batch.selected
  absl::InlinedVector<WatchId, 2> ids;
  std::vector<WatchId> ended;  // their last `once` target has its event here
};

// A part of a watch's initial state.
struct WatchInitial {
  WatchId watch;
  WalkResult part;
  Revision revision;
};

// Returns the memory that an Outbox is charged for a part of an initial state.
size_t BytesOf(const WalkResult& part);

struct WatchStarted {
  WatchId watch;
  Revision after;     // the watch gets the changes after this revision
  Revision progress;  // of the stream from here on; the only way in which it can decrease
  Revision applied;   // replies about later revisions count the watch in their stream_revision
};

struct WatchEnded {
  WatchId watch;
  std::shared_ptr<const Error> error;  // null: cancelled
};

// All watches that have started have been sent their events up to and including this revision.
struct WatchProgress {
  Revision revision;
};

using WatchOutput =
    std::variant<WatchProgress, WatchEvents, WatchInitial, WatchStarted, WatchEnded>;

}  // namespace pando::model

#endif  // PANDO_MODEL_WATCH_OUTPUT_H_
