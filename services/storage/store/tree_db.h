// TreeDb: all replicated state as records in LevelDB, always at exactly one revision.
//
// Every batch is synced: after a power loss, unsynced LevelDB writes are not necessarily a prefix
// (google/leveldb issue 193). Every batch also writes the mark, a record with the empty key that
// holds the state's revision. No other record has that key. A batch that fills LevelDB's write
// buffer goes straight to a table, so that the disk gets it once instead of twice.
//
// The records stay readable while the disk is full. LevelDB takes no write after a failed one until
// it is reopened, and opening it writes files. If they do not fit, it is opened read-only, with
// these files in memory. A view adds the writes that wait for space (store/backlog.h).
//
// Only the store thread may call Write, Compact and SetBacklog; only the scan thread takes and
// reads views.
#ifndef PANDO_STORE_TREE_DB_H_
#define PANDO_STORE_TREE_DB_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/status.h"
#include "io/disk.h"
#include "io/store.h"
#include "model/ids.h"
#include "model/record.h"
#include "store/backlog.h"
#include "store/disk_env.h"
#include "store/overlay_disk.h"

namespace leveldb {
class Cache;
class DB;
class Iterator;
class Snapshot;
class WriteBatch;
}  // namespace leveldb

namespace pando::store {

struct TreeDbOptions {
  // Up to twice this is in memory, and more while a larger window is being written.
  size_t write_buffer_bytes = size_t{8} << 20;
  // With larger tables a compaction merges fewer of them, but takes longer each time.
  size_t table_bytes = size_t{4} << 20;
};

class TreeDb {
 public:
  class View;
  // Receives a record; the views are valid during the call. An error ends the reading and is
  // returned from it.
  using RecordReader = std::function<absl::Status(std::string_view key, std::string_view value)>;

  // Creates a database in `dir`, without records, at revision 0.
  static absl::StatusOr<std::unique_ptr<TreeDb>> Create(io::Disk* disk, std::string dir,
                                                        TreeDbOptions options);
  // Returns DATA_LOSS if the database is damaged or missing; the message names the file.
  static absl::StatusOr<std::unique_ptr<TreeDb>> Open(io::Disk* disk, std::string dir,
                                                      TreeDbOptions options);
  // Like Open, but writes nothing to `disk`. The first Write opens the database for writing.
  static absl::StatusOr<std::unique_ptr<TreeDb>> OpenReadOnly(io::Disk* disk, std::string dir,
                                                              TreeDbOptions options);
  ~TreeDb();
  TreeDb(const TreeDb&) = delete;
  TreeDb& operator=(const TreeDb&) = delete;

  // Writes the last value of each key in `window` and the mark of its last element as one synced
  // batch. RESOURCE_EXHAUSTED: the disk is full and nothing was written; the same window may be
  // written again. That first reopens the database, which ends all views; while there are views,
  // it is put off unless the disk has gained space. After any other error the process must stop.
  [[nodiscard]] absl::Status Write(const std::vector<io::StoreWrite>& window);
  // Writes records unchanged. For building a state that is not read until its mark is `mark`.
  [[nodiscard]] absl::Status Build(const model::Delta& records, const io::StateMark& mark);

  // Rewrites all tables without the deleted records. If that fails, so does the next Write.
  // REQUIRES: the last Write succeeded.
  void Compact();
  // The size of the tables. Store thread, or the owner of a view.
  uint64_t table_bytes() const;

  // Later views show the state after `backlog`, until it is written. REQUIRES: it begins with the
  // write after mark().
  void SetBacklog(std::shared_ptr<const Backlog> backlog) PANDO_EXCLUDES(mutex_);

  // As of the last successful write.
  io::StateMark mark() const PANDO_EXCLUDES(mutex_);

  // Reads all records in key order and verifies checksums. DATA_LOSS names the damaged file.
  [[nodiscard]] absl::Status Load(const RecordReader& read);

  // Returns the state at one revision, isolated from later writes. Waits while the database is
  // being reopened. If there are views then, they and this method return UNAVAILABLE, and Write
  // waits until their owner has destroyed them.
  absl::StatusOr<std::unique_ptr<View>> TakeView() PANDO_EXCLUDES(mutex_);

