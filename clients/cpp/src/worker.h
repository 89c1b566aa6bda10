// Worker: runs tasks in order on a thread that starts with the first of them. Thread-safe.
#ifndef PANDO_CLIENTS_CPP_SRC_WORKER_H_
#define PANDO_CLIENTS_CPP_SRC_WORKER_H_

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <thread>
#include <vector>

#include "absl/functional/any_invocable.h"

namespace pando::client {

class Worker final {
 public:
  using Clock = std::chrono::steady_clock;
  using Task = absl::AnyInvocable<void()>;

  // While `waiting_max` tasks wait, further ones are dropped.
  explicit Worker(const char* name, size_t waiting_max = SIZE_MAX)
      : name_(name), waiting_max_(waiting_max) {}

  // Drops the task after Finish.
  void Post(Task task);
  // Waits for the tasks, and ends the thread. Call it once before the destructor, and not in a
  // task.
  void Finish();
  // Waits for the tasks posted so far, but not after `deadline`, and not for one that is blocked.
  void Flush(Clock::time_point deadline);
  bool IsCurrent() const;

 private:
  // A task that has run for this long counts as blocked.
  static constexpr std::chrono::seconds kTaskTimeMax{1};

  void Run();

  const char* const name_;
  const size_t waiting_max_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Task> waiting_;
  std::condition_variable flushed_;
  uint64_t posted_count_ = 0;
  uint64_t done_count_ = 0;
  std::atomic<Clock::time_point> task_began_;
  bool is_finished_ = false;
  std::thread thread_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_WORKER_H_
