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

#include "api/call.h"
#include "base/mutex.h"
#include "base/time.h"
#include "io/client.h"
#include "recipe/releaser.h"

namespace pando::api {

// Goes on to the end if the client cancels. Thread-safe.
class ReleaseCall : public UnaryReactor,
                    public io::ReplySink,
                    public std::enable_shared_from_this<ReleaseCall> {
 public:
  // Starts the call for an UnlockRequest or a ResignRequest.
  template <class Request, class Response>
  static UnaryReactor* Start(const Call& call, const Request& request, Response* response) {
    return Start(call, request.header(), request.ownership_path(), request.name(),
                 request.claim_id(), response->mutable_header());
  }

  ReleaseCall(const Call& call, v1::ResponseHeader* response);

  void Deliver(std::vector<io::Completion> completions) override PANDO_EXCLUDES(mutex_);
  void OnCancel() override PANDO_EXCLUDES(mutex_);
  void OnDone() override;

 private:
  static UnaryReactor* Start(const Call& call, const v1::RequestHeader& header,
                             const std::string& path, const std::string& name, int64_t claim_id,
                             v1::ResponseHeader* response);

  void Execute(recipe::Releaser::Step step) PANDO_REQUIRES(mutex_);
  void End(const model::Error& error) PANDO_REQUIRES(mutex_);

  ServerState* const server_;
  const Call call_;  // must not be used once finished_
  const base::Instant deadline_;
  const size_t request_bytes_;
  v1::ResponseHeader* const response_;

  base::Mutex mutex_;
  Caller caller_ PANDO_GUARDED_BY(mutex_);
  std::optional<recipe::Releaser> releaser_ PANDO_GUARDED_BY(mutex_);
  bool finished_ PANDO_GUARDED_BY(mutex_) = false;

  std::shared_ptr<ReleaseCall> self_;  // until OnDone
};

}  // namespace pando::api

#endif  // PANDO_API_RELEASE_CALL_H_
