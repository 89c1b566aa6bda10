// DeferredWrites: the writes that the change log has, and that LevelDB has not got yet.
//
// LevelDB writes each value to its log, to a table, and again in compactions. The WAL is durable
// already, so large values wait here, and those that are replaced meanwhile never reach LevelDB.
//
//   LevelDB's revision                       the change log's revision
//          |  a  b  a  c  |  b  a  |  c  a  |       the windows, by the keys that they write
//                            b        c  a          the writes that are held
//
// The price is memory for the held writes, and that a start after a crash loads all these entries
// from the WAL. `replay_bytes_max` bounds both. Copies no value, and does no I/O. Store thread
// only.
#ifndef PANDO_STORE_DEFERRED_WRITES_H_
#define PANDO_STORE_DEFERRED_WRITES_H_

#include <cstddef>
#include <vector>

#include "model/limits.h"
#include "store/backlog.h"

namespace pando::store {

// More would save further writes, but make a start after a crash slow.
inline constexpr size_t kReplayBytesMax = 256 * model::kMiB;

class DeferredWrites {
 public:
  // Writes are deferred only if the newest values take at least this much. Less is cheap to write.
  static constexpr size_t kHeldBytesMin = 256 * model::kKiB;
  // They may take this fraction of `replay_bytes_max`.
  static constexpr size_t kHeldDivisor = 4;
  // They go to LevelDB once they are no more than this fraction of the entries, because waiting
  // longer would save next to nothing.
  static constexpr size_t kPaidOffDivisor = 32;
  // The entries need this many bytes for each record that they write. Small ones are slow to apply
  // again, and cheap for the disk.
  static constexpr size_t kBytesPerRecordMin = model::kKiB;

  explicit DeferredWrites(size_t replay_bytes_max) : replay_bytes_max_(replay_bytes_max) {}

  // Moves the held writes to the front of `*window`, which may be empty. They have no changes any
  // more. Returns true if the result should wait, too. The caller may then pass it to Hold, and
  // must otherwise write it to LevelDB. `*window` is only read if nothing is held.
  bool MergeInto(WindowWrites* window);
  // REQUIRES: the last MergeInto has returned true for `window`, and its changes are logged.
  void Hold(WindowWrites window);
  void Clear() { held_.clear(); }
  bool empty() const { return held_.empty(); }

 private:
  const size_t replay_bytes_max_;
  WindowWrites held_;
  // These are totals of all writes above LevelDB's revision, as of the last MergeInto.
  size_t replay_bytes_ = 0;
  size_t records_ = 0;
  // The indexes of the writes that Hold keeps of the merged window, in ascending order.
  std::vector<size_t> needed_;
};

}  // namespace pando::store

#endif  // PANDO_STORE_DEFERRED_WRITES_H_
