// Feed: a queue of items for threads that wait for them, with a status at its end. Thread-safe.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_FEED_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_FEED_H_

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <iterator>
#include <mutex>
#include <optional>
#include <stop_token>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "pando/client/options.h"

namespace pando::client {
namespace internal {

// Waits like condition_variable::wait_until, and returns false at the deadline. It is compiled into
// the library, because with some builds of GCC a program's own timed waits follow the wall clock.
bool WaitUntil(std::condition_variable& changed, std::unique_lock<std::mutex>& lock,
               std::chrono::steady_clock::time_point deadline);

}  // namespace internal

template <class T>
class Feed {
 public:
  // Waits for the next item and returns it. After the last one, returns why the feed ended: kClosed
  // if it was closed.
  absl::StatusOr<T> Next() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return Ready(); });
    return TakeFirst();
  }

  // The same with a timeout, after which it returns DEADLINE_EXCEEDED without a reason.
  absl::StatusOr<T> Next(std::chrono::milliseconds timeout) {
    return Next(std::stop_token(), timeout);
  }

  // The same, but returns CANCELLED without a reason once a stop is requested.
  absl::StatusOr<T> Next(const std::stop_token& stop,
                         std::chrono::milliseconds timeout = kTimeoutMax) {
    const std::stop_callback wake(stop, [this] {
      const std::lock_guard lock(mutex_);
      changed_.notify_all();
    });
    std::unique_lock lock(mutex_);
    const auto deadline = std::chrono::steady_clock::now() + std::clamp(timeout, {}, kTimeoutMax);
    while (!Ready() && !stop.stop_requested()) {
      if (!internal::WaitUntil(changed_, lock, deadline)) break;
    }
    if (stop.stop_requested()) return absl::CancelledError("the wait was cancelled");
    if (!Ready()) return absl::DeadlineExceededError("nothing has come yet");
    return TakeFirst();
  }

  // Returns the number of items that were not taken yet.
  size_t size() const {
    std::lock_guard lock(mutex_);
    return items_.size();
  }

  // Returns true if no more items will be added.
  bool has_ended() const {
    std::lock_guard lock(mutex_);
    return end_.has_value();
  }

  // --- For the writer ----------------------------------------------------------------------------

  void Put(std::vector<T> items) {
    {
      std::lock_guard lock(mutex_);
      if (end_) return;
      std::move(items.begin(), items.end(), std::back_inserter(items_));
    }
    changed_.notify_all();
  }

  // Ends the feed after the items that are already there. Only the first call has an effect.
  // REQUIRES: !end.ok().
  void End(absl::Status end) {
    {
      std::lock_guard lock(mutex_);
      if (!end_) end_ = std::move(end);
    }
    changed_.notify_all();
  }

 private:
  bool Ready() const { return !items_.empty() || end_; }

  absl::StatusOr<T> TakeFirst() {
    if (items_.empty()) return *end_;
    T first = std::move(items_.front());
    items_.pop_front();
    return first;
  }

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<T> items_;
  std::optional<absl::Status> end_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_FEED_H_
