// Wal: the replicated log of one server on disk: entries, term, vote, start count, and the
// formation of its ensemble.
//
// Called by one thread only (the disk thread), except that another thread may call
// spares()->Maintain(). Calls block on the disk.
//
// The log is written in batches: one write and one sync each. Batch n+1 is never written before n
// is synced, so after a crash at most the last batch is torn, and any earlier damage can be
// recognised as such.
//
//   wal/000…001-<id>.wal   [Head, …] [batch 2] [batch 3] …
//   wal/000…9a4-<id>.wal   [Head, …] [batch 2469] … | zeros, or data from an earlier use
//   wal/newest-000…9a4-<id>  empty: names the newest segment (marker.h)
//   wal/doubtful-tail-…    empty: a broken last batch was dropped (doubt_file.h)
//   wal/spare              the file for the next segment
//
// After an error other than RESOURCE_EXHAUSTED the contents of the file are unknown: every later
// call fails with FAILED_PRECONDITION, and the process must stop.
#ifndef PANDO_WAL_WAL_H_
#define PANDO_WAL_WAL_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/rng.h"
#include "base/status.h"
#include "base/time.h"
#include "io/disk.h"
#include "io/log.h"
#include "model/entry.h"
#include "model/formation.h"
#include "model/ids.h"
#include "model/limits.h"
#include "wal/contents.h"
#include "wal/format.h"
#include "wal/marker.h"
#include "wal/recovery.h"
#include "wal/spares.h"

namespace pando::wal {

struct Options {
  // A batch that would not fit begins a new segment. A batch larger than this gets its own segment.
  uint64_t segment_bytes = uint64_t{64} << 20;
  // Open returns all entries from `keep_from` on, and below that the newest ones that fit into
  // `tail_bytes_max`. It verifies all entries, and skips damage below `keep_from` (recovery.h).
  model::Revision keep_from{1};
  size_t tail_bytes_max = model::kLogTailBytesMax;
  // Set if a snapshot was installed that the log may not know about: Open does a Reset() to this
  // position before it returns entries. If the log already begins here or later, the reset was done
  // before, and entries appended since may have been dropped from the front.
  std::optional<Position> reset;
  // The count of this start is at least this. With the wall clock in milliseconds, the start of a
  // server on an old copy of its files is told from the starts that the copy does not know.
  uint64_t start_count_min = 0;
  // Returns the time, to measure the sync of each batch. Null: syncs are not timed.
  std::function<base::Instant()> clock;
  std::function<void(base::Duration)> on_sync;
};

// What Open found. All of it is synced.
struct Recovered {
  model::Term term;
  model::ServerId vote;
  model::StartCount start_count;  // of this start: already incremented
  // The newest formation written, if any.
  std::optional<model::Formation> formation;
  // Index of the first entry on disk, or of the next entry if there are none. If it exceeds the
  // stored revision or the newest snapshot's revision by more than one, the log has lost entries.
  model::Revision first_on_disk;
  // The position just before entries.front(), or the last position of the log if `entries` is
  // empty.
  Position previous;
  std::vector<model::Entry> entries;
  // As in raft::Recovered. Every Open returns it until an append with `ends_doubt` is written.
  std::optional<raft::LogEnd> doubtful_tail;
};

// What Check found.
struct CheckReport {
  size_t segments = 0;
  uint64_t batches = 0;
  uint64_t entries = 0;  // entries that the log holds
  HardState state;
  Position previous;
  Position last;
  Contents contents;
  // A torn tail is not damage: the next start removes it. Empty if there is none.
  std::string torn_file;
  uint64_t torn_offset = 0;
};

// Counters since Open.
struct Stats {
  uint64_t batches = 0;
  uint64_t written_bytes = 0;
  uint64_t retired_segments = 0;
};

class Wal {
 public:
  // Opens the log in `dir`, creating the directory if needed. Makes everything it read durable and
  // increments the start count. `disk` must outlive the Wal. `rng` generates segment ids; its seed
  // must be random. Errors as for Replay().
  static absl::StatusOr<std::unique_ptr<Wal>> Open(io::Disk* disk, std::string dir, Options options,
                                                   base::Rng rng, Recovered* recovered);
  // The same for a log that Replay() has already read, with the limits of `options`.
  static absl::StatusOr<std::unique_ptr<Wal>> Open(io::Disk* disk, std::string dir, Options options,
                                                   base::Rng rng, Replayed replayed,
                                                   Recovered* recovered);
  // Verifies the log in `dir` without changing anything. Errors as for Open, but it skips nothing.
  static absl::Status Check(io::Disk* disk, const std::string& dir, CheckReport* report);

