// SilenceLimit: cancels a blocking stream whose server stays silent. Pings do not detect that
// behind a proxy, because the proxy answers them. Owns a thread; used by one other thread.
#ifndef PANDO_CLIENTS_CLI_CONNECTION_SILENCE_LIMIT_H_
#define PANDO_CLIENTS_CLI_CONNECTION_SILENCE_LIMIT_H_

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <thread>

namespace pando::cli {

class SilenceLimit {
 public:
  // `context` must outlive this object.
  SilenceLimit(grpc::ClientContext* context, std::chrono::milliseconds limit)
      : context_(context),
        limit_(limit),
        thread_([this](const std::stop_token& stop) { Run(stop); }) {}

  // Returns the result of `wait`, and cancels the stream if that takes longer than the limit. The
  // time between two calls does not count, so the caller may be slow to process a message.
  template <class Wait>
  auto Within(const Wait& wait) {
    deadline_ = Clock::now() + limit_;
    auto result = wait();
    deadline_ = Clock::time_point::max();
    return result;
  }

  bool has_cancelled() const { return has_cancelled_; }

 private:
  using Clock = std::chrono::steady_clock;

  void Run(const std::stop_token& stop) {
    std::mutex mutex;
    std::condition_variable_any never;
    std::unique_lock lock(mutex);
    while (Clock::now() < deadline_.load()) {
      never.wait_until(lock, stop, std::min(deadline_.load(), Clock::now() + limit_),
                       [] { return false; });
      if (stop.stop_requested()) return;
    }
    has_cancelled_ = true;
    context_->TryCancel();
  }

  grpc::ClientContext* const context_;
  const std::chrono::milliseconds limit_;
  std::atomic<Clock::time_point> deadline_ = Clock::time_point::max();
  std::atomic<bool> has_cancelled_ = false;
  std::jthread thread_;  // Declared last, because it uses the other members.
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_SILENCE_LIMIT_H_
