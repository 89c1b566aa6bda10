// UncachedDisk: a read-only view of a data dir that bypasses the kernel's page cache.
//
// A read sees what is on the disk, and leaves the cache as it was. On a file system without direct
// I/O, such as tmpfs, reads go through the cache. Calls that would change something fail with
// UNIMPLEMENTED. Used by one thread at a time.
#ifndef PANDO_POSIX_UNCACHED_DISK_H_
#define PANDO_POSIX_UNCACHED_DISK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "io/disk.h"
#include "posix/posix_disk.h"

namespace pando::posix {

class UncachedDisk final : public io::Disk {
 public:
  // Called after each read from the disk, with its size. It may block to limit the rate. If it
  // returns false, the read fails with CANCELLED.
  using Pace = std::function<bool(size_t bytes)>;

  // `disk` must outlive this object, which must outlive the files that it opens.
  UncachedDisk(PosixDisk* disk, Pace pace) : disk_(disk), pace_(std::move(pace)) {}

  // A file keeps the last piece that it has read; open it again to see later writes.
  absl::StatusOr<std::unique_ptr<io::File>> Open(const std::string& path,
                                                 io::OpenMode mode) override;
  absl::StatusOr<std::vector<std::string>> List(const std::string& dir) override {
    return disk_->List(dir);
  }
  absl::StatusOr<uint64_t> FreeBytes() override { return disk_->FreeBytes(); }

  absl::Status MakeDir(const std::string& dir) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status Delete(const std::string& path) override;
  absl::Status DeleteTree(const std::string& dir) override;
  absl::Status SyncDir(const std::string& dir) override;

 private:
  PosixDisk* const disk_;
  const Pace pace_;
};

}  // namespace pando::posix

#endif  // PANDO_POSIX_UNCACHED_DISK_H_
