#include "watch/pending_events.h"

#include <algorithm>

namespace pando::watch {

void PendingEvents::FinishEvent() {
  auto& matches = events_.matches;
  auto& ids = events_.ids;
  model::WatchEvents::Match& last = matches.back();
  last.end = static_cast<uint32_t>(ids.size());
  if (matches.size() > 1) {
    const model::WatchEvents::Match& before = matches[matches.size() - 2];
    if (std::equal(ids.begin() + before.begin, ids.begin() + before.end, ids.begin() + last.begin,
                   ids.end())) {
      ids.resize(last.begin);
      last = before;
    }
  }
  if (ids.size() <= ids_max_) return;
  too_long_ = true;
  ids.clear();
  matches.clear();
}

}  // namespace pando::watch
