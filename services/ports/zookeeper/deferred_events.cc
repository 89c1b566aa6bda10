#include "zookeeper/deferred_events.h"

#include <algorithm>

namespace pando::zookeeper {

void DeferredEvents::Add(const WatchTable::Firing& firing, model::Revision revision,
                         std::string_view frame) {
  const auto continues = [&firing](const Run& run) {
    const bool same_acl = firing.acl == nullptr ? !run.acl : run.acl == *firing.acl;
    return same_acl && run.watchers == firing.watchers;
  };
  if (runs_.empty() || !continues(runs_.back())) {
    runs_.push_back({.watchers = firing.watchers, .begin = end_});
    if (firing.acl != nullptr) runs_.back().acl = *firing.acl;
  }
  ++end_.events;
  end_.bytes += frame.size();
  copies_bytes_ += frame.size() * firing.watchers.size();
  Run& run = runs_.back();
  run.end = end_;
  run.revision = revision;
  run.frames.append(frame);
}

void DeferredEvents::CatchUp(WatcherId watcher, Position* position,
                             absl::FunctionRef<void(Events)> send) const {
  for (const Run& run : runs_) {
    if (run.end.events <= position->events) continue;
    if (!std::binary_search(run.watchers.begin(), run.watchers.end(), watcher)) continue;
    const Position from = position->events > run.begin.events ? *position : run.begin;
    send({.acl = run.acl ? &*run.acl : nullptr,
          .revision = run.revision,
          .frames = std::string_view{run.frames}.substr(from.bytes - run.begin.bytes),
          .count = run.end.events - from.events});
  }
  *position = end_;
}

void DeferredEvents::Distribute(absl::FunctionRef<void(WatcherId)> visit) {
  for (const Run& run : runs_) {
    for (const WatcherId watcher : run.watchers) visit(watcher);
  }
  runs_.clear();
  copies_bytes_ = 0;
}

bool DeferredEvents::full() const {
  return runs_.size() >= kRunsMax || copies_bytes_ >= kCopiesBytesMax ||
         (!runs_.empty() && end_.bytes - runs_.front().begin.bytes >= kBytesMax);
}

}  // namespace pando::zookeeper
