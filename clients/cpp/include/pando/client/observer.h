// Observer: reports the current leader of an election and then each change, also across a failover
// and a lost session. It never returns to an older state, and reports no state twice.
// Session::Observe returns it.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_OBSERVER_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_OBSERVER_H_

#include <chrono>
#include <memory>
#include <optional>
#include <stop_token>
#include <utility>

#include "absl/status/statusor.h"
#include "pando/client/session.h"
#include "pando/v1/election.pb.h"

namespace pando::client {

// Keeps the newest 10,000 unread changes. Thread-safe. May outlive its session.
class Observer final {
 public:
  ~Observer();  // calls Close
  Observer(const Observer&) = delete;
  Observer& operator=(const Observer&) = delete;

  // Waits for the next leader; nullopt means that there is none. Once the observer has ended and
  // all changes are read, returns why it has ended, such as kClosed after Close.
  absl::StatusOr<std::optional<v1::ElectionLeader>> Next();
  // The same with a timeout, after which it returns DEADLINE_EXCEEDED without a reason.
  absl::StatusOr<std::optional<v1::ElectionLeader>> Next(std::chrono::milliseconds timeout);
  // The same, but returns CANCELLED without a reason once a stop is requested.
  absl::StatusOr<std::optional<v1::ElectionLeader>> Next(const std::stop_token& stop);
  // OK until the observer has ended. kPermissionDenied and kUnauthenticated do not end it: while
  // they last, it tries once a second, and Next waits.
  absl::Status status() const;
  // True while changes may not reach the observer, so that its last leader may be out of date: it
  // has no stream to a server, its session is suspended or lost, or it has ended.
  bool is_stale() const;
  void Close();

 private:
  friend class Session;
  class State;
  explicit Observer(std::shared_ptr<State> state) : state_(std::move(state)) {}

  const std::shared_ptr<State> state_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_OBSERVER_H_
