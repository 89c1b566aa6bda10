// Worker: runs tasks in order on a thread that starts with the first of them. Thread-safe.
#ifndef PANDO_CLIENTS_CPP_SRC_WORKER_H_
#define PANDO_CLIENTS_CPP_SRC_WORKER_H_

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
  using Task = absl::AnyInvocable<void()>;

  // While `waiting_max` tasks wait, further ones are dropped.
  explicit Worker(const char* name, size_t waiting_max = SIZE_MAX)
      : name_(name), waiting_max_(waiting_max) {}

  // Drops the task after Finish.
  void Post(Task task);
  // Waits for the tasks, and ends the thread. Call it once before the destructor, and not in a
  // task.
  void Finish();
  bool IsCurrent() const;

 private:
  void Run();

  const char* const name_;
  const size_t waiting_max_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Task> waiting_;
  bool is_finished_ = false;
  std::thread thread_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_WORKER_H_
