// Tree: the nodes in memory, as encoded records. It maintains names, children and usage counters;
// what a record means is up to the machine.
//
// Designed for a million nodes: a node is one block of memory with its name and encoded record
// behind it, and only a node that has had a child has a directory.
//
//   Node       [directory *][sizes][name …][record …]
//   Directory  counters, usage of everything below, and the children by name
//
// The block of a large node begins with a shared pointer to itself. Its bytes never change, so
// replies and changes refer to its data, and keep the block after the node has left the tree.
//
// The usage of a subtree is updated with each change, in every directory on the way to the root, so
// that reading it needs no walk.
//
// Lookups are finger searches: they start at the deepest node that they share with the previous
// one. A command looks up one node and its parent many times, and a load inserts siblings in a row.
//
// Not thread-safe, not even for lookups. A Node pointer is valid until that node is next changed or
// erased.
#ifndef PANDO_TREE_TREE_H_
#define PANDO_TREE_TREE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"
#include "base/rope.h"
#include "codec/record.h"
#include "model/memory.h"
#include "model/node.h"
#include "model/shared_bytes.h"
#include "model/usage.h"

namespace pando::tree {

class Directory;

class Node {
 public:
  std::string_view name() const { return {bytes(), name_bytes_}; }
  // The record, as encoded by codec::EncodeNode.
  std::string_view value() const { return {bytes() + name_bytes_, value_bytes_}; }
  codec::NodeRecord record() const;
  size_t data_bytes() const { return value_bytes_ - head_bytes_; }
  bool is_large() const { return data_bytes() >= base::kSharedBytesMin; }
  // Returns the data of `record`, which is this node's. Only that of a small node is copied.
  model::SharedBytes ShareData(const codec::NodeRecord& record) const {
    return is_large() ? model::SharedBytes(*record.data, owner()) : model::SharedBytes(record.data);
  }
  codec::AclId acl() const { return codec::AclOfNode(value()); }
  // Null if the node has never had a child.
  const Directory* directory() const { return directory_.get(); }
  model::Stat stat() const { return stat(record()); }
  // The same for a caller that has decoded the record already.
  model::Stat stat(const codec::NodeRecord& record) const;
  // Of the node and everything below it.
  model::Usage usage() const;

  static Node* Make(std::string_view name, std::string_view value);
  static void Free(Node* node);

 private:
  friend class Tree;
  Node() = default;
  ~Node() = default;

  using Owner = std::shared_ptr<const void>;

  // REQUIRES: is_large().
  const Owner& owner() const { return reinterpret_cast<const Owner*>(this)[-1]; }
  const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }
  char* bytes() { return reinterpret_cast<char*>(this + 1); }

  std::unique_ptr<Directory> directory_;
  uint32_t value_bytes_ = 0;
  uint32_t name_bytes_ : 24 = 0;
  uint32_t head_bytes_ : 8 = 0;  // This is the part of the record before the data.
};

// A node that was taken out of the tree. It has no directory.
struct FreeNode {
  void operator()(Node* node) const { Node::Free(node); }
};
using DetachedNode = std::unique_ptr<Node, FreeNode>;

// The memory of a node whose name and record have `bytes`, with its entry in its parent.
constexpr size_t NodeHeapBytes(size_t bytes) { return model::HeapBytes(sizeof(Node) + bytes) + 24; }

// A child of a directory. `node` is replaced when the size of its record changes; its name stays
// the same. `abbreviated_key` is eight bytes of the name as a number. It decides most comparisons
// without reading the node, which would be a cache miss: a search has one or two misses instead of
// ten.
struct ChildRef {
  mutable uint64_t abbreviated_key;
  mutable Node* node;
};

// The children of a directory, ordered by the bytes of their names.
class Children {
 public:
  struct ByName {
    using is_transparent = void;
    // Reads a B-tree node's few cache lines in order, and mispredicts one branch instead of
    // several.
    using absl_btree_prefer_linear_node_search = std::true_type;
    struct SearchKey {
      uint64_t abbreviated_key;
      std::string_view name;
    };
    static std::string_view Name(const ChildRef& child) { return child.node->name(); }
    static std::string_view Name(const SearchKey& key) { return key.name; }
    template <class A, class B>
    bool operator()(const A& a, const B& b) const {
      return a.abbreviated_key != b.abbreviated_key ? a.abbreviated_key < b.abbreviated_key
                                                    : Name(a) < Name(b);
    }
  };
  using const_iterator = absl::btree_set<ChildRef, ByName>::const_iterator;

  bool empty() const { return refs_.empty(); }
  size_t size() const { return refs_.size(); }
  // Of all names together.
  size_t name_bytes() const { return name_bytes_; }
  const_iterator begin() const { return refs_.begin(); }
  const_iterator end() const { return refs_.end(); }
  const_iterator find(std::string_view name) const;
  // The first child whose name is at least `name`, and the first whose name is greater.
  const_iterator lower_bound(std::string_view name) const;
  const_iterator upper_bound(std::string_view name) const;

 private:
  friend class Directory;
  friend class Tree;

  // REQUIRES: no child has this node's name.
  const_iterator Insert(Node* node);
  void Erase(const_iterator child);
  // Shortens the shared prefix so that `name` has it too, and recomputes all keys.
  void ShareWith(std::string_view name);

  ByName::SearchKey MakeSearchKey(std::string_view name) const;
  // Compares `name` with the prefix that all names share: negative, 0 or positive. REQUIRES: not
  // empty.
  int CompareWithShared(std::string_view name) const;

