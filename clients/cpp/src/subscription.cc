#include "subscription.h"

#include <algorithm>
#include <string>

namespace pando::client {

Subscription::Subscription(v1::AddWatch add) : request(std::move(add)) {
  for (const v1::WatchTarget& target : request.targets())
    with_data_count_ += target.with_data() ? 1 : 0;
  if (with_data_count_ == static_cast<size_t>(request.targets_size())) return;
  for (const v1::WatchTarget& target : request.targets()) {
    if (target.with_data()) with_data_.emplace(target.kind(), target.path());
  }
}

bool Subscription::WantsData(const v1::WatchEvent& event) const {
  if (with_data_.empty()) return with_data_count_ > 0;
  const auto parent_of = [](const std::string& path) {
    return path.substr(0, std::max<size_t>(path.rfind('/'), 1));
  };
  std::string path = event.path();
  if (with_data_.contains({v1::WATCH_KIND_NODE, path})) return true;
  if (event.kind() == v1::EVENT_KIND_CREATED &&
      with_data_.contains({v1::WATCH_KIND_CHILDREN, parent_of(path)})) {
    return true;
  }
  while (!with_data_.contains({v1::WATCH_KIND_SUBTREE, path})) {
    if (path.size() <= 1 || path[0] != '/') return false;
    path = parent_of(path);
  }
  return true;
}

void ReadyCallback::Post() {
  if (is_posted_.exchange(true)) return;
  worker_->Post([self = shared_from_this()] {
    self->is_posted_ = false;
    const std::lock_guard lock(self->mutex_);
    const std::function<void()> callback = self->callback_;  // a copy, because it may call Drop
    if (callback) callback();
  });
}

void ReadyCallback::Drop() {
  const std::lock_guard lock(mutex_);
  callback_ = nullptr;
}

std::shared_ptr<Subscription> Subscribe(v1::WatchTarget target, bool send_initial) {
  v1::AddWatch add;
  *add.add_targets() = std::move(target);
  add.set_send_initial(send_initial);
  return std::make_shared<Subscription>(std::move(add));
}

}  // namespace pando::client
