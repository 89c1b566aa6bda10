// These functions decide who gets into which part of the tree.
#ifndef PANDO_CLIENTS_CLI_SETUP_TREE_ACCESS_H_
#define PANDO_CLIENTS_CLI_SETUP_TREE_ACCESS_H_

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "cli/setup/site.h"

namespace pando::cli::setup {

// Asks for consent if a client may be using one of `paths` without the credentials of an
// application that has it. A client that only polls is not noticed if it has the credentials of
// another.
absl::Status ConfirmShuttingOut(Site* site, const std::set<std::string>& paths,
                                const Consent& consent);

// Makes `path` a namespace unless it is one, and admits the application `name` there, if that is
// not empty. A new namespace admits each application of the record that has this path.
absl::Status OpenNamespaceTo(Site* site, const std::string& path, const std::string& name);

// Gives the present password of the application `name` what the ACLs of its nodes grant to `old`.
absl::Status ReplaceDigestInAcls(Site* site, const std::string& name, const std::string& old);

// Nodes that an administrator has created below a read-only parent have inherited its ACL, which
// would keep the members of their namespace from writing. This opens those at and below `path`.
absl::Status OpenInheritedNodes(Site* site, const std::string& path);

// Leaves nothing that a stranger can change: the applications get their namespaces, each other
// subtree becomes a namespace without members, and the nodes above these become read-only.
absl::Status CloseTree(Site* site, const Consent& consent);
// Returns true if the folder has adopted the ensemble, and everyone can still change its root.
// Applications may then come without credentials, so they get no namespaces yet.
absl::StatusOr<bool> IsBeingAdopted(Site* site);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_TREE_ACCESS_H_
