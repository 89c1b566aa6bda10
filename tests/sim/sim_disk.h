// SimDisk: an in-memory io::Disk that loses whatever a real one may lose.
//
// A crash does the worst that io/disk.h allows. Each unsynced 4 KiB block is independently kept,
// lost or torn into 512-byte sectors. A file's size is the synced one, the newest, or a block
// boundary in between. Each name is independently as of its directory's last sync or as of the
// crash: a renamed file may be found under both names or neither.
//
// Thread-safe, because stores use several threads. Deterministic: the same calls and seeds give the
// same bytes.
#ifndef PANDO_SIM_SIM_DISK_H_
#define PANDO_SIM_SIM_DISK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/rng.h"
#include "base/status.h"
#include "io/disk.h"

namespace pando::sim {

class SimDisk : public io::Disk {
 public:
  SimDisk();
  ~SimDisk() override;

  // --- Controlled by the test -----------------------------------------------------------------

  // Returns the disk as it would be found after a power loss at this moment. This object is
  // unaffected.
  std::unique_ptr<SimDisk> Crash(base::Rng* rng) const;
  // Returns the disk as it would be found after kill -9 at this moment: everything written is
  // there, but what was not synced is still not synced.
  std::unique_ptr<SimDisk> Kill() const;

  // From now on, an entry that is being renamed has exactly one of its names after a power loss, as
  // on a file system with a journal. The result of Crash or Kill does not inherit this.
  void MakeRenamesAtomic();

  // Number of calls so far that change or sync something, including failed ones.
  uint64_t operations() const;
  // Allows `count` more such calls. The next one, and every call after it, fails with UNAVAILABLE.
  // If the first one to fail is a write, part of it reaches the disk.
  void StopAfter(uint64_t count);
  // True if a call has failed because of StopAfter().
  bool stopped() const;

  // Limits the total size of all files that have a name. Beyond it, a write stores what fits and
  // returns RESOURCE_EXHAUSTED.
  void SetCapacity(uint64_t bytes);
  uint64_t used_bytes() const;
  // While set, Open() fails with RESOURCE_EXHAUSTED. Files that are open keep working.
  void SetOutOfDescriptors(bool out);
  // Makes the next `count` syncs of files and directories fail with DATA_LOSS, without syncing.
  void FailSyncs(uint64_t count);
  // Simulates corruption: flips the bit in the cached and in the synced contents. REQUIRES:
  // `offset` is within the file.
  void FlipBit(const std::string& path, uint64_t offset, unsigned bit);
  // Sets a function that is called with the path at the start of every call that operations()
  // counts; null removes it. It must not call the disk.
  void SetProbe(std::function<void(const std::string& path)> probe);

  // --- io::Disk -------------------------------------------------------------------------------

  absl::StatusOr<std::unique_ptr<io::File>> Open(const std::string& path,
                                                 io::OpenMode mode) override;
  absl::StatusOr<std::vector<std::string>> List(const std::string& dir) override;
  absl::Status MakeDir(const std::string& dir) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status Delete(const std::string& path) override;
  absl::Status DeleteTree(const std::string& dir) override;
  absl::Status SyncDir(const std::string& dir) override;
  absl::StatusOr<uint64_t> FreeBytes() override;

 private:
  class OpenFile;
  struct Inode;
  struct State;
  // Shared with the open files, which may outlive the disk; their calls then fail.
  std::shared_ptr<State> state_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_SIM_DISK_H_
