#include "sim/tenant_watcher.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/overloaded.h"
#include "model/path.h"
#include "sim/access.h"

namespace pando::sim {

// The Outbox of a stream. Refuses writes at random, as if it were full.
class TenantWatcher::Watch : public io::MultiplexedStream,
                             public std::enable_shared_from_this<Watch> {
 public:
  static constexpr model::WatchId kId{1};

  // `start` is none for a watch that starts now, or with its initial state.
  Watch(TenantWatcher* owner, model::WatchTarget target, model::Revision start, bool send_initial)
      : context_(owner->context_),
        server_(owner->server_),
        who_(owner->identity_),
        target_(std::move(target)),
        send_initial_(send_initial),
        opened_at_(Applied()),
        rng_(owner->rng_.Next()) {
    if (start) seen_ = start - 1;
  }

  bool ended() const { return ended_; }
  bool TakeFull() { return std::exchange(full_, false); }

  // --- io::MultiplexedStream
  void End(model::Error error) override {
    ended_ = true;
    if (error.reason != model::Reason::kPermissionDenied) return;
    Later([this, applied = Applied()] { CheckDenial(applied); });
  }
  bool TryWrite(model::WatchOutput&& output) override {
    if (!HasRoom()) return false;
    Write(std::move(output));
    return true;
  }
  bool Write(model::WatchOutput output) override {
    std::visit(base::Overloaded{
                   [this](model::WatchProgress& mark) { OnProgress(mark.revision); },
                   [this](model::WatchEvents& events) { OnBatch(std::move(events.batch)); },
                   [this](model::WatchInitial& some) { OnInitial(some.part); },
                   [this](model::WatchStarted& started) { OnStarted(started.after); },
                   [this](model::WatchEnded& ended) { End(*ended.error); },
               },
               output);
    return HasRoom();
  }

 private:
  model::Revision Applied() const { return server_->replica().machine().applied(); }
  const Access& access() const { return context_->truth->access(); }
  bool HasRoom() {
    full_ |= rng_.Chance(50);
    return !full_;
  }
  // Deferred, because the Truth learns of a change right after the streams do.
  void Later(std::function<void()> check) {
    context_->schedule->After({},
                              [self = shared_from_this(), check = std::move(check)] { check(); });
  }
  [[noreturn]] void Fail(const std::string& what) const {
    FailInvariant(absl::StrCat("the watch of ", who_.id, " on ", target_.path, " at server ",
                               server_->id().value(), " ", what));
  }

  void OnInitial(const model::WalkResult& part) {
    for (const auto& node : part.nodes) {
      if (IsTenants(node.path)) initial_[node.path] = node.data;
    }
  }
  void OnStarted(model::Revision after) {
    started_ = true;
    Later([this, after] {
      if (send_initial_) CheckInitial(after);
      seen_ = after;
    });
  }
  void OnProgress(model::Revision revision) {
    if (started_ && !ended_) OnBatch({.revision = revision});
  }
  void OnBatch(model::StreamBatch batch) {
    Later([this, batch = std::move(batch), applied = Applied()] { CheckBatch(batch, applied); });
  }

  bool Covers(const std::string& path) const {
    if (target_.kind == model::WatchTarget::Kind::kNode) return path == target_.path;
    if (target_.kind == model::WatchTarget::Kind::kChildren) {
      return model::ParentPath(path) == target_.path;
    }
    return model::IsWithin(path, target_.path);
  }
  // The names of the tops are outside the namespaces.
  bool SeesAllNames() const {
    return target_.kind == model::WatchTarget::Kind::kChildren && target_.path == kSharedPath;
  }
  bool IsDue(const model::Change& change, model::Revision applied) const {
    if (!IsTenants(change.path) || !Covers(change.path)) return false;
    if (target_.kind == model::WatchTarget::Kind::kChildren &&
        change.kind != model::ChangeKind::kCreated && change.kind != model::ChangeKind::kDeleted) {
      return false;
    }
    const std::vector<model::Revision> versions = access().Versions(change.revision, applied);
    return SeesAllNames() || std::all_of(versions.begin(), versions.end(), [&](auto version) {
             return access().MaySee(who_, change, version);
           });
  }

  void CheckBatch(const model::StreamBatch& batch, model::Revision applied) {
    if (!access().MayEnter(who_, target_.path, applied)) {
      Fail(absl::StrCat("goes on without a role at revision ", applied.value()));
    }
    std::vector<std::pair<model::Revision, std::string>> told;
    for (const model::StreamBatch::Selected& selected : batch.selected) {
      const model::Change& change = batch.batch->changes[selected.change];
      if (!access().MaySee(who_, change, applied) &&
          (selected.with_data || selected.stat != model::VisibleStat::kNone || !SeesAllNames())) {
        Fail(absl::StrCat("leaks the change of ", change.path, " at ", change.revision.value()));
      }
      told.emplace_back(change.revision, change.path);
    }
    for (const model::Change* change :
         context_->truth->Changes(seen_.value_or(batch.revision), batch.revision)) {
      if (IsDue(*change, applied) &&
          std::count(told.begin(), told.end(), std::pair(change->revision, change->path)) == 0) {
        Fail(absl::StrCat("misses the change of ", change->path, " at ", change->revision.value()));
      }
    }
    seen_ = std::max(seen_.value_or(batch.revision), batch.revision);
  }

  void CheckInitial(model::Revision revision) {
    std::map<std::string, Register> expected;
    for (const std::string& path : TenantPaths()) {
      const Register data = context_->truth->At(path, revision);
      if (!data || !Covers(path)) continue;
      if (access().MayEnter(who_, path, revision)) {
        expected[path] = target_.with_data ? data : Register();
      } else if (SeesAllNames()) {
        if (target_.with_data) Fail(absl::StrCat("shows the hidden data of ", path, " as null"));
        expected[path] = {};
      }
    }
    if (initial_ != expected) Fail(absl::StrCat("has a wrong initial state at ", revision.value()));
    seen_ = revision;
  }

  void CheckDenial(model::Revision applied) {
    ++context_->denials;
    // Such a watch ends at any namespace whose data is hidden from it.
    if (SeesAllNames() && target_.with_data) return;
    for (const model::Revision version : access().Versions(opened_at_, applied)) {
      if (!access().MayEnter(who_, target_.path, version)) return;
      if (target_.kind != model::WatchTarget::Kind::kSubtree) continue;
      // A watch above a namespace ends when that namespace hides nodes that it was following.
      for (const std::string& top : TenantTops()) {
        if (version > opened_at_ && Covers(top) && access().MayEnter(who_, top, version - 1) &&
            !access().MayEnter(who_, top, version)) {
          return;
        }
      }
    }
    Fail(absl::StrCat("was denied to a member at revision ", applied.value()));
  }

  ClientContext* const context_;
  SimServer* const server_;
  const model::Identity who_;
  const model::WatchTarget target_;
  const bool send_initial_;
  const model::Revision opened_at_;
  base::Rng rng_;
  std::optional<model::Revision> seen_;  // none: it has not started
  std::map<std::string, Register> initial_;
  bool started_ = false;
  bool ended_ = false;
  bool full_ = false;
};

void TenantWatcher::Start() {
  if (watch_ == nullptr || watch_->ended() || !server_->running() ||
      server_->incarnation() != incarnation_ || rng_.Chance(40)) {
    Open();
  } else if (watch_->TakeFull()) {
    server_->Post(io::StreamDrained{stream_});
  }
  context_->schedule->After(std::chrono::milliseconds(200), [this] { Start(); });
}

void TenantWatcher::Open() {
  if (std::exchange(watch_, nullptr) != nullptr) server_->Post(io::WatchClose{stream_});
  server_ = context_->pick();
  if (!server_->running()) return;
  incarnation_ = server_->incarnation();
  stream_ = model::StreamId(++context_->last_id);
  const model::WatchTarget target{
      .path = rng_.Chance(400) ? kSharedPath : TenantPaths()[rng_.Below(TenantPaths().size())],
      .kind = static_cast<model::WatchTarget::Kind>(rng_.Between(1, 3)),
      .with_data = stream_.value() % 4 != 0};
  const bool send_initial = rng_.Chance(250);
  const model::Revision last = context_->truth->last();
  const model::Revision start =
      send_initial || rng_.Chance(300)
          ? model::Revision()
          : last + 1 - rng_.Between(0, std::min<uint64_t>(last.value(), 300));
  watch_ = std::make_shared<Watch>(this, target, start, send_initial);
  io::MultiplexedOpen open{stream_, watch_, {}, {identity_}};
  const io::WatchUpdate::Add add{Watch::kId, {target}, start, send_initial};
  if (rng_.Chance(500) && !send_initial) {
    open.only_watch = add;
    return server_->Post(std::move(open));
  }
  server_->Post(std::move(open));
  server_->Post(io::WatchUpdate{.stream = stream_, .add = {add}});
}

}  // namespace pando::sim
