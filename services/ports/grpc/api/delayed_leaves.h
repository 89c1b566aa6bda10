// DelayedLeaves holds back the writes by which cancelled calls of Lock and Campaign give up their
// places. A server cannot tell a cancelled call from a broken connection. After a broken
// connection, the client retries the call, and the retry makes the delayed write fail
// (recipe/waiter.h). So the client keeps its position in the queue.
//
// Owned by the ServerState; the loop's thread only.
#ifndef PANDO_API_DELAYED_LEAVES_H_
#define PANDO_API_DELAYED_LEAVES_H_

#include <chrono>
#include <cstddef>
#include <deque>

#include "api/event_loop.h"
#include "base/time.h"
#include "io/client.h"
#include "io/inbox.h"

namespace pando::api {

class DelayedLeaves {
 public:
  static constexpr base::Duration kDelay = std::chrono::seconds(5);
  // Beyond this memory, the oldest writes are posted early.
  static constexpr size_t kBytesMax = 16 * 1024 * 1024;

  // Both arguments must outlive this object.
  DelayedLeaves(EventLoop* loop, io::Inbox* inbox) : inbox_(inbox), alarm_(loop) {}

  // Posts `leave` after kDelay, and ignores its reply. `bytes` is the memory that it takes.
  void Add(io::Request leave, size_t bytes);
  // Posts all writes at once, because the server stops.
  void PostAll();

 private:
  struct Leave {
    io::Request request;
    size_t bytes = 0;
    EventLoop::Clock::time_point due;
  };

  void PostDue();
  void PostOldest();

  io::Inbox* const inbox_;
  Alarm alarm_;  // It is set while there are leaves.
  std::deque<Leave> leaves_;
  size_t bytes_ = 0;
};

}  // namespace pando::api

#endif  // PANDO_API_DELAYED_LEAVES_H_
