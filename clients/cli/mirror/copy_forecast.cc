#include "cli/mirror/copy_forecast.h"

#include <string>

#include "cli/subtree/history_reach.h"
#include "model/path.h"

namespace pando::cli {

uint64_t LoggedBytesOfCopy(const Inventory& source, const Inventory& target,
                           const MirrorOptions& options) {
  const auto logged = [](const Inventory::value_type& node) {
    return node.first.size() + node.second.data_bytes + subtree::kLoggedChangeBytes;
  };
  uint64_t destroyed = 0;
  uint64_t written = 0;
  for (const auto& node : source) {
    if (!target.contains(node.first)) written += logged(node);
  }
  std::string replaced;  // The last node that is deleted with its subtree, and copied again.
  for (const auto& node : target) {
    const auto& [path, print] = node;
    const auto original = source.find(path);
    if (original == source.end()) {
      if (options.delete_extras) destroyed += logged(node);
      continue;
    }
    bool is_replaced = !replaced.empty() && model::IsWithin(path, replaced);
    if (!is_replaced && options.replace_ahead && path != "/") {
      // A write of other data or another ACL also raises a counter.
      Counters raised = print.counters;
      raised += {.version = print.data != original->second.data ? 1 : 0,
                 .acl_version = print.acl != original->second.acl ? 1 : 0};
      is_replaced = AnyAbove(raised, original->second.counters);
      if (is_replaced) replaced = path;
    }
    if (!is_replaced && print.data == original->second.data && print.acl == original->second.acl)
      continue;
    destroyed += logged(node);
    written += logged(*original);
  }
  return destroyed == 0 ? 0 : destroyed + written;
}

}  // namespace pando::cli
