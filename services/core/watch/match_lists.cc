#include "watch/match_lists.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace pando::watch {
namespace {

// The buffer of ids is kept for the next revision, up to this many.
constexpr size_t kSpareIdsMax = 1'024;

}  // namespace

void MatchLists::BeginEvent() {
  FinishEvent();
  matches_.push_back({.begin = static_cast<uint32_t>(ids_.size())});
}

void MatchLists::FinishEvent() {
  if (matches_.empty()) return;
  model::WatchEvents::Match& last = matches_.back();
  last.end = static_cast<uint32_t>(ids_.size());
  if (matches_.size() > 1) {
    const model::WatchEvents::Match& before = matches_[matches_.size() - 2];
    if (std::equal(ids_.begin() + before.begin, ids_.begin() + before.end,
                   ids_.begin() + last.begin, ids_.end())) {
      ids_.resize(last.begin);
      last = before;
    }
  }
  if (ids_.size() <= ids_max_) return;
  too_long_ = true;
  ids_.clear();
  matches_.clear();
}

bool MatchLists::MoveTo(model::WatchEvents* out) {
  FinishEvent();
  out->matches = std::move(matches_);
  matches_.clear();
  out->ended = std::exchange(ended_, {});
  out->ids = ids_;
  ids_.clear();
  if (ids_.capacity() > kSpareIdsMax) ids_.shrink_to_fit();
  return !std::exchange(too_long_, false);
}

}  // namespace pando::watch
