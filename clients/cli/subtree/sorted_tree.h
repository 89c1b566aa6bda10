// SortedTree: a subtree at one revision, from an ensemble or a dump, that can be read in the order
// of its paths. A walk has no such order, and a dump may have been edited.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_SORTED_TREE_H_
#define PANDO_CLIENTS_CLI_SUBTREE_SORTED_TREE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/subtree/node.h"
#include "cli/subtree/origin.h"
#include "cli/subtree/spool.h"
#include "pando/v1/tree.pb.h"

namespace pando::cli::subtree {

struct SortedTree {
  absl::Status Add(const Node& node);

  std::string top;
  int64_t revision = 0;  // 0 for a dump
  Origin origin;         // has namespaces only if they were asked for
  Spool nodes;
  // Nodes that are known to exist and were not readable. There may be more below them.
  uint64_t unreadable = 0;
  uint64_t lost = 0;               // those of them that the history lacks
  std::string unreadable_example;  // may be empty
  uint64_t hidden_hashes = 0;      // nodes for which HidesHashes is true
  bool kinds_known = true;         // false: an old history or dump does not tell them
};

struct ReadOptions {
  bool with_data = false;
  bool with_acl = false;
  // Includes /zookeeper in a subtree at the root.
  bool with_system = false;
  int depth_max = 0;  // 0: all levels
  // Adds a Node for each unreadable one whose path can be found out.
  bool with_unreadable = false;
  bool with_namespaces = false;
  // A missing topmost node results in a tree without nodes, and not in NO_NODE.
  bool may_be_missing = false;
  bool show_progress = true;
  // Gets each readable node as it arrives, before its children. The tree then keeps neither data
  // nor ACLs.
  std::function<absl::Status(const v1::WalkEntry& entry, const Node& node)> consume;
};

// These two are for code that fills a SortedTree. IsWanted returns true if `options` ask for the
// node at the relative `path`. TakeNode adds the parts of a node that `options` ask for; `entry` is
// the node's entry in a Walk, or null.
bool IsWanted(const SortedTree& tree, const ReadOptions& options, std::string_view path);
absl::Status TakeNode(Node node, const v1::WalkEntry* entry, const ReadOptions& options,
                      SortedTree* tree);

// Has the errors of Walk.
absl::Status ReadTree(Connection* connection, const std::string& top, const ReadOptions& options,
                      SortedTree* tree);
// Reads and checks a whole dump; "-" is the standard input. INVALID_ARGUMENT: it cannot be read,
// or is malformed or truncated.
absl::Status ReadDump(const std::string& file, SortedTree* tree);
absl::Status ReadDumpText(std::string_view text, SortedTree* tree);

// Calls `take` for each node, right before its descendants. An error stops it.
absl::Status ForEachNode(SortedTree* tree, const std::function<absl::Status(Node)>& take);
// Like ForEachNode, for each path that either tree has, with null for the tree that lacks it.
// `take` may move from the nodes.
absl::Status ForEachPair(SortedTree* a, SortedTree* b,
                         const std::function<absl::Status(Node* in_a, Node* in_b)>& take);

// "1 node", "2 nodes".
std::string NodesText(uint64_t count);
// "you may not read 2 nodes, such as /a/b".
std::string UnreadableText(const SortedTree& tree);
// The warning for a tree without kinds_known.
inline constexpr char kUnknownKinds[] =
    "an older version of Pando did not tell containers and TTL nodes from persistent nodes; their "
    "copies will be persistent";

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_SORTED_TREE_H_
