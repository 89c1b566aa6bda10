// Release 0.4.0 marked an unfinished exchange of data in other ways than store/exchange.h does. The
// names in this file are those that it wrote, so they never change.
#ifndef PANDO_LIFECYCLE_LEGACY_RELEASED_MARKERS_H_
#define PANDO_LIFECYCLE_LEGACY_RELEASED_MARKERS_H_

#include <functional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "io/disk.h"

namespace pando::lifecycle {

// A recovery of that release has moved its new data to this folder.
inline constexpr char kReleasedReadyDir[] = "quorum-recovery/ready";

bool IsReleasedMarker(std::string_view name);
// Returns true if a recovery of that release is committed, and not finished.
absl::StatusOr<bool> HasReleasedRecovery(io::Disk* disk);

// Replaces a marker of that release by today's marker with the same meaning. `write_marker` gets
// the folders to which the data moves out, and from which it moves in.
using MarkerWriter = std::function<absl::Status(const std::string& out, const std::string& in)>;
absl::Status TranslateReleasedMarker(io::Disk* disk, const MarkerWriter& write_marker);

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_LEGACY_RELEASED_MARKERS_H_
