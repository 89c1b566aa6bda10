// Scrubber: reads the files of the data dir again and again, slowly, so that damage is found and
// repaired before the file is needed. Owns the thread pando-scrub.
//
// The files belong to other threads, which write, reuse and delete them meanwhile. A file therefore
// counts as damaged only if it fails twice and its owner still lists it afterwards.
#ifndef PANDO_SERVER_SCRUBBER_H_
#define PANDO_SERVER_SCRUBBER_H_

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

// A file that its owner relies on. The functions are called on pando-scrub.
struct ScrubbedFile {
  std::string path;
  // DATA_LOSS or NOT_FOUND: the file is damaged. Other errors say nothing about it.
  std::function<absl::Status(io::Disk*)> verify;
  // Returns false if the file stays damaged and listed. It is then not called again for that
  // damage.
  std::function<bool(const absl::Status& damage)> repair;
};

class Scrubber {
 public:
  // Returns the files as of now. A file must leave the list before it is deleted or reused, or else
  // its `repair` must check that.
  using ListFiles = std::function<std::vector<ScrubbedFile>()>;

  // `interval` is the pause between two passes. `disk` and `metrics` must outlive this object.
  Scrubber(posix::PosixDisk* disk, base::Duration interval, ListFiles list,
           admin::Metrics* metrics);
  // Abandons the current pass.
  ~Scrubber();

 private:
  void Run(base::Duration interval);
  // Returns false when stopping, and so do the next two.
  bool RunPass();
  bool Pace(size_t bytes);
  bool Pause(base::Duration duration) PANDO_EXCLUDES(mutex_);
  void LookAgain(const std::string& path);
  std::optional<ScrubbedFile> Find(const std::string& path) const;

  const ListFiles list_;
  admin::Metrics& metrics_;
  posix::UncachedDisk disk_;
  std::set<std::string> unrepaired_;

  base::Mutex mutex_;
  base::CondVar stopped_;
  bool stopping_ PANDO_GUARDED_BY(mutex_) = false;
  posix::Thread thread_;  // last: uses all members above
};

}  // namespace pando::server

#endif  // PANDO_SERVER_SCRUBBER_H_
