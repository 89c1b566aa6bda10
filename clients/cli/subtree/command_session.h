// CommandSession: the session of one bulk command. It makes each write happen exactly once, and it
// is the author by which the history tells the command's changes from those of everybody else.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_COMMAND_SESSION_H_
#define PANDO_CLIENTS_CLI_SUBTREE_COMMAND_SESSION_H_

#include <string>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/subtree/command_changes.h"
#include "pando/v1/history.pb.h"

namespace pando::cli::subtree {

class CommandSession {
 public:
  explicit CommandSession(Connection* connection) : connection_(*connection) {}
  ~CommandSession();
  CommandSession(const CommandSession&) = delete;
  CommandSession& operator=(const CommandSession&) = delete;

  // Gives the connection a session for writes at `top`, unless it has one. An application that has
  // used up its sessions must still be repairable, so at such a limit the command goes without one.
  // It then stops at the first lost response.
  absl::Status Open(const std::string& top);
  // Returns what names the command's changes, also those that are yet to come.
  const ChangeSelector& changes() const { return changes_; }
  // The same after the last write. Without a session, that gives the range its end.
  ChangeSelector FinalChanges() const;

 private:
  Connection& connection_;
  ChangeSelector changes_;
  bool is_owner_ = false;
};

bool IsBulkCommand(const v1::Author& author);
// An undo with a --client-name counts as any other bulk command.
bool IsUndoCommand(const v1::Author& author);
// Returns true for the command line and the console. Applications write in sessions of their own.
bool IsByHand(const v1::Author& author);
// Returns a text that is the same for all changes of one client. A session keeps its id when its
// client adds an identity or gets another address.
std::string AuthorKey(const v1::Author& author);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_COMMAND_SESSION_H_
