// PosixDisk: io::Disk on a data dir of a Linux file system. Thread-safe, as io/disk.h says.
//
// Every path is resolved relative to a descriptor of the data dir, so this object keeps using the
// dir that was locked even if it is renamed.
//
// Files created by root get the owner of the data dir. Otherwise the service, which runs as that
// user, could not open them after `sudo pandod --recover DIR`.
//
// No call fails for lack of file descriptors or kernel memory: it waits (posix/shortage.h).
#ifndef PANDO_POSIX_POSIX_DISK_H_
#define PANDO_POSIX_POSIX_DISK_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "io/disk.h"
#include "posix/descriptor.h"
#include "posix/reclaimer.h"

namespace pando::posix {

// Returns the reserve for a volume of `volume_bytes`, unless the operator has chosen one.
constexpr uint64_t FitReserve(uint64_t reserve_bytes, uint64_t volume_bytes) {
  return std::min(reserve_bytes, volume_bytes / 8);
}

class PosixDisk : public io::Disk {
 public:
  // Opens the data dir. kCreate makes it and its parents if they are missing. FreeBytes() does not
  // count `reserve_bytes`. Writes may use the reserve: without it a full server could not even
  // vote.
  enum class IfMissing { kFail, kCreate };
  static absl::StatusOr<std::unique_ptr<PosixDisk>> Open(const std::string& data_dir,
                                                         IfMissing if_missing,
                                                         uint64_t reserve_bytes);

  absl::StatusOr<std::unique_ptr<io::File>> Open(const std::string& path,
                                                 io::OpenMode mode) override;
  absl::StatusOr<std::vector<std::string>> List(const std::string& dir) override;
  absl::Status MakeDir(const std::string& dir) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  // On a volume with plenty of room, the space of a large file returns gradually (reclaimer.h).
  absl::Status Delete(const std::string& path) override;
  absl::Status DeleteTree(const std::string& dir) override;
  absl::Status SyncDir(const std::string& dir) override;
  // Bytes that this process may still write before it reaches the reserve; zero inside the reserve.
  absl::StatusOr<uint64_t> FreeBytes() override;

  // The part of the reserve that is still free.
  absl::StatusOr<uint64_t> FreeReserveBytes() const;

  struct Space {
    uint64_t available_bytes = 0;  // including the part of the reserve that is free
    uint64_t reserve_bytes = 0;
    uint64_t volume_bytes = 0;
  };
  absl::StatusOr<Space> MeasureSpace() const;
  // From now on, the reserve follows the size of the volume, as FitReserve says.
  void FitReserveToVolume() { fits_reserve_ = true; }

  // From now on, calls wait for a file descriptor as long as it takes. Until then, the process
  // exits after kShortageWaitAtStart.
  void WaitWithoutLimit() { waits_without_limit_ = true; }

  // Disk space used by all files below `dir`, in blocks as the file system allocates them.
  // Left out: the volume's own entries, unreadable folders, and files deleted during the call.
  absl::StatusOr<uint64_t> UsedBytes(const std::string& dir = ".") const;

  // Drops the files of a directory from the kernel's cache. After a failed sync, the cache may hold
  // what the disk does not, and would serve it to the next process as if it were durable.
  void DropCached(const std::string& dir);

  // Gives a file or directory that this process has just created to the owner of the data dir.
  void GiveToOwner(const std::string& path) const;

  const std::string& data_dir() const { return data_dir_; }
  // The data dir's descriptor; valid as long as this object.
  int descriptor() const { return dir_.get(); }

 private:
  PosixDisk(std::string data_dir, Descriptor dir, uint64_t reserve_bytes);
  // Runs `attempt`, which returns errno or 0, until it meets no shortage. `call` is for messages.
  absl::Status Try(const char* call, const std::string& path,
                   const std::function<int()>& attempt) const;

  const std::string data_dir_;
  const Descriptor dir_;
  const uint64_t reserve_bytes_;
  std::atomic<bool> fits_reserve_ = false;
  std::atomic<bool> waits_without_limit_ = false;
  // Declared last, because its thread uses the members above.
  Reclaimer reclaimer_{[this] { return PosixDisk::FreeBytes().value_or(0); }};
};

}  // namespace pando::posix

#endif  // PANDO_POSIX_POSIX_DISK_H_
