// Snapshots sends a snapshot to each follower that needs entries which were deleted from the log,
// and installs the snapshots that this server receives from a leader. The log after a sent snapshot
// is "pinned": it is kept until the follower has caught up.
//
// Invariant: at most one snapshot is being sent to each server, at most one is being installed, and
// at most one waits for a voucher.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_SNAPSHOTS_H_
#define PANDO_REPLICA_SNAPSHOTS_H_

#include <cstddef>
#include <optional>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "io/event.h"
#include "model/ids.h"
#include "replica/context.h"
#include "replica/members/peer_directory.h"
#include "replica/storage.h"

namespace pando::replica {

class Snapshots {
 public:
  Snapshots(Context& ctx, Storage& storage, PeerDirectory& peers)
      : ctx_(ctx), storage_(storage), peers_(peers) {}

  void Send(model::ServerId to);
  void OnSent(const io::SnapshotSent& sent);
  void OnApplied(size_t entry_bytes) {
    for (auto& [id, pin] : pins_) pin.bytes += entry_bytes;
  }
  // Advances each pin with its follower's progress, and drops the pins that are no longer needed.
  void UpdatePins();
  // The first entry that the log must keep for the receivers of snapshots, if any.
  std::optional<model::Revision> FirstPinned() const;

  void OnReceived(io::SnapshotReceived received);
  // Installs or discards the snapshot that waits for a voucher, if its ensemble is known by now to
  // be this server's or another one.
  void ReviewWaiting();
  // Returns true while a snapshot is being installed. No entry may be applied during that time,
  // because the snapshot may already include it.
  bool installing() const { return installing_.has_value(); }
  // Replaces the state with the installed snapshot, and resets the log. REQUIRES: all of Raft's
  // output was carried out.
  void OnInstalled(const io::Installed& installed);

 private:
  Context& ctx_;
  Storage& storage_;
  PeerDirectory& peers_;
  // Servers to which a snapshot is being sent, possibly since before this server led.
  absl::btree_set<model::ServerId> sending_;
  // The log above `revision` is kept for a server, because a snapshot was started for it.
  struct Pin {
    model::Revision revision;
    // The size of the entries that were applied since the snapshot was started. Beyond
    // kPinnedLogBytesMax, the pin is ignored.
    size_t bytes = 0;
  };
  absl::btree_map<model::ServerId, Pin> pins_;
  // The newest received snapshot. It waits here until somebody vouches for its ensemble
  // (lifecycle/known_ensembles.h).
  std::optional<io::SnapshotReceived> waiting_;
  // The received snapshot that is being installed, if any.
  std::optional<io::SnapshotReceived> installing_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_SNAPSHOTS_H_
