// The sizes of the log and the change log follow the space that the volume has for them, unless the
// operator has given them.
//
//   |  other programs  |  tree, snapshots  |  next snapshot  |  reserve  |  log, changes, free  |
//                                                                        '------- budget -------'
//
// The budget does not depend on how much of it is in use, so the limits are steady under any load.
// The log and the change log get a quarter of it each. The other half is for the log's segments
// that are in use or spare, and for what is written until a snapshot is complete.
#ifndef PANDO_DATA_DIR_FILE_SIZES_H_
#define PANDO_DATA_DIR_FILE_SIZES_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/status.h"
#include "config/config.h"
#include "posix/posix_disk.h"

namespace pando::server {

// These are the values in force of the flags with the same names.
struct FileSizes {
  uint64_t wal_segment_bytes = 0;
  uint64_t snapshot_wal_bytes = 0;
  uint64_t changes_bytes = 0;

  friend bool operator==(const FileSizes&, const FileSizes&) = default;
};

// Returns the sizes for a volume that has room for all of them.
FileSizes ConfiguredFileSizes(const Config& config);

struct VolumeUsage {
  posix::PosixDisk::Space space;
  uint64_t log_bytes = 0;
  uint64_t changes_bytes = 0;
  uint64_t tree_bytes = 0;
};
FileSizes FitFileSizes(const Config& config, const VolumeUsage& usage);

// Measures the volume and the data directory, whose state is in `state_dir`, and returns the sizes
// that fit. `tree_bytes_max` is an upper bound for the tree on disk, which saves measuring the
// directory on a large volume.
absl::StatusOr<FileSizes> MeasureFileSizes(const Config& config, const posix::PosixDisk& disk,
                                           const std::string& state_dir, uint64_t tree_bytes_max);

// Lowers the size of the store's window or of LevelDB's write buffer, so that four of them fit into
// the reserve of a small volume. A window takes up to four times its size on the disk, and the log
// cannot be shortened until it is stored. LevelDB drops overwritten values only after four buffers.
// With larger ones, a full volume could therefore stay full for ever.
void FitWriteBuffer(const posix::PosixDisk& disk, size_t* bytes);

// Returns the free space above the reserve below which the disk counts as nearly full. That is a
// tenth of what can be filled until writes are refused. On a large volume it is less, namely the
// space that the log and the change log may take.
uint64_t DiskWarningBytes(const Config& config, const posix::PosixDisk::Space& space);

}  // namespace pando::server

#endif  // PANDO_DATA_DIR_FILE_SIZES_H_
