// Watch: delivers the events of its targets, each exactly once and in order, even if servers fail.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_WATCH_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_WATCH_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "pando/v1/tree.pb.h"

namespace pando::client {

class Core;
struct Subscription;

// Targets whose events have the node's data.
// All changes of one node.
v1::WatchTarget WatchNode(std::string path);
// Creations and deletions of direct children.
v1::WatchTarget WatchChildren(std::string path);
// All changes of a node and its descendants.
v1::WatchTarget WatchSubtree(std::string path);

struct WatchOptions {
  int64_t start_revision = 0;  // first revision to report; 0: from now on
  bool send_initial = false;   // read the current state into Watch::initial, then watch from there
  std::optional<std::chrono::milliseconds> timeout;  // to start; nullopt: operation_timeout
  // Called on the callback thread when events have arrived or the watch has ended, so that Next
  // does not wait. Watch::Close waits for a running callback, unless called from it, and prevents
  // more.
  std::function<void()> on_ready;
};

// Ends with kCompacted if the servers no longer have the changes it needs, with kPermissionDenied
// if a change hides a node that it follows, or with the session. A watch with more than 10,000
// unread events pauses until half of them are read. No event is lost by that, unless the servers
// have deleted the changes meanwhile.
//
// Thread-safe. May outlive its session.
class Watch final {
 public:
  // Internal: use Session::Watch.
  Watch(std::shared_ptr<Core> core, std::shared_ptr<Subscription> subscription);
  ~Watch();  // calls Close
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // Waits for the next event and returns it. After the last one, returns why the watch ended:
  // kClosed after Close.
  absl::StatusOr<v1::WatchEvent> Next();
  // The same with a timeout, after which it returns DEADLINE_EXCEEDED without a reason.
  absl::StatusOr<v1::WatchEvent> Next(std::chrono::milliseconds timeout);
  // The same, but returns CANCELLED without a reason once a stop is requested.
  absl::StatusOr<v1::WatchEvent> Next(const std::stop_token& stop);
  // Returns the number of unread events.
  size_t size() const;
  // True while events do not reach the watch: its session is suspended, its stream is down or late,
  // it has paused, or it has ended.
  bool is_stale() const;

  // With send_initial: the state at revision start_revision() - 1, which precedes the events.
  const std::vector<v1::WalkEntry>& initial() const;
  int64_t start_revision() const;

  // Ends the watch. Unread events are dropped.
  void Close();

 private:
  absl::StatusOr<v1::WatchEvent> Taken(absl::StatusOr<v1::WatchEvent> event);

  const std::shared_ptr<Core> core_;
  const std::shared_ptr<Subscription> subscription_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_WATCH_H_
