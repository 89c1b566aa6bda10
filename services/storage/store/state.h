// State: the contents of one state-N directory: the tree, and the changes that led to it.
#ifndef PANDO_STORE_STATE_H_
#define PANDO_STORE_STATE_H_

#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "io/disk.h"
#include "io/store.h"
#include "store/change_log.h"
#include "store/tree_db.h"

namespace pando::store {

struct StateOptions {
  TreeDbOptions tree;
  ChangeLogOptions changes;
};

struct State {
  std::unique_ptr<TreeDb> tree;
  std::unique_ptr<ChangeLog> changes;
};

// Creates a state without records in the new directory `dir` and syncs everything but the name of
// `dir` itself. Its change log begins after `after`: the revision that the tree will be built at,
// or 0 for an empty state.
[[nodiscard]] absl::StatusOr<State> CreateState(io::Disk* disk, const std::string& dir,
                                                model::Revision after, const StateOptions& options);
// Returns DATA_LOSS if the state is damaged; the message names the file.
[[nodiscard]] absl::StatusOr<State> OpenState(io::Disk* disk, const std::string& dir,
                                              const StateOptions& options);

// Like OpenState, for a disk that is too full to open the tree: the state can be read, and
// StoreWindow succeeds once there is space.
[[nodiscard]] absl::StatusOr<State> OpenStateOnFullDisk(io::Disk* disk, const std::string& dir,
                                                        const StateOptions& options);

// Writes `window` and syncs. Writes the changes first, so that the change log never ends before the
// tree's revision. RESOURCE_EXHAUSTED: the disk is full; call again with the same window. DATA_LOSS
// or NOT_FOUND: the state is damaged. After any other error the process must stop.
[[nodiscard]] absl::Status StoreWindow(const State& state,
                                       const std::vector<io::StoreWrite>& window);
// Like StoreWindow, but writes only the changes. A later StoreWindow must include the deltas.
[[nodiscard]] absl::Status StoreChanges(const State& state,
                                        const std::vector<io::StoreWrite>& window);

}  // namespace pando::store

#endif  // PANDO_STORE_STATE_H_
