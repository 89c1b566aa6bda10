#include "pando/client/feed.h"

namespace pando::client::internal {

bool WaitUntil(std::condition_variable& changed, std::unique_lock<std::mutex>& lock,
               std::chrono::steady_clock::time_point deadline) {
  return changed.wait_until(lock, deadline) == std::cv_status::no_timeout;
}

}  // namespace pando::client::internal
