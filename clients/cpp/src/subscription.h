// Subscription: the state of a Watch: its targets, its cursor, and the events not yet read.
#ifndef PANDO_CLIENTS_CPP_SRC_SUBSCRIPTION_H_
#define PANDO_CLIENTS_CPP_SRC_SUBSCRIPTION_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "pando/client/feed.h"
#include "pando/v1/tree.pb.h"
#include "worker.h"

namespace pando::client {

// The on_ready callback of a Watch, until the Watch is closed.
class ReadyCallback final : public std::enable_shared_from_this<ReadyCallback> {
 public:
  ReadyCallback(Worker* worker, std::function<void()> callback)
      : worker_(worker), callback_(std::move(callback)) {}

  // Lets the worker run the callback, unless it is about to. Called by the session's thread.
  void Post();
  // Waits for a running callback, unless called from it. The callback does not run again.
  void Drop();

 private:
  Worker* const worker_;
  std::atomic<bool> is_posted_{false};
  std::recursive_mutex mutex_;
  std::function<void()> callback_;
};

struct Subscription {
  // A watch with more unread events lags: it leaves the stream until half of them are read.
  static constexpr size_t kEventsMax = 10'000;

  enum class State {
    kOff,       // not started, or ended
    kStarting,  // waits for its first `started`
    kActive,
    kResuming,  // has a cursor, and waits for `started`
    kPaused,    // lags
  };

  // `add`: without a watch_id.
  explicit Subscription(v1::AddWatch add);

  // Returns true if a target that matches the event has asked for its data.
  bool WantsData(const v1::WatchEvent& event) const;

  const v1::AddWatch request;
  // Constant once the watch has started.
  std::vector<v1::WalkEntry> initial;
  int64_t start_revision = 0;
  // Thread-safe.
  Feed<v1::WatchEvent> events;
  std::shared_ptr<ReadyCallback> on_ready;  // null: none
  // Set by the session's thread, read by threads that read events.
  std::atomic<bool> lagging{false};

  // --- For the session's thread ---
  // For watches of this package: called instead of filling `events`. Gets whole revisions.
  std::function<void(std::vector<v1::WatchEvent>)> on_events;
  // Called if a watch that has started is ended by an error or with its session.
  std::function<void(const absl::Status&)> on_end;
  // Called at least once a second while the stream of the watches is down or late. It must neither
  // add nor remove a watch.
  std::function<void()> on_stalled;
  std::function<void(absl::Status)> on_start;  // while kStarting
  State state = State::kOff;
  bool closed = false;
  int64_t id = 0;  // on the current stream; 0: none
  // Events up to this revision were delivered; while kActive, also those up to the stream's
  // progress. While kStarting: the newest revision that the session has seen.
  int64_t cursor = 0;

 private:
  size_t with_data_count_ = 0;
  // The targets with data, if there are others.
  std::set<std::pair<v1::WatchKind, std::string>> with_data_;
};

// Returns a subscription to one target, from now on.
std::shared_ptr<Subscription> Subscribe(v1::WatchTarget target, bool send_initial);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_SUBSCRIPTION_H_
