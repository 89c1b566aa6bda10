#include "cli/subtree/sorted_tree.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/read_file.h"
#include "base/status.h"
#include "cli/connection/walk.h"
#include "cli/files/files.h"
#include "cli/output/output.h"
#include "cli/output/progress.h"
#include "cli/subtree/dump_parser.h"
#include "cli/subtree/namespaces.h"
#include "cli/subtree/node.h"
#include "cli/subtree/path_order.h"
#include "cli/subtree/reads.h"
#include "cli/subtree/walk_entry.h"

namespace pando::cli::subtree {
namespace {

// Yields one node for each path.
class NodeReader {
 public:
  explicit NodeReader(SortedTree* tree) : records_(&tree->nodes) { Advance(); }

  // Null after the last.
  Node* node() { return node_ ? &*node_ : nullptr; }
  const absl::Status& status() const { return records_.status(); }

  void Advance() {
    node_.reset();
    while (!node_ && records_.Next()) {
      // Duplicates are skipped, because an unreadable node may have been discovered in two ways.
      if (previous_ == records_.path()) continue;
      previous_ = records_.path();
      base::Reader reader(records_.value());
      node_ = DecodeNode(records_.path(), &reader);
    }
  }

 private:
  Spool::Reader records_;
  std::optional<std::string> previous_;
  std::optional<Node> node_;
};

// GapFinder finds the unreadable nodes. A walk omits them, but not their readable descendants. So
// they show up as missing ancestors, or as children that a parent counts but the walk lacks.
class GapFinder {
 public:
  GapFinder(Connection* connection, const ReadOptions& options, SortedTree* tree)
      : connection_(connection), options_(options), tree_(*tree) {}

  // `system_children`: how many children of the topmost node were left out on purpose.
  absl::Status Run(int64_t system_children) {
    PANDO_RETURN_IF_ERROR(ForEachNode(&tree_, [&](Node node) {
      if (node.path.empty()) node.children_count -= system_children;
      return Take(node);
    }));
    while (!open_.empty()) PANDO_RETURN_IF_ERROR(Close());
    return found_.ForEach([&](const std::string& path, const std::string&) {
      return tree_.Add({.path = path, .unreadable = true});
    });
  }

 private:
  struct Parent {
    std::string path;
    int64_t missing_children = 0;
  };

  absl::Status Take(const Node& node) {
    while (!open_.empty() && !IsBelow(node.path, open_.back().path)) PANDO_RETURN_IF_ERROR(Close());
    while (!node.path.empty() && (open_.empty() || !IsChild(node.path, open_.back().path))) {
      const size_t end = open_.empty() ? 0 : node.path.find('/', open_.back().path.size() + 1);
      Open(node.path.substr(0, end), 0);
      ++tree_.unreadable;
      PANDO_RETURN_IF_ERROR(Found(open_.back().path));
    }
    const bool deepest =
        options_.depth_max > 0 && open_.size() == static_cast<size_t>(options_.depth_max);
    Open(node.path, deepest ? 0 : node.children_count);
    return absl::OkStatus();
  }

  void Open(std::string path, int64_t children) {
    if (!open_.empty()) --open_.back().missing_children;
    open_.push_back({std::move(path), children});
  }

  absl::Status Close() {
    const Parent parent = std::move(open_.back());
    open_.pop_back();
    if (parent.missing_children <= 0) return absl::OkStatus();
    tree_.unreadable += static_cast<uint64_t>(parent.missing_children);
    return NameChildren(parent.path);
  }

  absl::Status NameChildren(const std::string& parent) {
    if (!options_.with_unreadable && !tree_.unreadable_example.empty()) return absl::OkStatus();
    absl::Status added;
    const absl::Status listed = ForEachUnreadableChild(
        connection_, AbsolutePath(tree_.top, parent), [&](const std::string& name) {
          added = Found(parent + "/" + name);
          return added.ok() && options_.with_unreadable;
        });
    // If the list is refused, the parent has changed since the walk.
    return listed.ok() || !connection_->refusal().reason.empty() ? added : listed;
  }

  absl::Status Found(const std::string& path) {
    if (tree_.unreadable_example.empty()) tree_.unreadable_example = AbsolutePath(tree_.top, path);
    return options_.with_unreadable ? found_.Add(path, "") : absl::OkStatus();
  }

