// Draws a subtree, or returns it as nested JSON.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_TREE_DRAWING_H_
#define PANDO_CLIENTS_CLI_SUBTREE_TREE_DRAWING_H_

#include <string>
#include <vector>

#include "cli/output/output.h"

namespace pando::cli {

// `paths`: the topmost node and the nodes below it, in the order of PathBefore. A walk omits nodes
// that the client may not read, but not the nodes below them. Their missing ancestors are drawn as
// not readable. REQUIRES: not empty; all paths are within the first.
//
//   /apps
//   ├── db (not readable)
//   │   └── size
//   └── web
//       └── port
//
//   5 nodes
std::string DrawTree(const std::vector<std::string>& paths);

// {"name", "path", "children": [...]}, and "readable": false for a missing ancestor.
// REQUIRES: as above.
Json TreeJson(const std::vector<std::string>& paths);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_SUBTREE_TREE_DRAWING_H_
