// How the calls Lock, Campaign and Hold execute the steps of a recipe::Waiter.
#ifndef PANDO_API_WAITER_STEPS_H_
#define PANDO_API_WAITER_STEPS_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "api/call.h"
#include "recipe/waiter.h"

namespace pando::api {

// Returns TOO_LARGE if `data` is too large for a lock or an election.
model::Error CheckPlaceData(const ServerState& server, const std::string& name,
                            const std::string& data);

recipe::Waiter NewWaiter(ServerState* server, const Caller& caller, const std::string& name,
                         const recipe::Claim& claim, const std::string& data);

// A member whose role was lowered to read keeps its watch, but must not get the lock.
model::Error CheckStillWriter(const ServerState& server, const Caller& caller,
                              const std::string& path);

// REQUIRES: the step is a Write, a Read or a Renew.
io::Request RequestOf(const ServerState& server, const Caller& caller, recipe::Waiter::Step step);

// Executes Watch steps, one at a time. It is used on the loop's thread only.
class WaiterWatch {
 public:
  using OnFired = std::function<void(const model::Error&)>;

  WaiterWatch(ServerState* server, OnFired on_fired)
      : server_(server), on_fired_(std::move(on_fired)) {}

  // The watch closes when it fires. Otherwise it must be closed before it is destroyed.
  void Open(const Caller& caller, recipe::Waiter::Watch watch);
  void Close();
  bool is_open() const { return outbox_ != nullptr; }

 private:
  class Outbox;

  ServerState* const server_;
  const OnFired on_fired_;
  model::StreamId stream_;
  std::shared_ptr<Outbox> outbox_;
};

}  // namespace pando::api

#endif  // PANDO_API_WAITER_STEPS_H_
