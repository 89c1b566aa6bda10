// Event: any input of a replica. The Inbox carries events to the core thread.
#ifndef PANDO_IO_EVENT_H_
#define PANDO_IO_EVENT_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/time.h"
#include "io/client.h"
#include "io/install.h"
#include "io/log.h"
#include "io/multiplexed_stream.h"
#include "io/peers.h"
#include "io/store.h"
#include "model/change.h"
#include "model/entry.h"
#include "model/ids.h"
#include "model/kept_history.h"

namespace pando::io {

// --- From the adapters for clients ------------------------------------------------------------

// The lane's connection is closed. Its pending requests are not answered. They still take effect,
// except the last ones if these wait for their namespace.
struct LaneClosed {
  model::LaneId lane;
};
// The client has read most of the lane's replies, up to the completion that had lane_full set.
struct LaneDrained {
  model::LaneId lane;
};
struct WatchClose {
  model::StreamId stream;
};
// An Outbox that refused a batch has room again.
struct StreamDrained {
  model::StreamId stream;
};

// A scan has written the state of a watch's targets at `revision` to the stream's Outbox.
struct InitialSent {
  model::StreamId stream;
  model::Revision revision;
  std::shared_ptr<const model::Error> error;  // the scan was aborted
};

// --- From the disk thread ---------------------------------------------------------------------

// This append and all earlier ones are on disk.
struct Persisted {
  AppendId id;
};
struct EntriesRead {
  model::Revision first;
  std::vector<model::Entry> entries;  // empty: the log is damaged there, or starts later
};
// Sent at least once a second, and when the free space has changed considerably.
struct DiskSpace {
  uint64_t free_bytes = 0;  // above the reserve
  // What the log can still take while `free_bytes` is 0. It is kept for sessions and deletes.
  uint64_t reserve_bytes = 0;
};

// --- From the store thread --------------------------------------------------------------------

// Everything up to `revision` is synced: in the change log and, unless `tree` is set, in LevelDB.
struct Stored {
  model::Revision revision;
  // The oldest revision in the change log. Watching from an earlier one fails with COMPACTED.
  model::Revision oldest_change;
  // If set, some namespaces' changes reach further back. Its oldest() is `oldest_change`.
  std::shared_ptr<const model::KeptHistory> kept = nullptr;
  // If set, LevelDB is still at this earlier revision, and a restart needs the WAL above it.
  std::optional<model::Revision> tree = std::nullopt;
};
// A newer complete snapshot exists. The WAL is kept from the older of this snapshot and LevelDB.
struct SnapshotTaken {
  model::Revision revision;
};
struct ChangesRead {
  model::Revision from;
  model::Revision oldest_change;
  // `batches` holds every change in [from, through]. The next read starts after `through`. Below
  // `from` if the log has no changes from there on; these are in memory or were not made yet.
  model::Revision through;
  std::vector<std::shared_ptr<const model::ChangeBatch>> batches;
  // As in Stored. `batches` lacks the changes that it says are lost.
  std::shared_ptr<const model::KeptHistory> kept = nullptr;
};

// --- From peers -------------------------------------------------------------------------------

// A peer has opened a channel. Its messages may be used at once, until the channel is refused.
struct PeerOpened {
  ChannelId channel;
  PeerHello hello;
};
struct PeerMessages {
  ChannelId channel;
  std::vector<PeerMessage> messages;
  // Owned by the adapter. While it exists, the messages count as not handled; with too many of
  // these the channel is not read. Null: they do not count.
  std::shared_ptr<void> held;
};
// The channel broke or was refused. If it was the leader's, an election starts early.
struct PeerClosed {
  ChannelId channel;
};
// The channel to this peer is open (again). Messages sent earlier may be lost.
struct PeerReady {
  model::ServerId peer;
  // The ensemble to which the peer belongs at this moment; none if it belongs to none.
  model::ClusterId cluster = {};
};
// The peer refuses channels from this server.
struct PeerRefused {
  model::ServerId peer;
  Refusal refusal = Refusal::kWrongCluster;
  std::string detail;
  // This is what the peer has given to Peers::RefuseEnsemble, or null.
  std::shared_ptr<const model::EnsembleSummary> ensemble = nullptr;
};
// Peers::SendSnapshot has ended. `good`: the peer has synced the snapshot.
struct SnapshotSent {
  model::ServerId to;
  bool good = false;
};
// A snapshot from a peer is complete and synced, but not installed.
struct SnapshotReceived {
  InstallId install;
  StateMark mark;
  std::shared_ptr<StateBuilder> state;
};
// The snapshot is installed on disk: a restart would load it.
struct Installed {
  InstallId install;
};

// --- From the worker --------------------------------------------------------------------------

struct JobDone {};

// --- From the process -------------------------------------------------------------------------

// SIGTERM: hand over leadership, end streams, refuse new requests. Requests that are unfinished at
// `answer_by` fail then, and the error says whether they may still take effect.
struct Shutdown {
  base::Instant answer_by = base::kNever;
};

using Event =
    std::variant<RequestBatch, LaneClosed, LaneDrained, WatchClose, StreamDrained, InitialSent,
                 MultiplexedOpen, WatchUpdate, Persisted, EntriesRead, DiskSpace, Stored,
                 SnapshotTaken, ChangesRead, PeerOpened, PeerMessages, PeerClosed, PeerReady,
                 PeerRefused, SnapshotSent, SnapshotReceived, Installed, JobDone, Shutdown>;

}  // namespace pando::io

#endif  // PANDO_IO_EVENT_H_
