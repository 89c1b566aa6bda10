#include "pando/client/watch.h"

#include <utility>

#include "core.h"
#include "errors.h"
#include "subscription.h"

namespace pando::client {
namespace {

v1::WatchTarget Target(std::string path, v1::WatchKind kind) {
  v1::WatchTarget target;
  target.set_path(std::move(path));
  target.set_kind(kind);
  target.set_with_data(true);
  return target;
}

}  // namespace

v1::WatchTarget WatchNode(std::string path) { return Target(std::move(path), v1::WATCH_KIND_NODE); }

v1::WatchTarget WatchChildren(std::string path) {
  return Target(std::move(path), v1::WATCH_KIND_CHILDREN);
}

v1::WatchTarget WatchSubtree(std::string path) {
  return Target(std::move(path), v1::WATCH_KIND_SUBTREE);
}

Watch::Watch(std::shared_ptr<Core> core, std::shared_ptr<Subscription> subscription)
    : core_(std::move(core)), subscription_(std::move(subscription)) {}

Watch::~Watch() { Close(); }

absl::StatusOr<v1::WatchEvent> Watch::Next() { return Taken(subscription_->events.Next()); }

absl::StatusOr<v1::WatchEvent> Watch::Next(std::chrono::milliseconds timeout) {
  return Taken(subscription_->events.Next(timeout));
}

absl::StatusOr<v1::WatchEvent> Watch::Next(const std::stop_token& stop) {
  return Taken(subscription_->events.Next(stop));
}

size_t Watch::size() const { return subscription_->events.size(); }

bool Watch::is_stale() const {
  return core_->is_behind() || subscription_->lagging || subscription_->events.has_ended();
}

const std::vector<v1::WalkEntry>& Watch::initial() const { return subscription_->initial; }

int64_t Watch::start_revision() const { return subscription_->start_revision; }

void Watch::Close() {
  core_->Unwatch(subscription_);
  if (subscription_->on_ready) subscription_->on_ready->Drop();
  subscription_->events.End(Closed());
}

absl::StatusOr<v1::WatchEvent> Watch::Taken(absl::StatusOr<v1::WatchEvent> event) {
  if (subscription_->lagging && subscription_->events.size() <= Subscription::kEventsMax / 2) {
    core_->Resume(subscription_);
  }
  return event;
}

}  // namespace pando::client
