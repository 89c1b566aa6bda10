// DeferredWrites: the writes that the change log has, and that LevelDB has not got yet.
//
// LevelDB writes each value to its log, to a table, and again in compactions. The WAL is durable
// already, so values wait here, and those that are replaced meanwhile never reach LevelDB.
//
//   LevelDB's revision                       the change log's revision
//          |  a  b  a  c  |  b  a  |  c  a  |       the windows, by the keys that they write
//                            b        c  a          the writes that are held
//
// The price is memory for the held writes, and that a start after a crash loads all these entries
// from the WAL. `replay_bytes_max` bounds both. Writes of large records are held as they are, and
// the newest small records are copied into one write. Does no I/O. Store thread only.
#ifndef PANDO_STORE_DEFERRED_WRITES_H_
#define PANDO_STORE_DEFERRED_WRITES_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "model/limits.h"
#include "model/record.h"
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
  // A record counts with at least this size, because it takes time to apply again and to hold,
  // however small it is.
  static constexpr size_t kBytesPerRecordMin = model::kKiB;
  // Each window goes through all held records, so more of them would cost more than they save.
  static constexpr size_t kHeldRecordsMax = 20'000;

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
  // Finds the newest value of each key. Returns the memory that holding them takes, or none if they
  // are too many.
  std::optional<size_t> FindNewest(const WindowWrites& window);

  const size_t replay_bytes_max_;
  WindowWrites held_;
  // This is the total of all writes above LevelDB's revision, as of the last MergeInto.
  size_t replay_bytes_ = 0;
  // Hold keeps these of the merged window: the writes with these indexes, in ascending order, and
  // these records of the other writes.
  std::vector<size_t> large_writes_;
  std::vector<model::RecordView> small_records_;
};

}  // namespace pando::store

#endif  // PANDO_STORE_DEFERRED_WRITES_H_
