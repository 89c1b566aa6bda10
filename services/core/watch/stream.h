// Stream: one client's channel of watch events, as Streams keeps it. Private to this module.
#ifndef PANDO_WATCH_STREAM_H_
#define PANDO_WATCH_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/reply.h"
#include "model/watch.h"
#include "model/watch_output.h"
#include "watch/pending_events.h"
#include "watch/rewinds.h"

namespace pando::watch {

// The states of a stream. All except kLive are lagging: nothing is buffered for the stream, and its
// cursor does not advance with the applied revision.
//
//    Open                  → live, or initial until the first AddWatch
//    live, write refused   → blocked           the Outbox is full
//    live, AddWatch        → queued or reading if the watch starts in the past
//    live, SetNamespaces   → queued            if it has to be reviewed
//    live, a node hidden   → queued            to be reviewed
//    blocked, Drained      → queued or reading
//    reading               → queued or reading; blocked if refused
//    queued                → live at the applied revision; blocked if refused
enum class Phase : uint8_t {
  kInitial,  // it waits for its first watch
  kLive,     // written to as revisions are published
  kBlocked,  // its Outbox refused a write; waits for Drained
  kQueued,   // will be refilled from the window
  kReading,  // needs changes that are only in the change log on disk
};

struct Stream;

struct Watch {
  struct Target {
    model::WatchTarget watch;
    // Its event has been written (then it is in no index), or is in the current batch.
    bool ended = false;
    model::NamespaceId space;  // for which it is counted, or none
  };

  Stream* stream = nullptr;
  model::WatchId id;
  // A stream numbers its targets in the order in which they are added. This is that of targets[0].
  uint64_t number = 0;
  model::Revision after;  // it wants no change up to this revision
  std::vector<Target> targets;
  size_t targets_left = 0;   // targets that have not ended
  uint64_t last_change = 0;  // the last one selected for it, as counted by Streams
  // Set once the watch cannot follow its nodes any more. The next review ends it with this error.
  std::unique_ptr<const model::Error> denial;
};

struct Stream {
  // The watches that need changes before error->oldest are being ended, in the order of their ids.
  struct Loss {
    std::shared_ptr<const model::Error> error;
    model::WatchId done;  // the last watch visited
  };

  explicit Stream(size_t matches_max) : pending(matches_max) {}

  bool is_internal() const { return purpose == model::StreamPurpose::kInternal; }
  // Records that the client has been sent its progress up to `revision`.
  void Sent(model::Revision revision) {
    last_sent = revision;
    silent_rounds = -1;
  }

  model::StreamId id;
  model::SessionId session;
  Phase phase = Phase::kInitial;
  model::StreamPurpose purpose = model::StreamPurpose::kClient;
  bool ends_when_empty = false;

  // Everything up to this revision has been written or does not concern the stream. While a stream
  // is live, it is not advanced by revisions that do not concern the stream.
  model::Revision cursor;
  // The revision that the client knows: of the last event, progress mark or initial state.
  model::Revision last_sent;
  // The number of whole rounds of progress marks in which a client's stream was sent no progress.
  // Sending progress sets it to -1, so that it becomes 0 at the end of the current round.
  int silent_rounds = -1;

  // For the current batch.
  PendingEvents pending;
  std::vector<std::pair<Watch*, uint32_t>> ending;  // `once` targets that have their event in it
  bool has_denial = false;  // The batch hides a node from one of the watches.
  // For the current change, which all watches share: whether the client may read its node and the
  // parent.
  uint64_t last_change = 0;
  std::optional<bool> may_read;
  std::optional<bool> may_read_parent;

  std::vector<model::Identity> identities;
  absl::btree_map<model::WatchId, std::unique_ptr<Watch>> watches;
  uint64_t kept_version = 0;  // Streams::kept_version_ when its watches were last checked
  uint64_t next_number = 0;   // Watch::number
  size_t targets = 0;         // that are in the index

  Rewinds rewinds;
  std::optional<Loss> loss;
  // Set while the watches are being reviewed, in the order of their ids: the last one visited.
  std::optional<model::WatchId> reviewed;
  // Progress is written for each revision in this range. None: no report is outstanding.
  model::Revision report_from;
  model::Revision report_through;
};

}  // namespace pando::watch

#endif  // PANDO_WATCH_STREAM_H_