  absl::btree_set<ChildRef, ByName> refs_;
  size_t name_bytes_ = 0;
  // Length of a prefix that all names share; the abbreviated keys are the bytes after it. It only
  // shrinks while there is a child.
  uint32_t shared_bytes_ = 0;
  uint32_t costly_shrinks_ = 0;  // those that recomputed the keys of many children
};

class Directory {
 public:
  ~Directory();
  const codec::DirectoryRecord& record() const { return record_; }
  // False between the insertion of the first child and that of the directory's own record. The
  // record is all zero until then.
  bool has_record() const { return has_record_; }
  const Children& children() const { return children_; }
  // Of everything below the node, without the node itself.
  const model::Usage& descendant_usage() const { return descendant_usage_; }

 private:
  friend class Tree;
  codec::DirectoryRecord record_;
  bool has_record_ = false;
  model::Usage descendant_usage_;
  Children children_;
};

// The memory of a directory, with the first node of its B-tree.
inline constexpr size_t kDirectoryHeapBytes = model::HeapBytes(sizeof(Directory)) + 16;

class Tree {
 public:
  Tree() = default;
  ~Tree();
  Tree(const Tree&) = delete;
  Tree& operator=(const Tree&) = delete;

  // Returns null if there is no such node. `path` may be malformed.
  const Node* Find(std::string_view path) const { return FindMutable(path); }

  // Returns the node's parent, and the root for the root. REQUIRES: the node exists.
  const Node& ParentOf(std::string_view path) const;

  // Returns the longest part of `path` that is the path of a node; empty if there is none.
  std::string_view ExistingPrefix(std::string_view path) const;

  // Inserts the node or replaces its record; its directory is kept. The replaced node is moved to
  // `*replaced`, unless that is null. Returns the new node. REQUIRES: its parent exists.
  const Node* PutNode(std::string_view path, std::string_view value,
                      DetachedNode* replaced = nullptr);
  // Replaces the record of `node` without a lookup. Returns false, and does nothing, if that would
  // change the size of the record or of the data, which has `data_bytes` in `value`, or if the
  // node is large.
  bool TryOverwrite(const Node& node, std::string_view value, size_t data_bytes);
  // The same as PutNode with a node that was taken from `path`, without copying it.
  void Restore(std::string_view path, DetachedNode node);
  // REQUIRES: the node exists and has neither children nor a directory record.
  DetachedNode EraseNode(std::string_view path);
  // Erases nodes and frees them, adjacent siblings in one pass over their directory. REQUIRES:
  // `paths` are those of all ephemeral nodes of one session, in ascending order.
  //
  // `on_leaf` is called for each node before it is freed. It may take the path and the node, but
  // must not use the tree. `on_parent` is called after each run of siblings, with their number. It
  // may look up nodes and put directories, but usages are only right again at the end.
  struct Leaf {
    std::string& path;
    DetachedNode& node;
    const codec::NodeRecord& record;
    codec::AclId parent_acl;
  };
  using LeafVisitor = absl::FunctionRef<void(const Leaf& leaf)>;
  using ParentVisitor = absl::FunctionRef<void(std::string_view parent, int64_t erased)>;
  void EraseLeaves(std::span<std::string> paths, LeafVisitor on_leaf, ParentVisitor on_parent);
  // REQUIRES: the node exists.
  void PutDirectory(std::string_view path, const codec::DirectoryRecord& record);
  // REQUIRES: the node exists and has a directory record but no children.
  void EraseDirectory(std::string_view path);

  // Usage of the subtree at `path`; zero if there is no such node.
  model::Usage UsageOf(std::string_view path) const;
  // Returns the usage of the subtrees at the root and at each existing node on the way to `path`,
  // which must be valid.
  std::vector<model::Usage> UsagesAlong(std::string_view path) const;
  // An estimate of the memory that all nodes and directories take.
  size_t heap_bytes() const { return heap_bytes_; }

 private:
  // One node on the way from the root.
  struct Link {
    Node** slot;        // where its parent points to it; moves when a sibling comes or goes
    size_t path_bytes;  // the length of its path; 0 for the root

    Node* node() const { return *slot; }
  };
  // The nodes that exist on the way to a path, from the root on. Valid until the next lookup.
  struct Trail {
    std::span<const Link> links;
    bool complete = false;  // the last one is the node of that path

    Node* last() const { return links.back().node(); }
    std::span<const Link> above_last() const { return links.first(links.size() - 1); }
  };

  class DeferredUsage;

  Trail Descend(std::string_view path) const {
    if (path.size() == finger_.back().path_bytes && !path.empty() && path == finger_path_) {
      return {finger_, true};
    }
    return Search(path);
  }
  Trail Search(std::string_view path) const;
  Node* FindMutable(std::string_view path) const;
  // Puts `node` at `path`, to which `trail` leads. Returns the node that was there, or null.
  DetachedNode Attach(const Trail& trail, std::string_view path, Node* node);
  DetachedNode Detach(Node* node);
  // Erases the children of `parent` with which `*paths` begins, and removes them from `*paths`.
  // Returns the change in usage, which is not counted yet.
  model::Usage EraseSiblings(Node* parent, std::string_view parent_path,
                             std::span<std::string>* paths, LeafVisitor on_leaf);
  Directory* DirectoryOf(Node* node);
  void DropIfUnused(Node* node);
  // Adds `change`, the change in usage of a node, to the directories of its ancestors.
  static void Count(std::span<const Link> ancestors, const model::Usage& change);

  Node* root_ = nullptr;
  size_t heap_bytes_ = 0;
  // The nodes of the first components of finger_path_; at least the root.
  mutable std::vector<Link> finger_ = {{&root_, 0}};
  mutable std::string finger_path_;
};

}  // namespace pando::tree

#endif  // PANDO_TREE_TREE_H_
