#include "io/shared_namespaces.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace pando::io {

bool SharedNamespaces::View::Refresh() {
  if (shared_ == nullptr) return false;
  const base::MutexLock lock(&shared_->mutex_);
  if (seen_ == shared_->generation_) return false;
  seen_ = shared_->generation_;
  namespaces_ = shared_->namespaces_;
  return true;
}

void SharedNamespaces::Publish(std::shared_ptr<const model::Namespaces> namespaces) {
  const base::MutexLock lock(&mutex_);
  namespaces_ = std::move(namespaces);
  ++generation_;
}

model::Error SharedNamespaces::TryAddWatches(const model::Namespace& space, int64_t count) {
  const base::MutexLock lock(&mutex_);
  int64_t& watches = watches_[space.id];
  const int64_t max = space.limits.watches_max;
  if (max != 0 && watches + count > max) {
    return {.reason = model::Reason::kQuotaExceeded,
            .path = space.path,
            .detail = absl::StrCat("the namespace ", space.path, " may have ", max,
                                   " watches on a server, and has ", watches, " on this one")};
  }
  watches += count;
  return {};
}

void SharedNamespaces::AddWatches(model::NamespaceId space, int64_t count) {
  const base::MutexLock lock(&mutex_);
  if ((watches_[space] += count) == 0) watches_.erase(space);
}

int64_t SharedNamespaces::watches(model::NamespaceId space) const {
  const base::MutexLock lock(&mutex_);
  const auto found = watches_.find(space);
  return found == watches_.end() ? 0 : found->second;
}

}  // namespace pando::io
