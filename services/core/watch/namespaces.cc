// Watches in namespaces: how they are counted, and how they end when their client loses access.
//
// Events are filtered one by one (Streams::Select), so nothing here is needed to keep them from
// outsiders. A watch ends so that its client knows that it gets no more.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "acl/membership.h"
#include "acl/permission.h"
#include "base/check.h"
#include "watch/streams.h"

namespace pando::watch {

// --- Counting ---------------------------------------------------------------------------------

model::Error Streams::Reserve(const Stream& stream,
                              const std::vector<model::WatchTarget>& targets) {
  const bool beyond_limit =
      stream.purpose == model::StreamPurpose::kWaiter || acl::IsSuper(stream.identities);
  absl::btree_map<model::NamespaceId, int64_t> counts;
  for (const model::WatchTarget& target : targets) {
    if (const model::Namespace* space = namespaces_->Of(target.path)) ++counts[space->id];
  }
  for (auto next = counts.begin(); next != counts.end(); ++next) {
    if (beyond_limit) {
      sink_->AddWatches(next->first, next->second);
      continue;
    }
    model::Error error = sink_->TryAddWatches(*namespaces_->Find(next->first), next->second);
    if (error.ok()) continue;
    for (auto done = counts.begin(); done != next; ++done) {
      sink_->AddWatches(done->first, -done->second);
    }
    return error;
  }
  return {};
}

model::Error Streams::CheckQuota(model::StreamId stream,
                                 const std::vector<model::WatchTarget>& targets) {
  model::Error error = Reserve(*streams_.at(stream), targets);
  if (!error.ok()) return error;
  for (const model::WatchTarget& target : targets) {
    if (const model::Namespace* space = namespaces_->Of(target.path))
      sink_->AddWatches(space->id, -1);
  }
  return {};
}

void Streams::Tally(const Stream& stream, Watch::Target* target) {
  const model::Namespace* space = namespaces_->Of(target->watch.path);
  target->space = space == nullptr ? model::NamespaceId() : space->id;
  if (target->space) ++tallies_[{target->space, stream.id}];
}

void Streams::Release(const Stream& stream, model::NamespaceId space) {
  const auto found = tallies_.find({space, stream.id});
  CHECK(found != tallies_.end());
  if (--found->second == 0) tallies_.erase(found);
  sink_->AddWatches(space, -1);
}

// --- Changes of the namespaces ----------------------------------------------------------------

// The watches in a removed namespace go on, and are counted under an id that is not
// used again.
void Streams::SetNamespaces(std::shared_ptr<const model::Namespaces> namespaces) {
  const std::shared_ptr<const model::Namespaces> before =
      std::exchange(namespaces_, std::move(namespaces));
  ++kept_version_;
  absl::btree_set<model::StreamId> affected;
  bool created = false;
  for (const auto& space : namespaces_->all()) {
    const model::Namespace* old = before->Find(space->id);
    if (old == nullptr || (old != space.get() && old->members != space->members)) {
      EndWatchesAbove(old, space.get(), &affected);
    }
    created = created || old == nullptr;
    if (created || old == space.get() || old->members == space->members) continue;
    for (auto next = tallies_.lower_bound({space->id, {}});
         next != tallies_.end() && next->first.first == space->id; ++next) {
      const Stream* stream = Find(next->first.second);
      if (stream != nullptr &&
          acl::RoleIn(*space, stream->identities) == model::NamespaceRole::kNone) {
        affected.insert(stream->id);
      }
    }
  }
  for (const auto& old : before->all()) {
    if (namespaces_->Find(old->id) == nullptr) EndWatchesAbove(old.get(), nullptr, &affected);
  }
  if (created) {
    for (const auto& [id, stream] : streams_) {
      if (!stream->is_internal() && !stream->watches.empty()) affected.insert(id);
    }
  }
  for (const model::StreamId id : affected) {
    Stream& stream = *Find(id);
    // A waiter has one small watch, so it is reviewed here and stays live. If thousands of waiters
    // lagged at once, each would replay all changes, and a lock would reach its next holder late.
    const bool is_live_waiter =
        stream.purpose == model::StreamPurpose::kWaiter && stream.phase == Phase::kLive;
    if (is_live_waiter && !stream.watches.empty() &&
        ReviewWatch(stream, *stream.watches.begin()->second).ok()) {
      continue;
    }
    Review(stream);
  }
}

void Streams::EndWatchesAbove(const model::Namespace* before, const model::Namespace* after,
                              absl::btree_set<model::StreamId>* affected) {
  const std::string& top = (after != nullptr ? after : before)->path;
  if (!sink_->HasOlderNode(top)) return;
  index_.FindWatchersOf(top, &found_);
  for (const TargetIndex::Targets* targets : found_) {
    for (const auto& [place, watch] : *targets) {
      const model::WatchTarget& target = watch->targets[place.target - watch->number].watch;
      const Stream* stream = Find(place.stream);
      if (stream == nullptr || stream->purpose != model::StreamPurpose::kClient ||
          target.kind != model::WatchTarget::Kind::kSubtree) {
        continue;
      }
      const auto admits = [stream](const model::Namespace* space) {
        return space == nullptr ||
               acl::RoleIn(*space, stream->identities) != model::NamespaceRole::kNone;
      };
      if (admits(before) == admits(after)) continue;
      watch->denial = std::make_unique<model::Error>(
          admits(before) ? acl::CheckRole(*after, model::NamespaceRole::kRead, stream->identities)
                         : model::Error{.reason = model::Reason::kCompacted,
                                        .path = top,
                                        .detail = "the caller may now read a namespace whose "
                                                  "changes the watch has left out: read the state "
                                                  "again",
                                        .oldest = applied_ + 1});
      affected->insert(stream->id);
    }
  }
}

void Streams::MarkInternal() {
  for (const model::StreamId id : internal_) {
    Stream& stream = *Find(id);
    if (stream.phase == Phase::kLive && stream.cursor < applied_) WriteMark(stream);
  }
}

// A stream may have too many watches for one call. It lags until all are reviewed, so that its
// progress does not pass events which one of them has been denied.
void Streams::Review(Stream& stream) {
  stream.reviewed = model::WatchId();
  if (stream.phase == Phase::kLive) Advance(stream, applied_);
  if (stream.phase == Phase::kLive || stream.phase == Phase::kReading) ScheduleRefill(stream);
}

Streams::RefillResult Streams::ReviewWatches(Stream& stream, size_t* budget) {
  std::optional<model::WatchId>& reviewed = stream.reviewed;
  for (--*budget;;) {
    const auto next = stream.watches.upper_bound(*reviewed);
    if (next == stream.watches.end()) break;
    if (*budget == 0) return RefillResult::kBudgetExhausted;
    const model::WatchId id = next->first;
    reviewed = id;
    *budget -= std::min(*budget, next->second->targets.size());
    model::Error error = ReviewWatch(stream, *next->second);
    if (error.ok()) error = CheckKept(*next->second);
    if (error.ok()) continue;
    RemoveWatch(stream, id);
    const model::WatchEnded ended{id, std::make_shared<model::Error>(std::move(error))};
    if (!sink_->Write(stream.id, ended)) {
      SetPhase(stream, Phase::kBlocked);
      return RefillResult::kStopped;
    }
  }
  reviewed.reset();
  return EndIfEmpty(stream) ? RefillResult::kStopped : RefillResult::kCaughtUp;
}

model::Error Streams::ReviewWatch(const Stream& stream, Watch& watch) {
  if (watch.denial != nullptr) return *watch.denial;
  const model::Namespace* entered = nullptr;
  for (Watch::Target& target : watch.targets) {
    const model::Namespace* space = target.ended ? nullptr : namespaces_->Of(target.watch.path);
    if (space == nullptr) continue;
    if (std::exchange(entered, space) != space) {
      model::Error error = acl::CheckRole(*space, model::NamespaceRole::kRead, stream.identities);
      if (!error.ok()) return error;
    }
    if (target.space == space->id) continue;
    if (target.space) Release(stream, target.space);
    Tally(stream, &target);
    sink_->AddWatches(target.space, 1);
  }
  return {};
}

}  // namespace pando::watch
