#include "tree/tree.h"

#include <algorithm>
#include <cstring>
#include <new>

#include "base/check.h"
#include "base/prefetch.h"
#include "model/path.h"

namespace pando::tree {
namespace {

// Usage of one node, without its children.
model::Usage OwnUsage(const Node& node) {
  return {.nodes = 1, .bytes = static_cast<int64_t>(node.data_bytes())};
}

}  // namespace

// --- Node -------------------------------------------------------------------------------------

Node* Node::Make(std::string_view name, std::string_view value) {
  const size_t data_bytes = codec::DataOfNode(value).size();
  const size_t owner_bytes = data_bytes >= base::kSharedBytesMin ? sizeof(Owner) : 0;
  // This form of new keeps a large node off the huge pages of server/allocator.cc. A node lives
  // long, and would hold a whole page after its neighbours are gone.
  void* block =
      ::operator new(owner_bytes + sizeof(Node) + name.size() + value.size(), std::nothrow);
  CHECK(block != nullptr);
  if (owner_bytes > 0) new (block) Owner(block, [](void* unused) { ::operator delete(unused); });
  Node* node = new (static_cast<char*>(block) + owner_bytes) Node();
  node->name_bytes_ = name.size() & 0xff'ffff;
  node->head_bytes_ = static_cast<uint8_t>(value.size() - data_bytes);
  node->value_bytes_ = static_cast<uint32_t>(value.size());
  std::memcpy(node->bytes(), name.data(), name.size());
  std::memcpy(node->bytes() + name.size(), value.data(), value.size());
  return node;
}

void Node::Free(Node* node) {
  if (node->is_large()) {
    const Owner block = node->owner();
    node->owner().~Owner();
    return node->~Node();
  }
  node->~Node();
  ::operator delete(node);
}

codec::NodeRecord Node::record() const {
  codec::NodeRecord record;
  const bool decoded = codec::DecodeNode(value(), &record);
  CHECK(decoded);
  return record;
}

model::Stat Node::stat(const codec::NodeRecord& record) const {
  return codec::StatOf(record, directory_ ? &directory_->record() : nullptr);
}

model::Usage Node::usage() const {
  model::Usage usage = OwnUsage(*this);
  if (directory_) usage += directory_->descendant_usage();
  return usage;
}

// --- Children ---------------------------------------------------------------------------------

namespace {

// The eight bytes of `name` after the first `skipped`, padded with zeros, as a big-endian number:
// these numbers sort as the names do.
uint64_t AbbreviatedKey(std::string_view name, size_t skipped) {
  uint64_t key = 0;
  if (skipped < name.size()) name.copy(reinterpret_cast<char*>(&key), sizeof key, skipped);
  return __builtin_bswap64(key);
}

}  // namespace

Children::ByName::SearchKey Children::MakeSearchKey(std::string_view name) const {
  return {AbbreviatedKey(name, shared_bytes_), name};
}

int Children::CompareWithShared(std::string_view name) const {
  const std::string_view shared = refs_.begin()->node->name().substr(0, shared_bytes_);
  return name.substr(0, shared_bytes_).compare(shared);
}

// MakeSearchKey() assumes that `name` begins with the shared prefix. If it does not, the search
// finds a different name, and the comparison at the end rejects it.
Children::const_iterator Children::find(std::string_view name) const {
  if (refs_.empty()) return refs_.end();
  const ByName::SearchKey key = MakeSearchKey(name);
  // Loads and sequential names insert in order, so check the last child first.
  const const_iterator last = --refs_.end();
  if (!ByName()(key, *last)) return last->node->name() == name ? last : refs_.end();
  // The nodes of a session are deleted in order too.
  const const_iterator found =
      ByName()(*refs_.begin(), key) ? refs_.lower_bound(key) : refs_.begin();
  return found != refs_.end() && found->node->name() == name ? found : refs_.end();
}

Children::const_iterator Children::lower_bound(std::string_view name) const {
  const int order = refs_.empty() ? 1 : CompareWithShared(name);
  if (order != 0) return order < 0 ? refs_.begin() : refs_.end();
  return refs_.lower_bound(MakeSearchKey(name));
}

Children::const_iterator Children::upper_bound(std::string_view name) const {
  const int order = refs_.empty() ? 1 : CompareWithShared(name);
  if (order != 0) return order < 0 ? refs_.begin() : refs_.end();
  return refs_.upper_bound(MakeSearchKey(name));
}

Children::const_iterator Children::Insert(Node* node) {
  const std::string_view name = node->name();
  if (refs_.empty()) {
    shared_bytes_ = static_cast<uint32_t>(name.size());
    costly_shrinks_ = 0;
  } else if (CompareWithShared(name) != 0) {
    ShareWith(name);
  }
  name_bytes_ += name.size();
  const ChildRef child{AbbreviatedKey(name, shared_bytes_), node};
  const bool last = refs_.empty() || ByName()(*--refs_.end(), child);
  return refs_.insert(last ? refs_.end() : refs_.lower_bound(child), child);
}

void Children::Erase(const_iterator child) {
  name_bytes_ -= child->node->name().size();
  refs_.erase(child);
}

// Sequence numbers shorten the prefix once for each digit. Other names could do so once for each
// of 4,000 bytes, each time at the cost of all children; such a directory gives up its prefix.
void Children::ShareWith(std::string_view name) {
  constexpr size_t kFewChildren = 64;
  constexpr uint32_t kCostlyShrinksMax = 8;
  const std::string_view other = refs_.begin()->node->name();
  const auto differ = std::mismatch(name.begin(), name.end(), other.begin(), other.end());
  shared_bytes_ = static_cast<uint32_t>(differ.first - name.begin());
  if (refs_.size() > kFewChildren && ++costly_shrinks_ > kCostlyShrinksMax) shared_bytes_ = 0;
  for (const ChildRef& ref : refs_) {
    ref.abbreviated_key = AbbreviatedKey(ref.node->name(), shared_bytes_);
  }
}

Directory::~Directory() {
  for (const ChildRef& child : children_) Node::Free(child.node);
}

// --- Tree -------------------------------------------------------------------------------------

Tree::~Tree() {
  if (root_ != nullptr) Node::Free(root_);
}

Tree::Trail Tree::Search(std::string_view path) const {
  if (root_ == nullptr || !path.starts_with('/')) return {};
  if (path.size() == 1) return {std::span(finger_).first(1), true};
  const auto is_on_path = [&](const Link& link) {
    const size_t bytes = link.path_bytes;
    return (path.size() == bytes || (path.size() > bytes && path[bytes] == '/')) &&
           path.starts_with(std::string_view(finger_path_).substr(0, bytes));
  };
  // Usually the path is that of the finger, or of a sibling. Beyond these the search is binary,
  // because each step may compare a long path.
  size_t shared = finger_.size();
  if (!is_on_path(finger_[shared - 1]) && !is_on_path(finger_[--shared - 1])) {
    const auto links = std::span(finger_).first(shared - 1);
    shared = static_cast<size_t>(std::partition_point(links.begin(), links.end(), is_on_path) -
                                 links.begin());
  }
  size_t done = finger_[shared - 1].path_bytes;
  // The finger stays where it is for an ancestor: the next lookup is likely to return to it.
  if (done == path.size()) return {std::span(finger_).first(shared), true};

  finger_.resize(shared);
  finger_path_ = path;
  while (done < path.size()) {
    const Directory* directory = finger_.back().node()->directory();
    if (directory == nullptr) break;
    const size_t end = std::min(path.find('/', done + 1), path.size());
    const auto child = directory->children_.find(path.substr(done + 1, end - done - 1));
    if (child == directory->children_.end()) break;
    finger_.push_back({&child->node, end});
    done = end;
  }
  return {finger_, done == path.size()};
}

Node* Tree::FindMutable(std::string_view path) const {
  const Trail trail = Descend(path);
  return trail.complete ? trail.last() : nullptr;
}

const Node& Tree::ParentOf(std::string_view path) const {
  const Trail trail = Descend(path);
  CHECK(trail.complete);
  return trail.links.size() == 1 ? *root_ : *trail.above_last().back().node();
}

std::string_view Tree::ExistingPrefix(std::string_view path) const {
  const Trail trail = Descend(path);
  if (trail.links.empty()) return {};
  return path.substr(0, std::max<size_t>(trail.links.back().path_bytes, 1));
}

DetachedNode Tree::Detach(Node* node) {
  heap_bytes_ -= NodeHeapBytes(node->name().size() + node->value().size());
  return DetachedNode(node);
}

Directory* Tree::DirectoryOf(Node* node) {
  if (node->directory_ == nullptr) {
    node->directory_ = std::make_unique<Directory>();
    heap_bytes_ += kDirectoryHeapBytes;
  }
  return node->directory_.get();
}

void Tree::DropIfUnused(Node* node) {
  const Directory* directory = node->directory_.get();
  if (directory != nullptr && !directory->has_record_ && directory->children_.empty()) {
    node->directory_.reset();
    heap_bytes_ -= kDirectoryHeapBytes;
  }
}

model::Usage Tree::UsageOf(std::string_view path) const {
  const Node* node = Find(path);
  return node == nullptr ? model::Usage() : node->usage();
}

std::vector<model::Usage> Tree::UsagesAlong(std::string_view path) const {
  std::vector<model::Usage> usages;
  for (const Link& link : Descend(path).links) usages.push_back(link.node()->usage());
  return usages;
}

void Tree::Count(std::span<const Link> ancestors, const model::Usage& change) {
  for (const Link& ancestor : ancestors) {
    model::Usage& usage = ancestor.node()->directory_->descendant_usage_;
    usage += change;
    CHECK(usage.nodes >= 0);
    CHECK(usage.bytes >= 0);
  }
}

const Node* Tree::PutNode(std::string_view path, std::string_view value, DetachedNode* replaced) {
  Node* node = Node::Make(model::LastName(path), value);
  DetachedNode old = Attach(Descend(path), path, node);
  if (replaced != nullptr) *replaced = std::move(old);
  return node;
}

bool Tree::TryOverwrite(const Node& node, std::string_view value, size_t data_bytes) {
  if (node.value_bytes_ != value.size() || node.data_bytes() != data_bytes || node.is_large())
    return false;
  value.copy(const_cast<Node&>(node).bytes() + node.name_bytes_, value.size());
  return true;
}

void Tree::Restore(std::string_view path, DetachedNode node) {
  CHECK(node->name() == model::LastName(path));
  Attach(Descend(path), path, node.release());
}

DetachedNode Tree::Attach(const Trail& trail, std::string_view path, Node* node) {
  heap_bytes_ += NodeHeapBytes(node->name().size() + node->value().size());
  model::Usage change = OwnUsage(*node);
  if (trail.complete) {
    Node* old = trail.last();
    change -= OwnUsage(*old);
    Count(trail.above_last(), change);
    node->directory_ = std::move(old->directory_);
    *trail.links.back().slot = node;
    return Detach(old);
  }
  if (path == "/") {
    root_ = node;
    return nullptr;
  }
  CHECK(trail.links.size() == finger_.size());
  CHECK(finger_.back().path_bytes + 1 + node->name().size() == path.size());
  const auto child = DirectoryOf(trail.last())->children_.Insert(node);
  Count(trail.links, change);
  finger_.push_back({&child->node, path.size()});
  return nullptr;
}

DetachedNode Tree::EraseNode(std::string_view path) {
  const Trail trail = Descend(path);
  CHECK(trail.complete);
  Node* node = trail.last();
  CHECK(node->directory_ == nullptr);
  model::Usage change;
  change -= OwnUsage(*node);
  Count(trail.above_last(), change);
  if (node == root_) {
    root_ = nullptr;
  } else {
    finger_.pop_back();  // a node without children is the end of the finger
    Node* parent = finger_.back().node();
    Children& children = parent->directory_->children_;
    children.Erase(children.find(node->name()));
    DropIfUnused(parent);
  }
  return Detach(node);
}

// Counts changes in usage below a sequence of parents. A directory is updated once, when the
// sequence leaves its subtree, and not once for each parent below it.
class Tree::DeferredUsage {
 public:
  explicit DeferredUsage(Tree* tree) : tree_(tree) {}

