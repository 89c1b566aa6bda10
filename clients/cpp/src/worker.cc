#include "worker.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

namespace pando::client {
namespace {

thread_local const Worker* current_worker = nullptr;

}  // namespace

void Worker::Post(Task task) {
  {
    const std::lock_guard lock(mutex_);
    if (is_finished_ || waiting_.size() >= waiting_max_) return;
    if (posted_count_++ == done_count_) task_began_ = Clock::now();
    waiting_.push_back(std::move(task));
    if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
  }
  changed_.notify_one();
}

void Worker::Finish() {
  {
    const std::lock_guard lock(mutex_);
    is_finished_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void Worker::Flush(Clock::time_point deadline) {
  std::unique_lock lock(mutex_);
  for (const uint64_t wanted = posted_count_; done_count_ < wanted;) {
    const Clock::time_point until = std::min(deadline, task_began_.load() + kTaskTimeMax);
    if (Clock::now() >= until) return;
    flushed_.wait_until(lock, until);
  }
}

bool Worker::IsCurrent() const { return current_worker == this; }

void Worker::Run() {
  pthread_setname_np(pthread_self(), name_);
  current_worker = this;
  for (;;) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return is_finished_ || !waiting_.empty(); });
    if (waiting_.empty()) return;
    std::vector<Task> tasks = std::exchange(waiting_, {});
    lock.unlock();
    for (Task& task : tasks) {
      task_began_ = Clock::now();
      std::exchange(task, nullptr)();
    }
    lock.lock();
    done_count_ += tasks.size();
    flushed_.notify_all();
  }
}

}  // namespace pando::client
