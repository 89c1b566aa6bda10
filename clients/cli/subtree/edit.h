// EditNode: changes a node's data in the user's editor.
//
// The data is written only if the node is still the one that was read, at the same version.
// Whenever an edit is not written, its file stays, and the error names it.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_EDIT_H_
#define PANDO_CLIENTS_CLI_SUBTREE_EDIT_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "pando/v1/common.pb.h"

namespace pando::cli::subtree {

struct EditOptions {
  std::string path;
  // Accepts data that is not text, and keeps a line end that the editor has added at the end.
  bool exact = false;
};

struct Edited {
  bool changed = false;
  v1::Stat stat;
};

// Runs $VISUAL, $EDITOR or vi, as a command of the shell. REQUIRES: called by the main thread.
absl::StatusOr<Edited> EditNode(const ConnectionOptions& ensemble, const EditOptions& options);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_EDIT_H_
