#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/doctor/checks.h"
#include "cli/doctor/usage.h"
#include "cli/doctor/wording.h"
#include "cli/subtree/sizes.h"
#include "cli/subtree/sorted_tree.h"

namespace pando::cli::doctor {
namespace {

using subtree::SubtreeSize;

constexpr size_t kListedDepthMax = 8;

// The largest subtrees by one measure. A subtree that is nine tenths one child is left to that
// child: otherwise the list would be one path and its ancestors.
class Ranking {
 public:
  Ranking(size_t count, uint64_t SubtreeSize::*measure)
      : measure_(measure), largest_(count, measure) {}

  // REQUIRES: each subtree comes after its descendants.
  void Add(const SubtreeSize& size) {
    if (size.path == "/") return;
    const auto depth = static_cast<size_t>(std::count(size.path.begin(), size.path.end(), '/'));
    const uint64_t own = size.*measure_;
    const uint64_t largest_child = std::exchange(largest_child_[depth], 0);
    largest_child_[depth - 1] = std::max(largest_child_[depth - 1], own);
    if (largest_child * 10 < own * 9) largest_.Add(size);
  }
  std::vector<SubtreeSize> Sorted() const { return largest_.Sorted(); }

 private:
  uint64_t SubtreeSize::*const measure_;
  subtree::LargestSizes largest_;
  std::array<uint64_t, kListedDepthMax + 1> largest_child_{};  // by the depth of the parent
};

Listing SubtreeListing(const std::vector<SubtreeSize>& sizes, const char* key, const char* title) {
  Listing listing = {key, title, Table({{"NODES", true}, {"DATA", true}, {"PATH"}}), Json::array()};
  for (const SubtreeSize& size : sizes) {
    listing.table.Add({absl::StrCat(size.nodes), BytesText(size.bytes), ShortText(size.path)});
    listing.rows.push_back({{"path", size.path}, {"nodes", size.nodes}, {"bytes", size.bytes}});
  }
  return listing;
}

}  // namespace

void ListSubtrees(Connection* connection, size_t count, Report* report) {
  Ranking by_nodes(count, &SubtreeSize::nodes);
  Ranking by_bytes(count, &SubtreeSize::bytes);
  subtree::SortedTree tree;
  absl::Status read = subtree::ReadTree(connection, "/", subtree::ReadOptions(), &tree);
  if (read.ok()) {
    read = subtree::ForEachSize(&tree, kListedDepthMax, [&](const SubtreeSize& size) {
      by_nodes.Add(size);
      by_bytes.Add(size);
    });
  }
  const auto note_gap = [&](std::string reason, const char* advice) {
    report->unchecked.push_back({{kSubtreesCheck}, {}, std::move(reason), advice, false});
  };
  constexpr char kReadAll[] = "Give the credential of the superuser, who may read everything.";
  if (!read.ok()) {
    const bool denied = connection->refusal().reason == "PERMISSION_DENIED";
    return note_gap(absl::StrCat(read.message()), denied ? kReadAll : kRunAgainLater);
  }
  if (tree.unreadable > 0) {
    note_gap("the sizes are incomplete: " + subtree::UnreadableText(tree), kReadAll);
  }
  report->listings.push_back(
      SubtreeListing(by_nodes.Sorted(), "subtrees_by_nodes", "Subtrees with most nodes"));
  report->listings.push_back(
      SubtreeListing(by_bytes.Sorted(), "subtrees_by_bytes", "Subtrees with most data"));
}

}  // namespace pando::cli::doctor
