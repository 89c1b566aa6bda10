// Reclaimer: frees the blocks of deleted files in small steps, on the thread pando-reclaim.
//
// A file system frees all blocks of a file at once. Mounted with `discard`, it keeps the device
// busy for 1 to 2 ms per MiB meanwhile, and every sync of the log waits for that. A file that has
// lost its name but is still open keeps its blocks, and can be shortened step by step. If the
// process ends, the kernel frees the rest.
//
// Invariant: a file is shortened only when nobody else can read it any more, that is when it has
// no name and no other descriptor. So a hard link or a running `cp` of a snapshot stays whole.
//
// Thread-safe.
#ifndef PANDO_POSIX_RECLAIMER_H_
#define PANDO_POSIX_RECLAIMER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "base/mutex.h"
#include "base/time.h"
#include "posix/descriptor.h"
#include "posix/thread.h"

namespace pando::posix {

class Reclaimer {
 public:
  static constexpr uint64_t kStepBytes = uint64_t{1} << 20;
  static constexpr base::Duration kPause = std::chrono::milliseconds(40);
  // Beyond this number, the smallest file is freed at once.
  static constexpr size_t kFilesMax = 32;
  // All files are freed at once unless the volume has this much free space, and twice their size.
  static constexpr uint64_t kFreeBytesMin = uint64_t{4} << 30;

  // `free_bytes` returns the free space of the volume. Any thread may call it.
  explicit Reclaimer(std::function<uint64_t()> free_bytes) : free_bytes_(std::move(free_bytes)) {}
  // Frees the rest at once.
  ~Reclaimer();

  // Takes a file that is open for writing, and whose name has just been deleted.
  void Add(Descriptor file) PANDO_EXCLUDES(mutex_);

  // Returns the size of the files that are not freed yet.
  uint64_t pending_bytes() const PANDO_EXCLUDES(mutex_);

 private:
  struct File {
    Descriptor descriptor;
    uint64_t bytes = 0;
  };

  void Run() PANDO_EXCLUDES(mutex_);
  // Pauses, and returns the next file to work on. Returns none when stopping.
  std::optional<File> TakeNext(bool pauses) PANDO_EXCLUDES(mutex_);
  bool HasRoomFor(uint64_t bytes) const { return free_bytes_() >= kFreeBytesMin + 2 * bytes; }

  const std::function<uint64_t()> free_bytes_;
  mutable base::Mutex mutex_;
  base::CondVar changed_;
  std::deque<File> files_ PANDO_GUARDED_BY(mutex_);
  // This includes the file that the thread has taken out of `files_`.
  uint64_t pending_bytes_ PANDO_GUARDED_BY(mutex_) = 0;
  bool stopping_ PANDO_GUARDED_BY(mutex_) = false;
  std::optional<Thread> thread_;  // The first file starts it.
};

}  // namespace pando::posix

#endif  // PANDO_POSIX_RECLAIMER_H_
