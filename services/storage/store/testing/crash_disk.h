// CrashDisk: an in-memory disk that can lose power. For tests.
//
// After a power cut, a file has its synced contents, with any subset of the unsynced 4 KiB blocks.
// Each name is independently as of the last SyncDir of its directory or as of the cut. Journaling
// file systems guarantee more than that. Thread-safe, because LevelDB compacts on its own thread.
#ifndef PANDO_STORE_TESTING_CRASH_DISK_H_
#define PANDO_STORE_TESTING_CRASH_DISK_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/rng.h"
#include "io/disk.h"

namespace pando::store {

class CrashDisk final : public io::Disk {
 public:
  CrashDisk();

  // Cuts the power at the `operations`-th change from now: that change and all later calls fail
  // with ABORTED. Files open at that time stay unusable.
  void CutAfter(uint64_t operations) PANDO_EXCLUDES(mutex_);
  bool cut() const PANDO_EXCLUDES(mutex_);
  // Number of changes so far.
  uint64_t operations() const PANDO_EXCLUDES(mutex_);
  // The total size of all writes so far.
  uint64_t written_bytes() const PANDO_EXCLUDES(mutex_);
  // Both turn the disk on again: LosePower after a power cut, Restart after kill -9, which loses
  // nothing that was written.
  void LosePower(uint64_t seed) PANDO_EXCLUDES(mutex_);
  void Restart() PANDO_EXCLUDES(mutex_);

  // While the disk is full, nothing can be created, and a write fails after writing half its bytes.
  void SetFull(bool full) PANDO_EXCLUDES(mutex_);
  // Sets the result of FreeBytes().
  void SetFreeBytes(uint64_t free_bytes) PANDO_EXCLUDES(mutex_);
  // Makes the next Sync of a path that contains `part` fail once with RESOURCE_EXHAUSTED.
  void FailNextSync(std::string part) PANDO_EXCLUDES(mutex_);
  // Makes the next `count` reads fail, as those of a disk that reports an I/O error do.
  void FailReads(uint64_t count) PANDO_EXCLUDES(mutex_);
  // Corrupts the file: flips one bit of a synced byte.
  void Flip(const std::string& path, uint64_t offset) PANDO_EXCLUDES(mutex_);

  absl::StatusOr<std::unique_ptr<io::File>> Open(const std::string& path,
                                                 io::OpenMode mode) override PANDO_EXCLUDES(mutex_);
  absl::StatusOr<std::vector<std::string>> List(const std::string& dir) override
      PANDO_EXCLUDES(mutex_);
  absl::Status MakeDir(const std::string& dir) override PANDO_EXCLUDES(mutex_);
  absl::Status Rename(const std::string& from, const std::string& to) override
      PANDO_EXCLUDES(mutex_);
  absl::Status Delete(const std::string& path) override PANDO_EXCLUDES(mutex_);
  absl::Status DeleteTree(const std::string& dir) override PANDO_EXCLUDES(mutex_);
  absl::Status SyncDir(const std::string& dir) override PANDO_EXCLUDES(mutex_);
  absl::StatusOr<uint64_t> FreeBytes() override PANDO_EXCLUDES(mutex_);

 private:
  struct Inode {
    std::string bytes;
    std::string synced;
  };
  // A directory has a null inode.
  using Names = std::map<std::string, std::shared_ptr<Inode>>;
  class CrashFile;

  // Counts a change. Returns an error if the power is off or is cut by this change.
  absl::Status Change() PANDO_REQUIRES(mutex_);
  absl::Status On() const PANDO_REQUIRES(mutex_);

  mutable base::Mutex mutex_;
  Names names_ PANDO_GUARDED_BY(mutex_);
  Names synced_names_ PANDO_GUARDED_BY(mutex_);
  uint64_t operations_ PANDO_GUARDED_BY(mutex_) = 0;
  uint64_t written_bytes_ PANDO_GUARDED_BY(mutex_) = 0;
  uint64_t cut_at_ PANDO_GUARDED_BY(mutex_) = UINT64_MAX;
  uint64_t lives_ PANDO_GUARDED_BY(mutex_) = 1;
  bool off_ PANDO_GUARDED_BY(mutex_) = false;
  bool full_ PANDO_GUARDED_BY(mutex_) = false;
  uint64_t free_bytes_ PANDO_GUARDED_BY(mutex_) = uint64_t{1} << 40;
  uint64_t failing_reads_ PANDO_GUARDED_BY(mutex_) = 0;
  std::string failing_sync_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::store

#endif  // PANDO_STORE_TESTING_CRASH_DISK_H_
