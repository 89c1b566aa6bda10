#include "data_dir/file_sizes.h"

#include <algorithm>
#include <bit>

#include "data_dir/log_check.h"
#include "model/limits.h"

namespace pando::server {
namespace {

// Smaller sizes would gain little space, and cost many files and snapshots.
constexpr uint64_t kFittedLogBytesMin = 4 * model::kMiB;
constexpr uint64_t kFittedChangesBytesMin = model::kMiB;

uint64_t SubtractOrZero(uint64_t from, uint64_t bytes) { return from - std::min(from, bytes); }

}  // namespace

FileSizes ConfiguredFileSizes(const Config& config) {
  return {.wal_segment_bytes = config.wal.segment_bytes,
          .snapshot_wal_bytes = config.store.snapshots.wal_bytes,
          .changes_bytes = config.store.states.changes.bytes_max};
}

FileSizes FitFileSizes(const Config& config, const VolumeUsage& usage) {
  // The next snapshot is at most as large as the tree. A change log of a given size cannot yield.
  const uint64_t room =
      usage.space.available_bytes + (config.fitted.changes ? usage.changes_bytes : 0);
  const uint64_t budget =
      SubtractOrZero(room + usage.log_bytes, usage.tree_bytes + usage.space.reserve_bytes);
  FileSizes sizes = ConfiguredFileSizes(config);
  const auto lower = [](uint64_t* size, uint64_t to, uint64_t low) {
    *size = std::min(*size, std::max(to, low));
  };
  // A segment is reused only if it has the size in force, so that size changes in steps.
  if (config.fitted.wal_segment) {
    lower(&sizes.wal_segment_bytes, std::bit_floor(budget / 32), kFittedLogBytesMin);
  }
  if (config.fitted.snapshot_wal) lower(&sizes.snapshot_wal_bytes, budget / 4, kFittedLogBytesMin);
  // If the log has taken more than its share, the change log yields the space for writes, and for
  // the snapshot that shortens the log.
  if (config.fitted.changes) {
    const uint64_t beside_log = SubtractOrZero(budget, usage.log_bytes);
    lower(&sizes.changes_bytes, std::min(budget / 4, beside_log / 2), kFittedChangesBytesMin);
  }
  return sizes;
}

absl::StatusOr<FileSizes> MeasureFileSizes(const Config& config, const posix::PosixDisk& disk,
                                           const std::string& state_dir, uint64_t tree_bytes_max) {
  const absl::StatusOr<posix::PosixDisk::Space> space = disk.MeasureSpace();
  if (!space.ok()) return space.status();
  const FileSizes at_least = FitFileSizes(config, {.space = *space, .tree_bytes = tree_bytes_max});
  if (at_least == ConfiguredFileSizes(config)) return at_least;
  // A new directory has no log yet.
  return FitFileSizes(config, {.space = *space,
                               .log_bytes = disk.UsedBytes(kWalDir).value_or(0),
                               .changes_bytes = disk.UsedBytes(state_dir + "/changes").value_or(0),
                               .tree_bytes = disk.UsedBytes(state_dir + "/tree").value_or(0)});
}

void FitWriteBuffer(const posix::PosixDisk& disk, size_t* bytes) {
  const absl::StatusOr<posix::PosixDisk::Space> space = disk.MeasureSpace();
  if (space.ok()) *bytes = posix::FitReserve(4 * *bytes, space->volume_bytes) / 4;
}

uint64_t DiskWarningBytes(const Config& config, const posix::PosixDisk::Space& space) {
  const FileSizes sizes = ConfiguredFileSizes(config);
  return std::min(SubtractOrZero(space.volume_bytes, space.reserve_bytes) / 10,
                  sizes.snapshot_wal_bytes + sizes.wal_segment_bytes + sizes.changes_bytes);
}

}  // namespace pando::server
