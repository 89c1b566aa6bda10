#include "bench/watch_load.h"

#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace pando::load {
namespace {

// The watches of all connections, and the number of events each has received.
class Watches {
 public:
  Watches(Loop* loop, const std::vector<Connection*>& connections, WatchOptions options);

  // Returns when all watches are established.
  absl::Status Place(const Workload& workload, base::Duration timeout);
  // Starts to count events in `tally`.
  void CountIn(Tally* tally) { tally_ = tally; }
  // The writes are unknown, so events have no latency and none is missed.
  void CountWithoutWrites(Tally* tally) {
    tally_ = tally;
    knows_writes_ = false;
  }
  void OnWrite(base::Instant sent) { sent_.push_back(sent); }
  // Returns when every watch knows of every write.
  absl::Status AwaitAll(base::Duration timeout);

 private:
  // The watches of one connection.
  class Watcher;

  void OnPlaced();
  void OnEvents(uint64_t first_write, size_t count);
  void CountSeen(size_t changes);
  uint64_t missing() const { return sent_.size() * options_.count - seen_; }

  Loop* const loop_;
  const WatchOptions options_;
  std::deque<Watcher> watchers_;
  size_t placed_ = 0;
  size_t idle_asked_ = 0;
  std::vector<base::Instant> sent_;  // send time of each write
  uint64_t seen_ = 0;                // changes that the watches know of, together
  bool knows_writes_ = true;
  bool awaits_all_ = false;
  Tally* tally_ = nullptr;
};

class Watches::Watcher : public ConnectionListener {
 public:
  Watcher(Watches* watches, Connection* connection, size_t count, size_t idle)
      : ConnectionListener({connection}),
        watches_(*watches),
        connection_(*connection),
        idle_(idle),
        seen_(count) {}

  // The server has to catch up first, or the watches would report earlier writes.
  void Place(const Operation& watch) {
    watch_ = watch;
    Operation sync = watch;
    sync.kind = Operation::Kind::kSync;
    connection_.Ask(sync, Tag{});
    connection_.Flush();
  }

  void OnAnswer(Tag, Outcome outcome, std::string_view why) override {
    if (outcome != Outcome::kDone) {
      watches_.loop_->Fail(absl::UnknownError(absl::StrCat("a watch failed: ", base::View(why))));
    } else if (synced_) {
      watches_.OnPlaced();
    } else {
      synced_ = true;
      // These come first, because a connection of ZooKeeper gives all events to its last watch.
      Operation idle{.kind = Operation::Kind::kWatch, .paths = {""}};
      for (size_t i = 0; i < idle_; ++i) {
        idle.paths[0] = absl::StrCat(watch_.path(), "-idle-", watches_.idle_asked_++);
        connection_.Ask(idle, Tag{static_cast<uint32_t>(seen_.size() + i)});
      }
      for (size_t i = 0; i < seen_.size(); ++i) {
        connection_.Ask(watch_, Tag{static_cast<uint32_t>(i)});
      }
    }
  }
  void OnEvents(Tag tag, size_t count) override {
    const auto index = static_cast<size_t>(tag);
    if (index >= seen_.size()) {
      return watches_.loop_->Fail(absl::DataLossError("an idle watch saw a change"));
    }
    watches_.OnEvents(seen_[index], count);
    seen_[index] += count;
  }
  void OnMissed(Tag tag, size_t count) override {
    seen_[static_cast<size_t>(tag)] += count;
    watches_.CountSeen(count);
  }

 private:
  Watches& watches_;
  Connection& connection_;
  const size_t idle_;
  Operation watch_;
  bool synced_ = false;
  std::vector<uint64_t> seen_;  // changes by watch
};

Watches::Watches(Loop* loop, const std::vector<Connection*>& connections, WatchOptions options)
    : loop_(loop), options_(options) {
  for (size_t i = 0; i < connections.size(); ++i) {
    const auto own = [&](size_t all) {
      return all / connections.size() + (i < all % connections.size() ? 1 : 0);
    };
    watchers_.emplace_back(this, connections[i], own(options.count), own(options.idle));
  }
}

absl::Status Watches::Place(const Workload& workload, base::Duration timeout) {
  Operation watch;
  workload.Make(0, &watch);
  watch.kind = options_.one_shot ? Operation::Kind::kOneShotWatch : Operation::Kind::kWatch;
  for (Watcher& watcher : watchers_) watcher.Place(watch);
  return loop_->RunFor(timeout, "not all watches were in place within --timeout");
}

void Watches::OnPlaced() {
  if (++placed_ == options_.count + options_.idle) loop_->Finish();
}

void Watches::OnEvents(uint64_t first_write, size_t count) {
  if (knows_writes_ && first_write + count > sent_.size()) {
    return loop_->Fail(absl::DataLossError("a watch saw more changes than there were writes"));
  }
  if (tally_ == nullptr) return;
  const base::Instant now = loop_->now();
  for (size_t i = 0; i < count; ++i) {
    tally_->Answer(knows_writes_ ? sent_[first_write + i] : now, now);
  }
  CountSeen(count);
}

void Watches::CountSeen(size_t changes) {
  seen_ += changes;
  if (awaits_all_ && missing() == 0) loop_->Finish();
}

absl::Status Watches::AwaitAll(base::Duration timeout) {
  awaits_all_ = true;
  if (missing() == 0) return absl::OkStatus();
  return loop_->RunFor(timeout, "not all events came within --timeout after the last write");
}

}  // namespace

absl::StatusOr<WatchTallies> RunWatchLoad(Loop* loop, const std::vector<Connection*>& watchers,
                                          WatchOptions watches, Connection* writer,
                                          const Workload& workload, PumpOptions options) {
  CHECK(watches.count >= watchers.size());
  Watches all(loop, watchers, watches);
  PANDO_RETURN_IF_ERROR(all.Place(workload, options.silence_max));
  options.on_sent = [&all](uint64_t, base::Instant now) { all.OnWrite(now); };
  const base::Duration timeout = options.silence_max;
  Pump pump(loop, {writer}, workload, std::move(options));
  Tally events = pump.EmptyTally();
  all.CountIn(&events);
  absl::StatusOr<Tally> writes = pump.Run();
  if (!writes.ok()) return writes.status();
  PANDO_RETURN_IF_ERROR(all.AwaitAll(timeout));
  return WatchTallies{*std::move(writes), std::move(events)};
}

absl::StatusOr<Tally> RunListeners(Loop* loop, const std::vector<Connection*>& watchers,
                                   WatchOptions watches, const Workload& workload,
                                   const PumpOptions& options) {
  Watches all(loop, watchers, watches);
  all.CountWithoutWrites(nullptr);
  PANDO_RETURN_IF_ERROR(all.Place(workload, options.silence_max));
  const base::Instant begin = loop->now() + options.warmup;
  Tally events(begin, begin + options.duration);
  all.CountWithoutWrites(&events);
  Alarm at_begin(loop);
  at_begin.Set(events.begin(), options.on_begin);
  Alarm at_end(loop);
  at_end.Set(events.end(), [loop] { loop->Finish(); });
  PANDO_RETURN_IF_ERROR(loop->Run());
  return events;
}

}  // namespace pando::load
