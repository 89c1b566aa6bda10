// What the history can restore. Each server has its own change log, which is limited in size. It
// also limits how much of the data that one request replaces or deletes it keeps.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_HISTORY_REACH_H_
#define PANDO_CLIENTS_CLI_SUBTREE_HISTORY_REACH_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/subtree/changes.h"
#include "model/limits.h"

namespace pando::cli::subtree {

// Every server keeps this much of the data that one request replaces or deletes, and also a single
// value of any size.
inline constexpr uint64_t kUndoableRequestBytesMax = model::kPreviousBytesMax;
// Of the data that one request deletes, it keeps this much if that fits half of its change log.
inline constexpr uint64_t kUndoableDeletionBytesMax = 128 * model::kMiB;
// A change takes about this much of the change log besides its path and its data.
inline constexpr uint64_t kLoggedChangeBytes = 100;

// What a command does about a change that could not be undone from the history.
enum class OnLoss {
  kRefuse,  // It writes nothing. This is the default.
  kIgnore,  // It neither looks for a loss, nor works in batches to avoid one.
};

// Returns why the change log may not keep `bytes` of changes at `path` long enough to undo them, or
// "".
absl::StatusOr<std::string> WhyHistoryCannotKeep(Connection* connection, const std::string& path,
                                                 uint64_t bytes);

// Moves `connection` to the server whose history of the subtree at `path` reaches back furthest,
// unless the current server's already reaches the revision or the time in `needed`. Histories
// differ because a repaired or added server has none of the earlier changes. The candidates are the
// endpoints and, for an administrator, all members.
absl::Status PreferLongestHistory(Connection* connection, const std::string& path,
                                  const HistoryStart& needed = {});

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_HISTORY_REACH_H_
