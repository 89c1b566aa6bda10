#include "pando/client/tree_cache.h"

#include <mutex>

#include "absl/strings/match.h"
#include "calls.h"
#include "core.h"
#include "errors.h"
#include "succession.h"
#include "tree_listener.h"

namespace pando::client {
namespace {

// `source`: a WalkEntry or a WatchEvent, whose data is taken.
template <class Source>
std::shared_ptr<const CachedNode> TakeNode(Source* source) {
  const v1::Stat& stat = source->stat();
  CachedNode node{.path = source->path(),
                  .data = std::nullopt,
                  .create_revision = stat.create_revision(),
                  .modify_revision = stat.modify_revision(),
                  .version = stat.version(),
                  .ephemeral_owner = stat.ephemeral_owner(),
                  .ctime_ms = stat.ctime_ms(),
                  .mtime_ms = stat.mtime_ms()};
  if (source->has_data()) node.data = std::move(*source->mutable_data());
  return std::make_shared<const CachedNode>(std::move(node));
}

}  // namespace

class TreeCache::State final : public Survivor {
 public:
  State(std::shared_ptr<Core> core, std::string path)
      : Survivor(std::move(core), "the cache of " + path), path_(std::move(path)) {}

 private:
  friend class TreeCache;

  void OnBegin() override {
    if (is_idle()) return;
    watch_ = Subscribe(WatchSubtree(path_), /*send_initial=*/true);
    // Events of a dropped watch can still arrive for a moment, and must be ignored.
    const auto is_current = [self = Share(this), watch = watch_.get()] {
      return self->watch_.get() == watch;
    };
    watch_->on_events = [this, is_current](std::vector<v1::WatchEvent> events) {
      if (is_current()) Apply(std::move(events));
    };
    watch_->on_end = [this, is_current](const absl::Status& why) {
      if (!is_current()) return;
      if (ReasonOf(why) != Reason::kPermissionDenied) return OnError(why);
      // A change has hidden a node. A new watch leaves it out, or is refused if it is the top node.
      SetSource(nullptr);
      OnBegin();
    };
    StartObjectWatch(session().get(), watch_, [this, is_current](const absl::Status& status) {
      if (!is_current()) return;
      if (!status.ok()) return OnError(status);
      Load();
    });
  }

  void OnEnd(const absl::Status& why) override {
    if (watch_) session()->Unwatch(std::exchange(watch_, nullptr));
    const std::lock_guard lock(mutex_);
    if (status_.ok()) status_ = why;
    for (const auto& listener : listeners_) listener->End(why);
  }

  void OnError(const absl::Status& why) {
    SetSource(nullptr);
    if (is_idle()) return;
    if (ReasonOf(why) == Reason::kCompacted) return OnBegin();
    if (!ShouldWatchAgain(why)) return End(why);
    if (IsDenial(why)) Denied(why);
    session()->Unwatch(std::exchange(watch_, nullptr));
    RetryLater(why, [self = Share(this)] { self->OnBegin(); });
  }

  void Load() {
    CachedNodes nodes;
    for (v1::WalkEntry& entry : std::exchange(watch_->initial, {}))
      nodes[entry.path()] = TakeNode(&entry);
    {
      const std::lock_guard lock(mutex_);
      if (!listeners_.empty()) Tell(Differences(tree_.nodes, nodes));
      tree_.nodes.swap(nodes);
      tree_.revision = watch_->start_revision - 1;
    }
    SetSource(session());
    Opened();
  }

  void Apply(std::vector<v1::WatchEvent> events) {
    std::vector<TreeChange> changes;
    const std::lock_guard lock(mutex_);
    for (v1::WatchEvent& event : events) {
      const auto found = tree_.nodes.find(event.path());
      std::shared_ptr<const CachedNode> before =
          found == tree_.nodes.end() ? nullptr : found->second;
      const bool is_delete = event.kind() == v1::EVENT_KIND_DELETED;
      if (before && is_delete) {
        tree_.nodes.erase(found);
        changes.push_back({std::exchange(before, nullptr), nullptr});
      }
      // An ACL change matters only if it makes the node readable. If one transaction has several,
      // only the last carries the data.
      const bool is_irrelevant =
          event.kind() == v1::EVENT_KIND_ACL_CHANGED &&
          ((before && before->modify_revision == event.stat().modify_revision()) ||
           (!event.has_data() && event.stat().data_length() > 0));
      if (is_delete || is_irrelevant) continue;
      changes.push_back({before, tree_.nodes[event.path()] = TakeNode(&event)});
    }
    tree_.revision = events.back().revision();
    Tell(changes);
  }

