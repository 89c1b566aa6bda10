#include "api/delayed_leaves.h"

#include <memory>
#include <utility>
#include <vector>

namespace pando::api {
namespace {

class IgnoredReplies : public io::ReplySink {
 public:
  void Deliver(std::vector<io::Completion> /*completions*/) override {}
};

}  // namespace

void DelayedLeaves::Add(io::Request leave, size_t bytes) {
  leave.deadline = leave.deadline + kDelay;
  leaves_.push_back({std::move(leave), bytes, EventLoop::Clock::now() + kDelay});
  bytes_ += bytes;
  PostDue();
}

void DelayedLeaves::PostAll() {
  while (!leaves_.empty()) PostOldest();
  alarm_.Cancel();
}

void DelayedLeaves::PostDue() {
  const EventLoop::Clock::time_point now = EventLoop::Clock::now();
  while (!leaves_.empty() && (leaves_.front().due <= now || bytes_ > kBytesMax)) PostOldest();
  if (!leaves_.empty()) alarm_.Set(leaves_.front().due - now, [this] { PostDue(); });
}

void DelayedLeaves::PostOldest() {
  io::RequestBatch batch{.sink = std::make_shared<IgnoredReplies>(), .may_be_old = true};
  batch.requests.push_back(std::move(leaves_.front().request));
  inbox_->Post(std::move(batch));
  bytes_ -= leaves_.front().bytes;
  leaves_.pop_front();
}

}  // namespace pando::api
