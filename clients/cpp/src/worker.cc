#include "worker.h"

#include <pthread.h>

#include <utility>

namespace pando::client {
namespace {

thread_local const Worker* current_worker = nullptr;

}  // namespace

void Worker::Post(Task task) {
  {
    const std::lock_guard lock(mutex_);
    if (is_finished_ || waiting_.size() >= waiting_max_) return;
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
    for (Task& task : tasks) std::exchange(task, nullptr)();
  }
}

}  // namespace pando::client
