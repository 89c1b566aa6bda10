// What one command has done to a subtree, so that it can be taken back without the writes of other
// clients.
//
// The history does not mark the writes of a command. They are told by their revisions, and by their
// author, which has no session.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_COMMAND_CHANGES_H_
#define PANDO_CLIENTS_CLI_SUBTREE_COMMAND_CHANGES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/subtree/node.h"
#include "pando/v1/history.pb.h"

namespace pando::cli::subtree {

struct RevisionRange {
  int64_t first = 0;
  int64_t last = 0;  // 0: the range has no end
};

// The text is "FIRST..LAST" or "FIRST..".
absl::StatusOr<RevisionRange> ParseRevisionRange(const std::string& text);
std::string RevisionRangeText(const RevisionRange& range);

// Invariant: it has the command's last change of each node, by the node's relative path.
class CommandChanges {
 public:
  struct Change {
    int64_t revision = 0;     // the node's modify_revision was at most this afterwards
    int64_t acl_version = 0;  // the node's afterwards
    bool deletes = false;
    bool is_unreadable = false;  // this client could not read the node afterwards
  };

  // With a `range`, the changes are from the history, which lacks those of the nodes that this
  // client could not read. Without one, this process has made them and knows them all.
  explicit CommandChanges(std::optional<RevisionRange> range = {}) : range_(range) {}

  const std::optional<RevisionRange>& range() const { return range_; }

  // REQUIRES: the changes of a node are added in their order.
  void Add(const std::string& path, const Change& change) { changes_[path] = change; }
  size_t size() const { return changes_.size(); }
  bool Contains(const std::string& path) const { return changes_.contains(path); }

  // Returns true if the node at `path` is to become what it was before the command: if it is as the
  // command has left it, or if it is missing and the command has deleted a node below it. `present`
  // is null if the node does not exist.
  bool IsToBeTakenBack(const std::string& path, const Node* present) const;

 private:
  std::optional<RevisionRange> range_;
  std::map<std::string, Change> changes_;
};

// Returns the author of the change at `revision`, or nullopt if this client sees none.
absl::StatusOr<std::optional<v1::Author>> AuthorAt(Connection* connection, int64_t revision);

// Returns true if the change may be one of a command that has this author, or any if it is nullopt.
bool MayBeOfCommand(const v1::HistoryEntry& entry, const std::optional<v1::Author>& author);

// Calls `take` for each change at and below `top` of the command that has written in `range`, and
// has made its last write at the end of that. The changes have their previous nodes, but no data.
absl::Status ForEachChangeOfCommand(Connection* connection, const std::string& top,
                                    const RevisionRange& range,
                                    const std::function<void(const v1::HistoryEntry&)>& take);

absl::StatusOr<CommandChanges> ReadCommandChanges(Connection* connection, const std::string& top,
                                                  const RevisionRange& range);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_COMMAND_CHANGES_H_
