// WorkerThread is the thread pando-worker, which runs the replica's long jobs (io/worker.h). Server
// owns it, and it is thread-safe.
//
// Invariant: jobs run one at a time, and JobDone is posted to the inbox after each.
#ifndef PANDO_SERVER_WORKER_THREAD_H_
#define PANDO_SERVER_WORKER_THREAD_H_

#include <asio.hpp>
#include <functional>
#include <utility>

#include "io/inbox.h"
#include "io/worker.h"
#include "posix/thread.h"

namespace pando::server {

class WorkerThread final : public io::Worker {
 public:
  // `inbox` must outlive this object.
  explicit WorkerThread(io::Inbox* inbox) : inbox_(inbox) {}
  // Waits for the job in progress, and drops any job that has not started.
  ~WorkerThread() override { jobs_.stop(); }

  void Run(std::function<void()> job) override {
    asio::post(jobs_, [inbox = inbox_, job = std::move(job)] {
      job();
      inbox->Post(io::JobDone{});
    });
  }

 private:
  io::Inbox* const inbox_;
  asio::io_context jobs_;
  asio::executor_work_guard<asio::io_context::executor_type> keep_running_{jobs_.get_executor()};
  // This is declared last, because the thread uses the other fields.
  posix::Thread thread_{"pando-worker", [this] { jobs_.run(); }};
};

}  // namespace pando::server

#endif  // PANDO_SERVER_WORKER_THREAD_H_
