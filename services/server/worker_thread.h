// WorkerThread: the thread that runs the replica's long jobs (io/worker.h), and posts JobDone after
// each. Thread-safe.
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
  // Waits for the job in progress.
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
  posix::Thread thread_{"pando-worker", [this] { jobs_.run(); }};  // last: it uses the others
};

}  // namespace pando::server

#endif  // PANDO_SERVER_WORKER_THREAD_H_
