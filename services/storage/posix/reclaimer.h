// Reclaimer: gives the blocks of large deleted files back to the file system in small steps.
//
// Freeing a file of 150 MB at once holds up the WAL's sync for tens of milliseconds, most of all
// where the file system tells the device of each freed block (`discard`). So the file is unlinked
// while it is open, and a thread truncates it. Thread-safe.
#ifndef PANDO_POSIX_RECLAIMER_H_
#define PANDO_POSIX_RECLAIMER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "base/mutex.h"
#include "base/time.h"
#include "posix/descriptor.h"
#include "posix/thread.h"

namespace pando::posix {

struct ReclaimerOptions {
  uint64_t step_bytes = uint64_t{2} << 20;
  base::Duration pause = std::chrono::milliseconds(10);
  // With less free space than this, files are freed at once.
  uint64_t free_bytes_min = uint64_t{1} << 30;
};

class Reclaimer {
 public:
  // More files than this do not wait: each holds a descriptor.
  static constexpr size_t kFilesMax = 8;

  // `dir` is the descriptor to which paths are relative, and must outlive this object.
  Reclaimer(int dir, ReclaimerOptions options);
  // Frees what is left at once.
  ~Reclaimer();
  Reclaimer(const Reclaimer&) = delete;
  Reclaimer& operator=(const Reclaimer&) = delete;

  // Unlinks a file. Returns errno, or 0.
  int Delete(const std::string& path) PANDO_EXCLUDES(mutex_);

 private:
  struct Unlinked {
    Descriptor file;
    std::string folder;
  };

  void Run() PANDO_EXCLUDES(mutex_);
  void Shrink(const Unlinked& unlinked) PANDO_EXCLUDES(mutex_);
  // Returns false when stopping.
  bool Pause() PANDO_EXCLUDES(mutex_);
  bool HasSpace() const;

  const int dir_;
  const ReclaimerOptions options_;
  base::Mutex mutex_;
  base::CondVar changed_;
  std::deque<Unlinked> waiting_ PANDO_GUARDED_BY(mutex_);
  bool stopping_ PANDO_GUARDED_BY(mutex_) = false;
  Thread thread_;  // last: uses all members above
};

}  // namespace pando::posix

#endif  // PANDO_POSIX_RECLAIMER_H_
