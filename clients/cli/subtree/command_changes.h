// What one command has done to a subtree, so that it can be taken back without the writes of other
// clients.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_COMMAND_CHANGES_H_
#define PANDO_CLIENTS_CLI_SUBTREE_COMMAND_CHANGES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/subtree/node.h"
#include "pando/v1/history.pb.h"

namespace pando::cli::subtree {

// Selects the changes of a session, or those in a range of revisions. A range is what a command
// prints if it has no session. It is meant to stand for that
// command, so it leaves out expiries and the changes of applications' sessions.
struct ChangeSelector {
  // The id of a session is the revision that has opened it.
  static ChangeSelector OfSession(int64_t id) { return {.first = id + 1, .session = id}; }

  // Returns the request for a list that has the selected changes at and below `top`.
  v1::ListChangesRequest Request(const std::string& top) const;
  bool Selects(const v1::HistoryEntry& entry) const;

  int64_t first = 0;
  int64_t last = 0;  // 0: the range has no end
  int64_t session = 0;
};

// The text is "session:ID", "FIRST..LAST" or "FIRST..".
absl::StatusOr<ChangeSelector> ParseChangeSelector(const std::string& text);
std::string ChangeSelectorText(const ChangeSelector& selector);

struct CommandChanges {
  struct Change {
    int64_t revision = 0;     // afterwards, the node's modify_revision was at most this
    int64_t acl_version = 0;  // the node's ACL version afterwards
    bool deletes = false;
    bool is_unreadable = false;   // this client could not read the node afterwards
    bool is_only_of_acl = false;  // the command has changed nothing else of the node
  };

  bool HasDeleted(const std::string& path) const;
  // Returns true if the command has changed only the ACL of `present`, and nobody has changed that
  // since. The ACL then goes back alone, whoever has written the node's data.
  bool IsAclToBeTakenBack(const Node& present) const;
  // Returns true if the node at `path` should go back to its state before the command. That is the
  // case if the node is still as the command left it, if a client has only re-created it as a blank
  // parent, or if it is missing and the command has deleted a node below it. `present` is null if
  // the node does not exist.
  bool IsToBeTakenBack(const std::string& path, const Node* present) const;

  std::map<std::string, Change> last_changes;  // They are by the node's relative path.
  // ReadCommandChanges also sets the following, from the changes that this client may read.
  int64_t first_revision = 0;
  int64_t last_revision = 0;
  std::set<std::string> authors;  // as by AuthorKey
  bool only_deletes = true;
  bool is_of_rm = false;  // The author is `pando rm`, which does nothing but delete.
  // The path of a node that another client wrote after the command began, and that the command then
  // wrote too; or "".
  std::string contested;
};

// If the history has gaps, the result has all deletions of a command, but may lack other changes.
absl::StatusOr<CommandChanges> ReadCommandChanges(Connection* connection, const std::string& top,
                                                  const ChangeSelector& selector);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_COMMAND_CHANGES_H_
