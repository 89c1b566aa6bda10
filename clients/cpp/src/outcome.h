// Outcome: a status that one thread sets and another waits for. Thread-safe.
#ifndef PANDO_CLIENTS_CPP_SRC_OUTCOME_H_
#define PANDO_CLIENTS_CPP_SRC_OUTCOME_H_

#include <chrono>
#include <stop_token>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "errors.h"
#include "pando/client/feed.h"

namespace pando::client {

class Outcome final {
 public:
  // Only the first call counts.
  void Set(const absl::Status& status) {
    feed_.Put({Item{status}});
    feed_.End(Closed());
  }

  // Call one of these, once.
  absl::Status Wait() { return feed_.Next()->status; }
  absl::Status Wait(std::chrono::milliseconds timeout, const std::stop_token& stop = {}) {
    const absl::StatusOr<Item> item = feed_.Next(stop, timeout);
    if (absl::IsCancelled(item.status())) return Cancelled();
    return item.ok() ? item->status : TimedOut(timeout);
  }

 private:
  struct Item {
    absl::Status status;
  };

  Feed<Item> feed_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_OUTCOME_H_
