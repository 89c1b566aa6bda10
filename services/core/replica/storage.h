// Storage: how far the store and the log on disk have got, and how much room is left on the disk
// and in memory. From that follows whether this server takes more writes, and whether it should
// lead.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_STORAGE_H_
#define PANDO_REPLICA_STORAGE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "base/time.h"
#include "io/event.h"
#include "machine/machine.h"
#include "model/entry.h"
#include "model/ids.h"
#include "replica/context.h"

namespace pando::replica {

class Storage {
 public:
  Storage(Context& ctx, const Recovered& recovered);

  // Passes the effects of the entry that was just applied to the store.
  void Write(const model::Entry& entry, model::Delta&& delta,
             std::shared_ptr<const model::ChangeBatch> changes);
  void OnStored(const io::Stored& stored);
  void OnSnapshotTaken(model::Revision revision) { snapshot_ = std::max(snapshot_, revision); }
  void OnInstalled(model::Revision revision);
  void OnDiskSpace(const io::DiskSpace& space);
  // Deletes what this server does not need of the log, except from `pinned` on.
  void DropLogPrefix(std::optional<model::Revision> pinned);

  void UpdateMemoryLimits();
  // Tells Raft whether to refuse writes. `split`: the members' digests have no majority.
  void UpdateRefusals(size_t unapplied_bytes, bool split);
  // For a leader. `slow_disk`: as SlowLeader has found.
  void TransferIfOverloaded(bool slow_disk);

  // The store lags so far behind that no entries are applied.
  bool Stalled() const { return LagBytes() >= unstored_bytes_max_; }
  // The ensemble's disks are full, and this server can still write what frees space.
  bool MayUseReserve() const { return ctx_.raft.leader_no_space() && (!no_space_ || has_reserve_); }
  bool no_space() const { return no_space_; }
  model::Revision stored() const { return stored_; }
  uint64_t tree_bytes_max() const { return tree_bytes_max_; }
  size_t entry_bytes_max() const { return entry_bytes_max_; }
  void FillIn(Gauges* gauges) const;

 private:
  size_t LagBytes() const { return unstored_bytes_ - outsized_.second; }

  Context& ctx_;
  // The first entry that the log on disk must have. Earlier ones may be deleted.
  model::Revision first_kept_;
  // What is in the store, and in the newest snapshot. The log is needed above the older of them.
  model::Revision stored_;
  model::Revision snapshot_;
  // Written to the store but not stored yet, oldest first.
  std::deque<std::pair<model::Revision, size_t>> unstored_;
  size_t unstored_bytes_ = 0;
  // One of these that is far larger than any command, or none. It does not count as lag.
  std::pair<model::Revision, size_t> outsized_;
  uint64_t tree_bytes_max_ = 0;
  size_t unstored_bytes_max_ = 0;
  size_t entry_bytes_max_ = 0;  // of entries that are not committed, and of those not applied
  uint64_t disk_free_bytes_ = ~uint64_t{0};  // free space above the reserve
  bool has_reserve_ = false;
  bool no_space_ = false;
  bool overloaded_ = false;
  bool store_lags_ = false;
  base::Instant store_kept_up_;  // the last time that the store made progress or did not lag
  base::Instant next_overload_transfer_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_STORAGE_H_
