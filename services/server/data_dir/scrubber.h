// Scrubber: reads the files of the data dir again and again, slowly, so that damage is found and
// repaired before the file is needed. Owns the thread pando-scrub.
//
// The files belong to other threads, which write, reuse and delete them meanwhile. A file therefore
// counts as damaged only if it fails twice and its owner still lists it afterwards.
//
// Server owns the Scrubber. Except for the constructor and the destructor, all of its code runs on
// pando-scrub.
//
// Invariant: a path is in `unrepaired_` from a failed repair until a pass finds the file intact or
// no longer listed. No other repair of it is tried meanwhile.
#ifndef PANDO_DATA_DIR_SCRUBBER_H_
#define PANDO_DATA_DIR_SCRUBBER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "admin/metrics.h"
#include "base/mutex.h"
#include "base/status.h"
#include "base/time.h"
#include "io/disk.h"
#include "posix/posix_disk.h"
#include "posix/thread.h"
#include "posix/uncached_disk.h"

namespace pando::server {

inline constexpr int64_t kScrubBytesPerSecond = int64_t{8} << 20;
// The first pass begins after this time, or after the interval if that is shorter.
inline constexpr base::Duration kFirstScrubAfter = std::chrono::seconds(5);

// A ScrubbedFile is a file that its owner relies on. Its two functions are called on pando-scrub.
struct ScrubbedFile {
  std::string path;
  // Reads the file. The errors DATA_LOSS and NOT_FOUND mean that it is damaged; other errors say
  // nothing about the file.
  std::function<absl::Status(io::Disk*)> verify;
  // Repairs the file, or has its owner do so. Returns false if the file stays damaged and listed.
  // This function is then not called again for that damage.
  std::function<bool(const absl::Status& damage)> repair;
};

class Scrubber {
 public:
  // Returns the files to verify, as of now. A file must leave the list before it is deleted or
  // reused, or else its `repair` must check that the file is still in use.
  using ListFiles = std::function<std::vector<ScrubbedFile>()>;

  // `interval` is the pause between two passes. `disk` and `metrics` must outlive this object.
  Scrubber(posix::PosixDisk* disk, base::Duration interval, ListFiles list,
           admin::Metrics* metrics);
  // Abandons the current pass.
  ~Scrubber();

 private:
  void Run(base::Duration interval);
  // RunPass verifies each listed file once. Pace waits as long as reading `bytes` may take at
  // kScrubBytesPerSecond. All three return false if the scrubber is being stopped.
  bool RunPass();
  bool Pace(size_t bytes);
  bool Pause(base::Duration duration) PANDO_EXCLUDES(mutex_);
  // Verifies a file that has failed once more after a short pause. Repairs it if it fails again and
  // is still listed.
  void RecheckAndRepair(const std::string& path);
  std::optional<ScrubbedFile> Find(const std::string& path) const;

  const ListFiles list_;
  admin::Metrics& metrics_;
  posix::UncachedDisk disk_;
  std::set<std::string> unrepaired_;

  base::Mutex mutex_;
  base::CondVar stopped_;
  bool stopping_ PANDO_GUARDED_BY(mutex_) = false;
  // This is declared last, because the thread uses all fields above.
  posix::Thread thread_;
};

}  // namespace pando::server

#endif  // PANDO_DATA_DIR_SCRUBBER_H_
