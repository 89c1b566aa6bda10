// Converts between a Node and the entry of a Walk.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_WALK_ENTRY_H_
#define PANDO_CLIENTS_CLI_SUBTREE_WALK_ENTRY_H_

#include <string>

#include "cli/subtree/node.h"
#include "pando/v1/tree.pb.h"

namespace pando::cli::subtree {

Node NodeOf(const std::string& top, const v1::WalkEntry& entry);
Node NodeOf(const v1::Stat& stat);
// Has the path, the data and the Stat.
v1::WalkEntry EntryOf(const std::string& top, const Node& node);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_WALK_ENTRY_H_
