#include "cli/subtree/tree_drawing.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "model/path.h"

namespace pando::cli {
namespace {

size_t DepthOf(const std::string& path) {
  return path == "/" ? 0 : static_cast<size_t>(std::count(path.begin(), path.end(), '/'));
}

std::string_view ParentOf(const Json& node) {
  return model::ParentPath(node["path"].get_ref<const std::string&>());
}

struct Node {
  std::string path;
  bool readable = true;
};

// Adds the missing ancestors of `path` up to one of `nodes->back()`, topmost first.
void AddMissingAncestors(const std::string& path, std::vector<Node>* nodes) {
  for (size_t end = path.find('/', 1); end != path.npos; end = path.find('/', end + 1)) {
    const std::string ancestor = path.substr(0, end);
    if (!model::IsWithin(nodes->back().path, ancestor)) nodes->push_back({ancestor, false});
  }
}

// The nodes at `paths` with all their ancestors below the first, still in the order of PathBefore.
std::vector<Node> WithAncestors(const std::vector<std::string>& paths) {
  CHECK(!paths.empty());
  std::vector<Node> nodes = {{paths[0]}};
  for (size_t i = 1; i < paths.size(); ++i) {
    CHECK(model::IsWithin(paths[i], paths[0]));
    AddMissingAncestors(paths[i], &nodes);
    nodes.push_back({paths[i]});
  }
  return nodes;
}

}  // namespace

std::string DrawTree(const std::vector<std::string>& paths) {
  const std::vector<Node> nodes = WithAncestors(paths);
  const size_t top = DepthOf(nodes[0].path);
  // A node is its parent's last child if no later node of the same depth comes before a shallower
  // one. Seen from the end, open[d] is true if a later sibling at depth d was drawn.
  std::vector<bool> is_last(nodes.size());
  std::vector<bool> open;
  for (size_t i = nodes.size(); i-- > 0;) {
    const size_t depth = DepthOf(nodes[i].path) - top;
    if (open.size() <= depth) open.resize(depth + 1, false);
    is_last[i] = !open[depth];
    open.resize(depth + 1);
    open[depth] = true;
  }

  std::string text = nodes[0].path + "\n";
  std::vector<bool> line_below;  // for each depth: whether the branch continues further down
  for (size_t i = 1; i < nodes.size(); ++i) {
    const size_t depth = DepthOf(nodes[i].path) - top;
    CHECK(depth >= 1);
    line_below.resize(depth);
    for (size_t d = 1; d < depth; ++d) text.append(line_below[d - 1] ? "│   " : "    ");
    line_below[depth - 1] = !is_last[i];
    absl::StrAppend(&text, is_last[i] ? "└── " : "├── ",
                    std::string(model::LastName(nodes[i].path)),
                    nodes[i].readable ? "\n" : " (not readable)\n");
  }
  return absl::StrCat(text, "\n", nodes.size(), nodes.size() == 1 ? " node\n" : " nodes\n");
}

Json TreeJson(const std::vector<std::string>& paths) {
  const std::vector<Node> nodes = WithAncestors(paths);
  // Built from the leaves up: each node takes its children from the stack, so that no pointer into
  // a growing array is kept. `stack` holds finished siblings, the last one first.
  std::vector<Json> stack;
  for (size_t i = nodes.size(); i-- > 0;) {
    const std::string& path = nodes[i].path;
    Json json = {{"name", model::LastName(path)}, {"path", path}};
    if (!nodes[i].readable) json["readable"] = false;
    json["children"] = Json::array();
    while (!stack.empty() && ParentOf(stack.back()) == path) {
      json["children"].push_back(std::move(stack.back()));
      stack.pop_back();
    }
    stack.push_back(std::move(json));
  }
  CHECK(stack.size() == 1);
  return std::move(stack.front());
}

}  // namespace pando::cli