  Connection* const connection_;
  const ReadOptions& options_;
  SortedTree& tree_;
  std::vector<Parent> open_;  // the last node and its ancestors
  Spool found_;
};

absl::Status CheckNoPathRepeats(SortedTree* tree) {
  std::optional<std::string> previous_path;
  std::string previous_value;
  return tree->nodes.ForEach([&](const std::string& path, const std::string& value) {
    if (previous_path == path) {
      base::Reader first(previous_value);
      base::Reader second(value);
      return absl::InvalidArgumentError(absl::StrCat("line ", DecodeNode(path, &second).line, ": ",
                                                     AbsolutePath(tree->top, path), " is in line ",
                                                     DecodeNode(path, &first).line, " already"));
    }
    previous_path = path;
    previous_value = value;
    return absl::OkStatus();
  });
}

absl::Status FinishDump(DumpParser* parser, SortedTree* tree) {
  PANDO_RETURN_IF_ERROR(parser->Finish());
  tree->top = parser->top();
  tree->origin = parser->origin();
  tree->unreadable = static_cast<uint64_t>(parser->unreadable());
  return CheckNoPathRepeats(tree);
}

}  // namespace

absl::Status SortedTree::Add(const Node& node) {
  std::string value;
  base::Writer writer(&value);
  EncodeNode(node, &writer);
  return nodes.Add(node.path, value);
}

bool IsWanted(const SortedTree& tree, const ReadOptions& options, std::string_view path) {
  if (options.depth_max > 0 && std::count(path.begin(), path.end(), '/') > options.depth_max)
    return false;
  return options.with_system || tree.top != "/" || !tree.origin.root.empty() || path.empty() ||
         !IsSystemPath(path);
}

absl::Status TakeNode(Node node, const v1::WalkEntry* entry, const ReadOptions& options,
                      SortedTree* tree) {
  if (node.unreadable) {
    if (tree->unreadable++ == 0) tree->unreadable_example = AbsolutePath(tree->top, node.path);
    if (node.lost) ++tree->lost;
    return options.with_unreadable ? tree->Add(node) : absl::OkStatus();
  }
  if (!options.with_data) node.data.reset();
  if (!options.with_acl) node.acl.clear();
  if (!node.kind) tree->kinds_known = false;
  if (HidesHashes(node.acl)) ++tree->hidden_hashes;
  if (options.consume) {
    PANDO_RETURN_IF_ERROR(entry != nullptr ? options.consume(*entry, node)
                                           : options.consume(EntryOf(tree->top, node), node));
    node.data.reset();
    node.acl.clear();
  }
  return tree->Add(node);
}

absl::Status ReadTree(Connection* connection, const std::string& top, const ReadOptions& options,
                      SortedTree* tree) {
  tree->top = top;
  tree->origin.root = connection->options().root;
  if (options.with_namespaces) {
    absl::StatusOr<Origin> origin = ReadOrigin(connection, top);
    if (!origin.ok()) return origin.status();
    tree->origin = *std::move(origin);
  }
  v1::WalkRequest request;
  request.set_path(top);
  request.set_max_depth(options.depth_max);
  request.set_without_data(!options.with_data);
  request.set_with_acl(options.with_acl);
  std::optional<Progress> progress;
  if (options.show_progress) progress.emplace(/*total=*/0);
  int64_t system_children = 0;
  const auto take = [&](const v1::WalkEntry& entry) -> absl::Status {
    Node node = NodeOf(top, entry);
    if (!IsWanted(*tree, options, node.path)) {
      system_children = 1;
      return absl::OkStatus();
    }
    if (node.path.empty()) tree->origin.cluster = ClusterIdText(connection->cluster());
    if (progress) progress->Step(static_cast<uint64_t>(node.data_length));
    return TakeNode(std::move(node), &entry, options, tree);
  };
  const absl::Status walked = Walk(connection, request, take, &tree->revision);
  if (options.may_be_missing && connection->refusal().reason == "NO_NODE") return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(walked);
  return GapFinder(connection, options, tree).Run(system_children);
}

absl::Status ReadDump(const std::string& file, SortedTree* tree) {
  Progress progress(/*total=*/0);
  DumpParser parser([&](const Node& node) {
    progress.Step(node.data ? node.data->size() : 0);
    if (HidesHashes(node.acl)) ++tree->hidden_hashes;
    return tree->Add(node);
  });
  absl::Status parsed;
  const absl::Status read =
      ReadInParts(file, [&](std::string_view bytes) { return parsed = parser.Feed(bytes); });
  if (parsed.ok() && !read.ok()) return absl::InvalidArgumentError(read.message());
  if (parsed.ok()) parsed = FinishDump(&parser, tree);
  if (!absl::IsInvalidArgument(parsed)) return parsed;
  return base::Annotate(parsed, base::FileDisplayName(file));
}

absl::Status ReadDumpText(std::string_view text, SortedTree* tree) {
  DumpParser parser([tree](const Node& node) { return tree->Add(node); });
  PANDO_RETURN_IF_ERROR(parser.Feed(text));
  return FinishDump(&parser, tree);
}

absl::Status ForEachNode(SortedTree* tree, const std::function<absl::Status(Node)>& take) {
  NodeReader reader(tree);
  for (; reader.node() != nullptr; reader.Advance()) {
    PANDO_RETURN_IF_ERROR(take(std::move(*reader.node())));
  }
  return reader.status();
}

absl::Status ForEachPair(SortedTree* a, SortedTree* b,
                         const std::function<absl::Status(Node*, Node*)>& take) {
  NodeReader of_a(a);
  NodeReader of_b(b);
  for (;;) {
    PANDO_RETURN_IF_ERROR(of_a.status());
    PANDO_RETURN_IF_ERROR(of_b.status());
    Node* in_a = of_a.node();
    Node* in_b = of_b.node();
    if (in_a == nullptr && in_b == nullptr) return absl::OkStatus();
    if (in_a != nullptr && in_b != nullptr && in_a->path != in_b->path) {
      (PathBefore(in_a->path, in_b->path) ? in_b : in_a) = nullptr;
    }
    PANDO_RETURN_IF_ERROR(take(in_a, in_b));
    if (in_a != nullptr) of_a.Advance();
    if (in_b != nullptr) of_b.Advance();
  }
}

std::string NodesText(uint64_t count) {
  return absl::StrCat(count, count == 1 ? " node" : " nodes");
}

std::string UnreadableText(const SortedTree& tree) {
  const char* const cause = tree.lost == 0 ? "you may not read "
                            : tree.lost == tree.unreadable
                                ? "the history lacks the data or ACL of "
                                : "the history lacks, or you may not read, ";
  const std::string text = cause + NodesText(tree.unreadable);
  if (tree.unreadable_example.empty()) return text;
  return text + (tree.unreadable == 1 ? ", " : ", such as ") + tree.unreadable_example;
}

}  // namespace pando::cli::subtree