  // Verifies every table completely, which LevelDB does not do by itself. OK: none is damaged.
  [[nodiscard]] absl::Status CheckTables();
  // The paths of LevelDB's CURRENT and of the tables in use, which are complete and never change.
  // Empty while the database is not open for writing. Thread-safe.
  std::vector<std::string> LiveFiles() const PANDO_EXCLUDES(mutex_);

 private:
  TreeDb(io::Disk* disk, std::string dir, TreeDbOptions options);
  enum class Access { kCreate, kWrite, kReadOnly };
  absl::Status OpenDb(Access access);
  void CloseDb();
  // The disk as LevelDB sees it.
  io::Disk* files() const { return overlay_ != nullptr ? overlay_.get() : disk_; }
  absl::Status OpenAndReadMark(Access access) PANDO_EXCLUDES(mutex_);
  absl::StatusOr<io::StateMark> ReadMark(const leveldb::Snapshot* snapshot);
  absl::Status Reopen() PANDO_EXCLUDES(mutex_);
  absl::Status ReopenWithoutViews() PANDO_EXCLUDES(mutex_);
  bool ShouldEndViews() const;
  void NoteFailure(const absl::Status& failure);
  absl::Status WriteBatch(leveldb::WriteBatch* batch, const io::StateMark& mark)
      PANDO_EXCLUDES(mutex_);
  // Converts an error of LevelDB, and adds the damaged file if it can be found.
  absl::Status ConvertError(const std::string& what, bool corruption);
  // Returns an error if `it` has left out records. An iterator skips a damaged block and remains
  // valid, so check this before using what was read.
  absl::Status CheckComplete(const leveldb::Iterator& it);

  io::Disk* const disk_;
  const std::string dir_;
  const TreeDbOptions options_;
  std::unique_ptr<OverlayDisk> overlay_;  // null unless opened read-only
  std::unique_ptr<DiskEnv> env_;
  const std::unique_ptr<leveldb::Cache> cache_;
  std::unique_ptr<leveldb::DB> db_;
  // Store thread only. Why the database takes no write until it is reopened, or OK; since when; and
  // the free space at that time.
  absl::Status failure_;
  std::chrono::steady_clock::time_point failed_at_;
  uint64_t free_bytes_at_failure_ = 0;

  mutable base::Mutex mutex_;
  base::CondVar changed_;
  io::StateMark mark_ PANDO_GUARDED_BY(mutex_);
  size_t views_ PANDO_GUARDED_BY(mutex_) = 0;
  std::shared_ptr<const Backlog> backlog_ PANDO_GUARDED_BY(mutex_);
  bool reopening_ PANDO_GUARDED_BY(mutex_) = false;
  bool closed_ PANDO_GUARDED_BY(mutex_) = false;  // reopening has failed
};

// The state at one revision, unaffected by later writes. Scan thread only. Should be short-lived:
// it keeps superseded tables and values on disk.
class TreeDb::View {
 public:
  ~View();
  View(const View&) = delete;
  View& operator=(const View&) = delete;

  const io::StateMark& mark() const { return mark_; }
  // The size of the database's tables. The records of the view take about as much, or less.
  uint64_t table_bytes() const;
  // The database has to be reopened: destroy the view.
  bool stale() const;

  // Moves to the first record at or after `begin`. An empty `end` means no upper bound.
  void Seek(std::string_view begin, std::string_view end);
  // Appends records to `*records`, and their size to `*bytes`, as long as `*bytes` stays within
  // `bytes_max`; always appends one if `*records` is empty. Returns true at the end of the range.
  [[nodiscard]] absl::StatusOr<bool> Next(size_t bytes_max, size_t* bytes,
                                          std::vector<model::RecordWrite>* records);
  // Empties `*records`, and keeps the memory of the small ones for later calls of Next.
  void Recycle(std::vector<model::RecordWrite>* records);

 private:
  friend class TreeDb;
  struct Reading;
  explicit View(TreeDb* tree);

  TreeDb* const tree_;
  io::StateMark mark_;
  std::unique_ptr<Reading> reading_;
};

// Verifies one of TreeDb::LiveFiles(). DATA_LOSS or NOT_FOUND: it is damaged.
[[nodiscard]] absl::Status VerifyTreeFile(io::Disk* disk, const std::string& path);

}  // namespace pando::store

#endif  // PANDO_STORE_TREE_DB_H_
