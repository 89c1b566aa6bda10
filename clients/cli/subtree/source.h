// Reads a subtree as it is, as it was, or from a backup.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_SOURCE_H_
#define PANDO_CLIENTS_CLI_SUBTREE_SOURCE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/subtree/sorted_tree.h"
#include "cli/subtree/typed_time.h"

namespace pando::cli::subtree {

// At most one of the first three fields is set. Without any, it is the present.
struct Moment {
  int64_t revision = 0;     // the state after this revision
  int64_t time_ms = 0;      // the state before the changes of this time, by the leader's clock
  std::string backup = {};  // the name of a file
  // True for a time with milliseconds, like those that the history shows. Such a time is meant to
  // identify one change.
  bool names_change = false;
  std::string interpretation = {};  // for a time: a sentence that says how its text was read

  bool is_present() const { return revision == 0 && time_ms == 0 && backup.empty(); }
};

// Accepts a revision, or a past time in one of the forms of typed_time.h.
absl::StatusOr<Moment> ParseMoment(const std::string& text,
                                   const std::optional<absl::TimeZone>& local = LocalZone());

// Fails if the revision of `moment` looks like a mistyped Unix time: it is close to the present as
// a time, and far from the ensemble's revision.
absl::Status CheckIsNoUnixTime(Connection* connection, const Moment& moment);

// Returns a revision at which the node at `path`, or with `recursive` its subtree, was in the state
// of `moment`. Moves `connection` to a server that has the changes since then. Fails if
// `moment.names_change` is set and several changes have its time. REQUIRES: `moment` is a revision
// or a time.
absl::StatusOr<int64_t> RevisionOf(Connection* connection, const std::string& path, bool recursive,
                                   const Moment& moment);

// As ReadTree. For a backup, it uses only the root of `connection`, and makes no call.
absl::Status ReadTreeAt(Connection* connection, const std::string& top, const Moment& moment,
                        const ReadOptions& options, SortedTree* tree);

// Fails if the caller may not read the node that was at `path` at `revision`. A list of changes
// leaves such a node out, as if it had never existed.
absl::Status CheckPastIsVisible(Connection* connection, const std::string& path, int64_t revision);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_SOURCE_H_
