// ReleaseCall: a call that gives up a place in a queue (recipe/releaser.h). Used by Unlock and
// Resign.
#ifndef PANDO_API_RELEASE_CALL_H_
#define PANDO_API_RELEASE_CALL_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/core_call.h"
#include "base/time.h"
#include "io/client.h"
#include "recipe/releaser.h"

namespace pando::api {

// Goes on to the end if the client cancels.
class ReleaseCall : public SingleResponseCall {
 public:
  // Starts the call for an UnlockRequest or a ResignRequest.
  template <class Request, class Response>
  static std::shared_ptr<Reactor> Start(const Call& call, const Request& request,
                                        Response* response) {
    return Start(call, request.header(), request.ownership_path(), request.name(),
                 request.claim_id(), response->mutable_header());
  }

  ReleaseCall(const Call& call, v1::ResponseHeader* response);

  void OnReply(io::Completion& completion) override;

 private:
  static std::shared_ptr<Reactor> Start(const Call& call, const v1::RequestHeader& header,
                                        const std::string& path, const std::string& name,
                                        int64_t claim_id, v1::ResponseHeader* response);

  void Execute(recipe::Releaser::Step step);

  const base::Instant deadline_;
  v1::ResponseHeader* const response_;

  Caller caller_;
  std::optional<recipe::Releaser> releaser_;
};

}  // namespace pando::api

#endif  // PANDO_API_RELEASE_CALL_H_