  // Writes the appends and returns when they are on disk. They form one batch, or several in order
  // if they are larger than kWalBatchBytesMax. RESOURCE_EXHAUSTED: the disk is full and none of the
  // appends may be acknowledged; the next Write must begin with the same appends.
  [[nodiscard]] absl::Status Write(std::span<const io::Append> appends);
  // Entries below `first_kept` are no longer needed. Retires the segments that hold only such
  // entries.
  [[nodiscard]] absl::Status DropPrefix(model::Revision first_kept);
  // Begins the log anew after `last`; term, vote and formation are kept. If the log holds exactly
  // that entry, the entries after it are kept too. Errors as for Write.
  [[nodiscard]] absl::Status Reset(model::Revision last, model::Term last_term);
  // Returns entries from `first` on, two if the log has them, and more as far as all fit into
  // `bytes_max`. Returns OUT_OF_RANGE if the log does not hold `first`; DATA_LOSS, with file and
  // offset, if it is damaged, and notes that in segments(); RESOURCE_EXHAUSTED if the segment
  // cannot be opened now.
  absl::StatusOr<std::vector<model::Entry>> Read(model::Revision first, size_t bytes_max);
  // Notes `damage` in segments(), unless that segment is retired or known to be damaged.
  void NoteDamage(const SegmentName& name, std::string_view damage);
  // If the last segment is damaged, begins a new one. Its head has the term, the vote and the log's
  // end, so that a start can skip the damage. Errors as for Write.
  [[nodiscard]] absl::Status LeaveDamagedSegment();

  // Changes Options::segment_bytes.
  void SetSegmentBytes(uint64_t bytes);

  Position previous() const { return contents_.previous(); }
  Position last() const { return contents_.last(); }
  const std::deque<Segment>& segments() const { return segments_; }
  // Total size of the batches in all segments that are kept.
  uint64_t bytes() const { return bytes_; }
  // What can still be written without allocating disk space: the rest of the last segment's file,
  // and the spare.
  uint64_t preallocated_bytes() const;
  const Stats& stats() const { return stats_; }
  Spares* spares() { return &spares_; }

 private:
  // Entries of the batch being built. They are added to `contents_` after the batch is on disk.
  struct Run {
    Position previous;
    std::span<const raft::EntryRef> entries;
  };

  Wal(io::Disk* disk, std::string dir, Options options, base::Rng rng, Replayed replayed);

  absl::Status CheckUsable() const;
  absl::Status RaiseStartCount();
  absl::Status KeepRoomForStarts();
  absl::Status AddFormation(const model::Formation& formation);
  absl::Status AddEntries(std::span<const raft::EntryRef> entries);
  Position PositionBefore(model::Revision index) const;
  void BeginBatch();
  absl::Status CommitBatch();
  absl::StatusOr<BatchPlace> WriteBatch();
  bool NeedsSegment() const;
  bool PrefersGrowing() const;
  std::string_view FrameBatch(bool with_head);
  size_t body_bytes() const { return frame_.size() - kHeaderBytes; }
  absl::Status BeginSegment();
  absl::Status SyncTimed();
  absl::Status ReadExtent(const Contents::Extent& extent, model::Revision first, size_t bytes_max,
                          std::vector<model::Entry>* entries, size_t* bytes);
  absl::StatusOr<io::File*> FileOf(const SegmentName& segment);
  const SegmentName& NameOf(BatchNumber first) const;
  std::string PathOf(const SegmentName& name) const;
  void RetireUpTo(model::Revision index);
  absl::Status Fail(const absl::Status& status);

  io::Disk* const disk_;
  const std::string dir_;
  Options options_;
  base::Rng rng_;
  Spares spares_;
  Marker marker_;

  HardState state_;
  std::optional<model::Formation> formation_;
  Contents contents_;
  std::deque<Segment> segments_;    // oldest first; batches are written to the last
  std::unique_ptr<io::File> file_;  // the last segment's
  uint64_t file_bytes_ = 0;  // size of `file_` when opened: writes below it do not extend the file
  // A spare that has got its name as the next segment but is not open yet. The last segment ends
  // where that name says, so it takes no more batches.
  std::optional<SegmentName> taken_spare_;
  BatchNumber next_;
  uint64_t bytes_ = 0;
  // The size of the recent large entries, less kLargeEntryBytes for each batch since.
  uint64_t large_entry_bytes_ = 0;
  Stats stats_;
  bool failed_ = false;

  // The batch being built.
  // It begins with room for the header, so that a large body need not be copied behind one.
  std::string frame_ = std::string(kHeaderBytes, '\0');
  HardState batch_state_;
  std::optional<model::Formation> batch_formation_;  // none: unchanged
  std::vector<Run> batch_runs_;

  // The segment that Read() opened last, if it is not the last segment.
  BatchNumber read_segment_;
  std::unique_ptr<io::File> read_file_;
};

}  // namespace pando::wal

#endif  // PANDO_WAL_WAL_H_
