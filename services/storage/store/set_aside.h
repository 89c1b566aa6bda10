// Damaged files that are kept in the data dir until the repair has ended.
//
//   damaged/        all data of the server, as a data dir of its own; its file `why` has the reason
//   damaged-tree/   a state that was rebuilt, and the snapshots that were too damaged for that
//   setting-aside   the reason, while the data is being moved to damaged/
//
// There is one of each at most. If there is one already, it stays and the newer files are deleted:
// those were written during a repair, and the older ones may have writes that no other server has.
//
// REQUIRES: the caller holds the dir's lock, and has none of the files open that are moved.
#ifndef PANDO_STORE_SET_ASIDE_H_
#define PANDO_STORE_SET_ASIDE_H_

#include <string_view>

#include "base/status.h"
#include "io/disk.h"
#include "model/ids.h"

namespace pando::store {

inline constexpr char kDamagedDir[] = "damaged";
inline constexpr char kDamagedTreeDir[] = "damaged-tree";

// True for the three names above.
bool IsSetAsideEntry(std::string_view name);

// Leaves the dir without data and identity. After a crash, either nothing has been moved, or
// ResumeSettingAside moves the rest.
[[nodiscard]] absl::Status SetDataAside(io::Disk* disk, std::string_view why);
// Does nothing unless SetDataAside was interrupted. A start calls this before it reads any file.
[[nodiscard]] absl::Status ResumeSettingAside(io::Disk* disk);

// Moves away the states that are not in force, and the snapshots above `rebuilt`, which is the
// revision that Recover has just returned.
[[nodiscard]] absl::Status SetTreeAside(io::Disk* disk, model::Revision rebuilt);

struct SetAside {
  bool data = false;
  bool tree = false;
};
// Returns which of the two directories exist.
[[nodiscard]] absl::StatusOr<SetAside> FindSetAside(io::Disk* disk);
// Deletes both. May be called while the server runs.
[[nodiscard]] absl::Status DeleteSetAside(io::Disk* disk);

}  // namespace pando::store

#endif  // PANDO_STORE_SET_ASIDE_H_
