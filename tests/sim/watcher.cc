#include "sim/watcher.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/single_watch.h"

namespace pando::sim {
namespace {

using WatchKind = model::WatchTarget::Kind;
using std::chrono::milliseconds;

}  // namespace

// The Outbox of one stream. Refuses writes at random, as if it were full.
class Watcher::Outbox : public WatchReceiver {
 public:
  Outbox(Watcher* watcher, uint64_t number) : watcher_(watcher), number_(number) {}

  bool TryWrite(model::StreamBatch batch) override {
    if (!current()) return true;
    if (!HasRoom()) return false;
    Later([batch = std::move(batch)](Watcher* watcher) {
      watcher->check_.OnBatch(watcher->server_->id(), batch);
    });
    return true;
  }
  bool TryWriteInitial(model::WalkResult part) override {
    if (!current()) return true;
    if (!HasRoom()) return false;
    Keep(std::move(part));
    return true;
  }
  void WriteInitialDone(model::Revision revision, model::WalkResult rest) override {
    Keep(std::move(rest));
    Later([revision, nodes = std::exchange(initial_, {})](Watcher* watcher) {
      watcher->check_.OnInitialState(watcher->server_->id(), revision, nodes);
    });
  }
  void End(model::Error error) override {
    Later([error = std::move(error)](Watcher* watcher) {
      watcher->ended_ = true;
      // Skip only what was compacted; the next stream must continue right after that.
      if (error.reason == model::Reason::kCompacted) {
        watcher->check_.SkipTo(std::max(watcher->seen(), error.oldest - 1));
      }
    });
  }

  // Returns whether it has refused a write since the last call.
  bool TakeFull() { return std::exchange(full_, false); }

 private:
  bool current() const { return number_ == watcher_->stream_; }
  bool HasRoom() {
    full_ |= watcher_->rng_.Chance(50);
    return !full_;
  }
  void Keep(model::WalkResult part) {
    std::move(part.nodes.begin(), part.nodes.end(), std::back_inserter(initial_));
  }
  // Deferred, because the Truth learns of a change right after the streams do.
  void Later(std::function<void(Watcher*)> call) {
    watcher_->context_->schedule->After(
        base::Duration(0), [watcher = watcher_, number = number_, call = std::move(call)] {
          if (number == watcher->stream_) call(watcher);
        });
  }

  Watcher* const watcher_;
  const uint64_t number_;
  bool full_ = false;
  std::vector<model::WalkResult::Node> initial_;
};

std::vector<model::WatchTarget> Watcher::Everything() {
  return {{.path = "/", .kind = WatchKind::kSubtree, .with_data = true}};
}

std::vector<model::WatchTarget> Watcher::Some(base::Rng* rng) {
  std::vector<model::WatchTarget> targets;
  for (uint64_t i = rng->Between(1, 3); i > 0; --i) {
    const uint64_t dice = rng->Below(10);
    model::WatchTarget target{.path = "/", .with_data = rng->Chance(500)};
    target.kind = dice < 2 ? WatchKind::kSubtree : WatchKind::kChildren;
    if (dice >= 4) {
      target.path = absl::StrCat("/n", dice - 4);
      target.kind = rng->Chance(500) ? WatchKind::kNode : WatchKind::kSubtree;
    }
    targets.push_back(std::move(target));
  }
  return targets;
}

void Watcher::Start() {
  Open();
  CheckStream();
}

void Watcher::Open() {
  server_ = context_->pick();
  incarnation_ = server_->incarnation();
  ended_ = false;
  stream_ = ++context_->last_id;
  outbox_ = std::make_shared<Outbox>(this, stream_);
  ++resumed_;
  SingleWatch open;
  open.stream = model::StreamId(stream_);
  open.outbox = outbox_;
  open.identities = {{"world", "anyone"}};
  open.targets = check_.targets();
  open.send_initial = rng_.Chance(150);
  if (!open.send_initial) open.start_revision = seen() + 1;
  open.is_in_open = !open.send_initial && stream_ % 2 == 1;
  OpenWatch(server_, std::move(open));
}

void Watcher::CheckStream() {
  if (ended_ || !server_->running() || server_->incarnation() != incarnation_ || rng_.Chance(10)) {
    if (server_->running()) server_->Post(io::WatchClose{model::StreamId(stream_)});
    Open();
  } else if (outbox_->TakeFull()) {
    server_->Post(io::StreamDrained{model::StreamId(stream_)});
  }
  context_->schedule->After(milliseconds(100), [this] { CheckStream(); });
}

}  // namespace pando::sim
