// Quotas: the limits of subtrees. The tree keeps their usage.
//
// All quotas between a node and the root apply to the node; in ZooKeeper only the nearest does. A
// check takes time linear in the length of the path.
//
// Not thread-safe.
#ifndef PANDO_QUOTA_QUOTAS_H_
#define PANDO_QUOTA_QUOTAS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "model/usage.h"
#include "quota/limits.h"

namespace pando::quota {

class Quotas {
 public:
  // Returns the present usage of the subtree whose top is `levels` above the changed node.
  using UsageAbove = absl::FunctionRef<model::Usage(int64_t levels)>;

  bool empty() const { return root_.children.empty(); }
  bool Has(std::string_view path) const;
  // The paths of the quotas that apply to the node at `path`, the nearest first. Valid until a
  // quota is erased.
  std::vector<std::string_view> Of(std::string_view path) const;
  // Returns the one of these that has no other quota below it; empty if there is none. All paths
  // within it have the same quotas.
  std::string_view InnermostOf(std::string_view path) const;
  // Returns at most how many quotas apply to any `nodes` nodes, apart from the nearest quota of
  // each node. It takes constant time.
  uint64_t OuterQuotasMax(uint64_t nodes) const;

  void Put(std::string_view path, const Limits& limits);
  // Has no effect if there is none.
  void Erase(std::string_view path);

  // Returns the path of a quota that forbids a change, or an empty view if none does. The change
  // adds `bytes` to `path`, and creates `nodes`: `path` itself and the missing parents above it, or
  // none if it exists. A change that adds nothing is always allowed, even above the limit.
  std::string_view Exceeded(std::string_view path, int64_t nodes, int64_t bytes,
                            UsageAbove usage_above, bool only_nearest = false) const;

 private:
  // A trie of the components of the quotas' paths. Every leaf has a quota.
  struct Branch {
    std::string top;  // the path of the quota's top node, which need not exist; empty: no quota
    Limits limits;
    absl::btree_map<std::string, std::unique_ptr<Branch>, std::less<>> children;
  };
  // Returns the branches of the first components of `path`, as far as they exist.
  std::vector<Branch*> Along(std::string_view path) const;

  Branch root_;
  uint64_t count_ = 0;
  // The number of quotas at each depth of the tree that has any.
  absl::btree_map<int64_t, uint64_t> count_by_depth_;
};

}  // namespace pando::quota

#endif  // PANDO_QUOTA_QUOTAS_H_
