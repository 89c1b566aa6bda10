// DiskEnv: a leveldb::Env on an io::Disk.
//
// LevelDB's own Env is not used, for five reasons:
//   - it maps tables into memory, and then the whole store counts as resident;
//   - its errors name neither file nor offset; last_error() here has both;
//   - it leaves it to the file system when the name of a new log reaches the disk; here a file's
//     name is synced with its first bytes, and a renamed file at once;
//   - a power cut can tear the last append to a manifest, and LevelDB does not open a database with
//     a torn manifest; here only its synced part is read;
//   - on a simulated disk, LevelDB is crash-tested by the same rules as Pando's own formats.
//
// Thread-safe. LevelDB's compactions run on a thread of this object, pando-compact.
#ifndef PANDO_STORE_DISK_ENV_H_
#define PANDO_STORE_DISK_ENV_H_

#include <memory>

#include "base/mutex.h"
#include "base/status.h"
#include "io/disk.h"

namespace leveldb {
class Env;
class Logger;
}  // namespace leveldb

namespace pando::store {

// A failed write or sync is DATA_LOSS for io::Disk. This makes it INTERNAL, so that for the users
// of a state DATA_LOSS only ever means a damaged file, which can be repaired.
absl::Status WriteFailed(const absl::Status& status);

class DiskEnv {
 public:
  // `disk` must outlive this object, which must outlive every database opened with it.
  explicit DiskEnv(io::Disk* disk);
  ~DiskEnv();
  DiskEnv(const DiskEnv&) = delete;
  DiskEnv& operator=(const DiskEnv&) = delete;

  leveldb::Env* env();
  // Discards LevelDB's messages about its compactions.
  leveldb::Logger* logger();

  // Held during each compaction: while another thread holds it, no table is written or deleted.
  base::Mutex* compacting();

  // While paused, no compaction begins. REQUIRES: resumed before a database is closed, which waits
  // for the compaction that it has scheduled.
  void PauseCompactions(bool paused);

  // While set, what LevelDB appends to its log is dropped. REQUIRES: LevelDB starts a new log
  // before it is unset, or takes no further write, because the old log would have a gap.
  void DropLogRecords(bool drop);

  // The first disk error since ClearError(), with the file's name; OK if there was none. NOT_FOUND
  // does not count as an error.
  absl::Status last_error() const;
  void ClearError();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace pando::store

#endif  // PANDO_STORE_DISK_ENV_H_
