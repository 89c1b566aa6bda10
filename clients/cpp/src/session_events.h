// SessionEvents: distributes the events of a session to its readers. Thread-safe.
#ifndef PANDO_CLIENTS_CPP_SRC_SESSION_EVENTS_H_
#define PANDO_CLIENTS_CPP_SRC_SESSION_EVENTS_H_

#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "pando/client/feed.h"
#include "pando/client/options.h"

namespace pando::client {

class SessionEvents final {
 public:
  // Returns a feed that starts with the latest event. Dropping the feed ends the subscription.
  std::shared_ptr<Feed<SessionEvent>> NewFeed();
  // Does nothing and returns false after End.
  bool Emit(SessionEvent event);
  // Ends all feeds with kClosed.
  void End();

 private:
  std::mutex mutex_;
  std::optional<SessionEvent> last_;
  bool ended_ = false;
  std::vector<std::weak_ptr<Feed<SessionEvent>>> feeds_;  // owned by their readers
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_SESSION_EVENTS_H_
