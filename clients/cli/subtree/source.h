// Reads a subtree as it is, as it was, or from a backup.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_SOURCE_H_
#define PANDO_CLIENTS_CLI_SUBTREE_SOURCE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/subtree/sorted_tree.h"

namespace pando::cli::subtree {

// At most one field is set. Without any, it is the present.
struct Moment {
  int64_t revision = 0;     // the state after this revision
  int64_t time_ms = 0;      // the state before the changes of this time, by the leader's clock
  std::string backup = {};  // the name of a file

  bool is_present() const { return revision == 0 && time_ms == 0 && backup.empty(); }
};

// Accepts a revision, a time of RFC 3339, or how long ago it was, such as "10m".
absl::StatusOr<Moment> ParseMoment(const std::string& text);

// As ReadTree. For a backup, it uses only the root of `connection`, and makes no call.
absl::Status ReadTreeAt(Connection* connection, const std::string& top, const Moment& moment,
                        const ReadOptions& options, SortedTree* tree);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_SOURCE_H_