  void SetSource(std::shared_ptr<Core> source) {
    const std::lock_guard lock(mutex_);
    source_.swap(source);
  }

  // REQUIRES: mutex_ is held.
  void Tell(const std::vector<TreeChange>& changes) {
    for (const auto& listener : listeners_) listener->Put(changes);
  }

  const std::string path_;
  std::shared_ptr<Subscription> watch_;

  std::mutex mutex_;  // guards the rest
  TreeSnapshot tree_;
  std::shared_ptr<Core> source_;  // the session whose watch keeps tree_ up to date; null: none
  absl::Status status_;
  std::vector<std::shared_ptr<TreeListener>> listeners_;
};

absl::StatusOr<std::unique_ptr<TreeCache>> Session::Cache(std::string path, CallOptions options) {
  if (options.linearizable) {
    if (const auto synced = Sync(options); !synced.ok()) return synced.status();
  }
  std::unique_ptr<TreeCache> cache(
      new TreeCache(std::make_shared<TreeCache::State>(core_, std::move(path))));
  if (absl::Status status = cache->state_->Open(options.timeout); !status.ok()) return status;
  return cache;
}

TreeCache::~TreeCache() { Close(); }

std::shared_ptr<const CachedNode> TreeCache::Get(const std::string& path) const {
  const std::lock_guard lock(state_->mutex_);
  const auto found = state_->tree_.nodes.find(path);
  return found == state_->tree_.nodes.end() ? nullptr : found->second;
}

std::vector<std::shared_ptr<const CachedNode>> TreeCache::Children(const std::string& path) const {
  const std::string prefix = path == "/" ? path : path + "/";
  std::vector<std::shared_ptr<const CachedNode>> children;
  const std::lock_guard lock(state_->mutex_);
  const CachedNodes& nodes = state_->tree_.nodes;
  for (auto at = nodes.upper_bound(prefix);
       at != nodes.end() && absl::StartsWith(at->first, prefix);) {
    const size_t slash = at->first.find('/', prefix.size());
    if (slash == std::string::npos) {
      children.push_back((at++)->second);
    } else {
      // Skips the descendants of a child: '0' follows '/'.
      at = nodes.lower_bound(at->first.substr(0, slash) + '0');
    }
  }
  return children;
}

TreeSnapshot TreeCache::Snapshot() const {
  const std::lock_guard lock(state_->mutex_);
  return state_->tree_;
}

int64_t TreeCache::revision() const {
  const std::lock_guard lock(state_->mutex_);
  return state_->tree_.revision;
}

absl::Status TreeCache::status() const {
  const std::lock_guard lock(state_->mutex_);
  return state_->status_.ok() ? state_->status() : state_->status_;
}

bool TreeCache::is_stale() const {
  const std::lock_guard lock(state_->mutex_);
  const Core* const source = state_->source_.get();
  return !state_->status_.ok() || source == nullptr || source->is_behind();
}

void TreeCache::Listen(OnChange on_change, OnError on_error) {
  AddListener(std::move(on_change), std::move(on_error), /*from_nothing=*/false);
}

void TreeCache::Follow(OnChange on_change, OnError on_error) {
  AddListener(std::move(on_change), std::move(on_error), /*from_nothing=*/true);
}

void TreeCache::AddListener(OnChange on_change, OnError on_error, bool from_nothing) {
  const std::lock_guard lock(state_->mutex_);
  if (ReasonOf(state_->status_) == Reason::kClosed) return;
  const auto listener = std::make_shared<TreeListener>(std::move(on_change), std::move(on_error));
  if (from_nothing) listener->Put(Differences({}, state_->tree_.nodes));
  if (!state_->status_.ok()) listener->End(state_->status_);
  listener->Start();
  state_->listeners_.push_back(listener);
}

void TreeCache::Close() {
  std::vector<std::shared_ptr<TreeListener>> listeners;
  {
    const std::lock_guard lock(state_->mutex_);
    if (state_->status_.ok()) state_->status_ = Closed();
    listeners.swap(state_->listeners_);
  }
  state_->Close();
  // Waiting could deadlock on the session's thread or a listener's, because a listener may be
  // waiting for either.
  const bool wait = !TreeListener::IsListening() && !state_->original()->IsCurrent();
  for (const auto& listener : listeners) listener->Stop(wait);
}

}  // namespace pando::client
