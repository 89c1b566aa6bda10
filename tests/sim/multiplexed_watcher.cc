#include "sim/multiplexed_watcher.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <limits>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "sim/watcher.h"

namespace pando::sim {
namespace {

constexpr size_t kMultiplexedWatchesMax = 4;
// A new watch starts at most this many revisions in the past.
constexpr uint64_t kPastRevisionsMax = 30;

}  // namespace

// Is full at random.
class MultiplexedWatcher::Outbox : public io::MultiplexedStream {
 public:
  Outbox(MultiplexedWatcher* watcher, model::StreamId stream)
      : watcher_(watcher), stream_(stream) {}

  bool TryWrite(model::WatchOutput&& output) override {
    if (!HasRoom()) return false;
    Deliver(std::move(output));
    return true;
  }
  bool Write(model::WatchOutput output) override {
    Deliver(std::move(output));
    return HasRoom();
  }
  void Hurry(model::Revision) override {}
  void UpdateDone() override {}
  void End(model::Error) override { ended_ = true; }

  bool TakeFull() { return std::exchange(full_, false); }
  bool ended() const { return ended_; }

 private:
  bool HasRoom() {
    if (stream_ != watcher_->stream_) return true;
    full_ |= watcher_->rng_.Chance(30);
    return !full_;
  }
  // Deferred, because the Truth learns of a change right after the streams do.
  void Deliver(model::WatchOutput output) {
    watcher_->context_->schedule->After(
        base::Duration(0), [watcher = watcher_, stream = stream_, output = std::move(output)] {
          if (stream != watcher->stream_) return;
          std::visit([watcher](const auto& one) { watcher->On(one); }, output);
        });
  }

  MultiplexedWatcher* const watcher_;
  const model::StreamId stream_;
  bool full_ = false;
  bool ended_ = false;
};

void MultiplexedWatcher::Start() {
  Open();
  Act();
}

model::Revision MultiplexedWatcher::seen() const {
  if (!failed_.empty()) return {};
  model::Revision seen(std::numeric_limits<uint64_t>::max());
  for (const auto& [id, watch] : watches_) seen = std::min(seen, watch.check.seen());
  return seen;
}

void MultiplexedWatcher::Open() {
  server_ = context_->pick();
  incarnation_ = server_->incarnation();
  stream_ = model::StreamId(++context_->last_id);
  outbox_ = std::make_shared<Outbox>(this, stream_);
  server_->Post(io::MultiplexedOpen{stream_, outbox_, {}, {{"world", "anyone"}}});
  for (auto& [id, watch] : std::exchange(watches_, {})) {
    if (!watch.cancelled) failed_.push_back(std::move(watch.check));
  }
}

void MultiplexedWatcher::Act() {
  const bool gone = !server_->running() || server_->incarnation() != incarnation_;
  if (gone || outbox_->ended() || rng_.Chance(10)) {
    server_->Post(io::WatchClose{stream_});
    Open();
  } else if (outbox_->TakeFull()) {
    server_->Post(io::StreamDrained{stream_});
  }
  io::WatchUpdate update{.stream = stream_};
  for (WatchCheck& check : std::exchange(failed_, {})) Add(std::move(check), &update);
  const bool changes = !context_->quick && rng_.Chance(200);
  if (changes && watches_.size() < kMultiplexedWatchesMax) {
    WatchCheck check(context_->truth, Watcher::Some(&rng_), /*shares_events=*/true);
    const model::Revision last = context_->truth->last();
    check.SkipTo(last - rng_.Between(0, std::min(last.value(), kPastRevisionsMax)));
    Add(std::move(check), &update);
  } else if (changes) {
    const auto some = std::next(watches_.begin(), static_cast<int>(rng_.Below(watches_.size())));
    some->second.cancelled = true;
    update.cancel.push_back(some->first);
  }
  if (!update.add.empty() || !update.cancel.empty()) server_->Post(std::move(update));
  context_->schedule->After(std::chrono::milliseconds(100), [this] { Act(); });
}

void MultiplexedWatcher::Add(WatchCheck check, io::WatchUpdate* update) {
  const bool send_initial = rng_.Chance(150);
  update->add.push_back({.watch = ++last_watch_,
                         .targets = check.targets(),
                         .start_revision = send_initial ? model::Revision() : check.seen() + 1,
                         .send_initial = send_initial});
  watches_.emplace(last_watch_, Watch{.check = std::move(check), .send_initial = send_initial});
}

MultiplexedWatcher::Watch& MultiplexedWatcher::Find(model::WatchId id, bool started) {
  const auto found = watches_.find(id);
  if (found == watches_.end() || found->second.started != started) {
    FailInvariant(absl::StrCat("server ", server_->id().value(), " told of watch ", id.value(),
                               " out of order"));
  }
  return found->second;
}

void MultiplexedWatcher::On(const model::WatchProgress& progress) {
  for (auto& [id, watch] : watches_) {
    if (!watch.started || watch.check.seen() >= progress.revision) continue;
    watch.check.OnBatch(server_->id(), {.revision = progress.revision});
  }
}

void MultiplexedWatcher::On(const model::WatchEvents& events) {
  std::map<model::WatchId, model::StreamBatch::Selection> selections;
  for (size_t i = 0; i < events.matches.size(); ++i) {
    for (size_t id = events.matches[i].begin; id < events.matches[i].end; ++id) {
      selections[events.ids[id]].push_back(events.batch.selected[i]);
    }
  }
  for (const auto& [id, selected] : selections) {
    Find(id, /*started=*/true)
        .check.OnBatch(server_->id(), {events.batch.revision, events.batch.batch, selected});
  }
  On(model::WatchProgress{events.batch.revision});
}

void MultiplexedWatcher::On(const model::WatchInitial& initial) {
  std::vector<model::WalkResult::Node>& nodes = Find(initial.watch, /*started=*/false).initial;
  nodes.insert(nodes.end(), initial.part.nodes.begin(), initial.part.nodes.end());
}

void MultiplexedWatcher::On(const model::WatchStarted& started) {
  Watch& watch = Find(started.watch, /*started=*/false);
  watch.started = true;
  if (watch.send_initial) watch.check.OnInitialState(server_->id(), started.after, watch.initial);
  if (started.after != watch.check.seen()) FailInvariant("a watch started at another revision");
  On(model::WatchProgress{started.progress});
}

void MultiplexedWatcher::On(const model::WatchEnded& ended) {
  auto node = watches_.extract(ended.watch);
  if (node.empty()) FailInvariant("a watch ended twice");
  Watch& watch = node.mapped();
  if (watch.cancelled) return;
  if (ended.error == nullptr) FailInvariant("a watch ended without a reason");
  // Skips only what was compacted; the watch must continue right after that.
  if (ended.error->reason == model::Reason::kCompacted) {
    watch.check.SkipTo(std::max(watch.check.seen(), ended.error->oldest - 1));
  }
  failed_.push_back(std::move(watch.check));
}

}  // namespace pando::sim
