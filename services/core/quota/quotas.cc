#include "quota/quotas.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "model/path.h"

namespace pando::quota {
namespace {

// Removes the first component from `*path`, and returns it without its slash.
std::string_view TakeComponent(std::string_view* path) {
  const std::string_view name = path->substr(1, path->find('/', 1) - 1);
  path->remove_prefix(1 + name.size());
  return name;
}

int64_t DepthOf(std::string_view path) { return std::ranges::count(path, '/'); }

}  // namespace

std::vector<Quotas::Branch*> Quotas::Along(std::string_view path) const {
  std::vector<Branch*> along;
  for (const Branch* at = &root_; !path.empty(); at = along.back()) {
    const auto child = at->children.find(TakeComponent(&path));
    if (child == at->children.end()) break;
    along.push_back(child->second.get());
  }
  return along;
}

bool Quotas::Has(std::string_view path) const {
  const std::vector<Branch*> along = Along(path);
  return !along.empty() && along.back()->top == path;
}

std::vector<std::string_view> Quotas::Of(std::string_view path) const {
  std::vector<std::string_view> paths;
  for (const Branch* branch : Along(path)) {
    if (!branch->top.empty()) paths.push_back(branch->top);
  }
  std::reverse(paths.begin(), paths.end());
  return paths;
}

std::string_view Quotas::InnermostOf(std::string_view path) const {
  const std::vector<Branch*> along = Along(path);
  if (along.empty() || !along.back()->children.empty()) return {};
  return along.back()->top;
}

uint64_t Quotas::OuterQuotasMax(uint64_t nodes) const {
  // No two quotas that apply to the same node are at the same depth.
  return empty() ? 0 : std::min(count_, nodes * (count_by_depth_.size() - 1));
}

void Quotas::Put(std::string_view path, const Limits& limits) {
  CHECK(path != "/");
  Branch* at = &root_;
  for (std::string_view rest = path; !rest.empty();) {
    std::unique_ptr<Branch>& child = at->children[std::string(TakeComponent(&rest))];
    if (child == nullptr) child = std::make_unique<Branch>();
    at = child.get();
  }
  if (at->top.empty()) {
    ++count_;
    ++count_by_depth_[DepthOf(path)];
  }
  at->top = path;
  at->limits = limits;
}

void Quotas::Erase(std::string_view path) {
  std::vector<Branch*> along = Along(path);
  if (along.empty() || along.back()->top != path) return;
  const std::string top = std::exchange(along.back()->top, {});  // `path` may be a view of it
  --count_;
  if (const int64_t depth = DepthOf(top); --count_by_depth_[depth] == 0) {
    count_by_depth_.erase(depth);
  }
  for (path = top; !along.empty() && along.back()->top.empty() && along.back()->children.empty();
       path = model::ParentPath(path)) {
    along.pop_back();
    (along.empty() ? &root_ : along.back())->children.erase(model::LastName(path));
  }
}

std::string_view Quotas::Exceeded(std::string_view path, int64_t nodes, int64_t bytes,
                                  UsageAbove usage_above, bool only_nearest) const {
  const std::vector<Branch*> along = Along(path);
  int64_t levels = DepthOf(path) - std::ssize(along);
  for (auto branch = along.rbegin(); branch != along.rend(); ++branch, ++levels) {
    if ((*branch)->top.empty()) continue;
    const Limits& limits = (*branch)->limits;
    const model::Usage usage = usage_above(levels);
    // The new nodes that are within this subtree.
    const int64_t within = std::min(nodes, levels + 1);
    const bool too_many =
        within > 0 && limits.nodes_max && usage.nodes + within > *limits.nodes_max;
    const bool too_much = bytes > 0 && limits.bytes_max && usage.bytes + bytes > *limits.bytes_max;
    if (too_many || too_much) return (*branch)->top;
    if (only_nearest) break;
  }
  return {};
}

}  // namespace pando::quota
