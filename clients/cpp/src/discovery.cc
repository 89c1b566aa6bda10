#include "pando/client/discovery.h"

#include <algorithm>
#include <cstddef>

namespace pando::client {
namespace {

TreeCache::OnChange ForChildrenOf(const std::string& parent, Discovery::OnChange on_change) {
  return [parent, on_change = std::move(on_change)](const TreeChange& change) {
    const std::string& path = change.path();
    const size_t slash = path.rfind('/');
    if (path == parent || path.substr(0, std::max<size_t>(slash, 1)) != parent) return;
    std::optional<std::string> data;
    if (change.after) data = change.after->data.value_or("");
    on_change(path.substr(slash + 1), data);
  };
}

}  // namespace

absl::StatusOr<std::unique_ptr<Discovery>> Session::Discover(std::string path,
                                                             CallOptions options) {
  absl::StatusOr<std::unique_ptr<TreeCache>> cache = Cache(path, options);
  if (!cache.ok()) return cache.status();
  return std::unique_ptr<Discovery>(new Discovery(std::move(path), *std::move(cache)));
}

std::map<std::string, std::string> Discovery::Members() const {
  std::map<std::string, std::string> members;
  for (const auto& node : cache_->Children(path_)) {
    members[node->path.substr(node->path.rfind('/') + 1)] = node->data.value_or("");
  }
  return members;
}

void Discovery::Listen(OnChange on_change, TreeCache::OnError on_error) {
  cache_->Listen(ForChildrenOf(path_, std::move(on_change)), std::move(on_error));
}

void Discovery::Follow(OnChange on_change, TreeCache::OnError on_error) {
  cache_->Follow(ForChildrenOf(path_, std::move(on_change)), std::move(on_error));
}

}  // namespace pando::client