  // `links` lead from the root to the parent.
  void Add(std::span<const Link> links, const model::Usage& change) {
    while (!pending_.empty() && (pending_.size() > links.size() ||
                                 pending_.back().node != links[pending_.size() - 1].node())) {
      CountLast();
    }
    for (const Link& link : links.subspan(pending_.size())) pending_.push_back({link.node(), {}});
    pending_.back().change += change;
  }
  void CountAll() {
    while (!pending_.empty()) CountLast();
  }

 private:
  struct Pending {
    Node* node;
    model::Usage change;
  };

  void CountLast() {
    Pending last = pending_.back();
    pending_.pop_back();
    if (!pending_.empty()) pending_.back().change += last.change;
    const Link link{&last.node, 0};
    Count({&link, 1}, last.change);
    tree_->DropIfUnused(last.node);
  }

  Tree* const tree_;
  std::vector<Pending> pending_;  // from the root on
};

void Tree::EraseLeaves(std::span<std::string> paths, LeafVisitor on_leaf, ParentVisitor on_parent) {
  DeferredUsage usage(this);
  std::string parent_path;
  while (!paths.empty()) {
    parent_path = model::ParentPath(paths.front());
    const Trail trail = Descend(parent_path);
    CHECK(trail.complete);
    finger_.resize(trail.links.size());
    const model::Usage change = EraseSiblings(trail.last(), parent_path, &paths, on_leaf);
    usage.Add(trail.links, change);
    on_parent(parent_path, -change.nodes);
  }
  usage.CountAll();
}

// Adjacent children leave the B-tree together: one by one, each would move its neighbours.
model::Usage Tree::EraseSiblings(Node* parent, std::string_view parent_path,
                                 std::span<std::string>* paths, LeafVisitor on_leaf) {
  const size_t name_at = parent_path == "/" ? 1 : parent_path.size() + 1;
  const codec::AclId parent_acl = parent->acl();
  Children& children = parent->directory_->children_;
  model::Usage change;
  // The children from `first` up to `next` are freed. No search may see them.
  auto first = children.end();
  auto next = first;
  codec::NodeRecord record;
  do {
    std::string& path = paths->front();
    *paths = paths->subspan(1);
    if (!paths->empty()) base::Prefetch(paths->front().data(), paths->front().size());
    const std::string_view name = std::string_view(path).substr(name_at);
    // If the next child has the same owner, it is this one. So its name, which may be long, is not
    // read.
    const model::SessionId owner = record.owner;
    if (next != children.end()) record = next->node->record();
    if (next == children.end() || record.owner != owner) {
      children.refs_.erase(first, next);
      first = next = children.find(name);
      CHECK(next != children.end());
      record = next->node->record();
    }
    CHECK(record.owner && next->node->name().size() == name.size());
    DetachedNode node = Detach((next++)->node);
    if (next != children.end()) {
      __builtin_prefetch(next->node);
      __builtin_prefetch(next->node->bytes() + name.size());
    }
    if (node->directory_ != nullptr) {
      CHECK(node->directory_->children_.empty());
      heap_bytes_ -= kDirectoryHeapBytes;
    }
    change -= {.nodes = 1, .bytes = static_cast<int64_t>(model::DataBytes(record.data))};
    children.name_bytes_ -= name.size();
    on_leaf({path, node, record, parent_acl});
  } while (!paths->empty() && model::ParentPath(paths->front()) == parent_path);
  children.refs_.erase(first, next);
  return change;
}

void Tree::PutDirectory(std::string_view path, const codec::DirectoryRecord& record) {
  Node* node = FindMutable(path);
  CHECK(node != nullptr);
  Directory* directory = DirectoryOf(node);
  directory->record_ = record;
  directory->has_record_ = true;
}

void Tree::EraseDirectory(std::string_view path) {
  Node* node = FindMutable(path);
  CHECK(node != nullptr && node->directory_ != nullptr);
  CHECK(node->directory_->has_record_);
  node->directory_->has_record_ = false;
  node->directory_->record_ = {};
  DropIfUnused(node);
}

}  // namespace pando::tree
