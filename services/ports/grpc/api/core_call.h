// CoreCall is the base of the calls that ask the core without a lane. The loop owns such a
// call until its OnDone, and the core owns it until it has answered.
#ifndef PANDO_API_CORE_CALL_H_
#define PANDO_API_CORE_CALL_H_

#include <cstddef>
#include <string_view>
#include <vector>

#include "api/call.h"
#include "api/event_loop.h"
#include "api/reactor.h"
#include "io/client.h"

namespace pando::api {

class CoreCall : public Reactor,
                 public io::ReplySink,
                 public Writer,
                 public std::enable_shared_from_this<CoreCall> {
 public:
  void Deliver(std::vector<io::Completion> completions) final;
  void Pump() override {}

 protected:
  explicit CoreCall(const Call& call)
      : server_(call.server()),
        call_(call),
        request_bytes_(call.request() == nullptr ? 0 : call.request()->ByteSizeLong()) {}

  // Takes the core's reply to a request. The call may have finished meanwhile.
  virtual void OnReply(io::Completion& completion) = 0;

  // Returns OVERLOADED if the core cannot take the request now.
  [[nodiscard]] model::Error TryPost(io::Request&& request, bool from_new_connection = false);
  io::RequestBatch BatchOf(io::Request&& request);
  // Makes the call count for the tenant that `path` belongs to.
  void SetTenant(std::string_view path, const Caller& caller) {
    tenant_ = server_->loop()->inbox_quota()->TenantOf(path, caller.identities);
  }

  ServerState* const server_;
  const Call call_;  // This must not be used once the call has finished.
  size_t request_bytes_;
  frontend::Tenant tenant_;
};

// The base of the calls that have one response.
class SingleResponseCall : public CoreCall {
 public:
  // A request that has been posted is still executed.
  void OnCancel() override;
  void OnDone() override { server_->SubtractResponse(response_bytes_, tenant_); }

 protected:
  using CoreCall::CoreCall;

  // Ends the call if the core cannot take the request.
  void Post(io::Request&& request, bool from_new_connection = false);
  // Sends the response, which has been filled in, unless clients leave too many responses unread.
  void Succeed(size_t response_bytes, bool is_write = false);
  // Does nothing if the call has finished.
  void End(const model::Error& error);

 private:
  size_t response_bytes_ = 0;
};

}  // namespace pando::api

#endif  // PANDO_API_CORE_CALL_H_
