// How the calls Lock, Campaign and Hold execute the steps of a recipe::Waiter.
#ifndef PANDO_API_WAITER_STEPS_H_
#define PANDO_API_WAITER_STEPS_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "api/call.h"
#include "pando/v1/lock.pb.h"
#include "recipe/waiter.h"

namespace pando::api {

model::Error FromProto(v1::LockMode mode, int32_t permits, recipe::Mode* out);

// Returns TOO_LARGE if `data` is too large for a lock or an election.
model::Error CheckClaimData(const ServerState& server, const std::string& name,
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

  // The watch must be a member of `call`, for which `on_fired` is an event.
  WaiterWatch(Call* call, OnFired on_fired) : call_(call), on_fired_(std::move(on_fired)) {}

  // The watch closes when it fires. Otherwise it must be closed before it is destroyed.
  void Open(recipe::Waiter::Watch watch);
  // Returns false if it was not open.
  bool Close();
  bool is_open() const { return stream_.has_value(); }

 private:
  class Outbox;

  Call* const call_;
  const OnFired on_fired_;
  std::optional<model::StreamId> stream_;
};

}  // namespace pando::api

#endif  // PANDO_API_WAITER_STEPS_H_
