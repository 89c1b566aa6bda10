// KeepAliveCall: one KeepAlive stream. Reads a message, renews the session's lease, writes the
// response, and then reads the next message.
#ifndef PANDO_API_KEEP_ALIVE_H_
#define PANDO_API_KEEP_ALIVE_H_

#include <cstdint>

#include "api/call.h"

namespace pando::api {

class KeepAliveCall : public Call {
 public:
  explicit KeepAliveCall(CallContext* context) : Call(context, Lifetime::kWhileServing) {}

 private:
  // The state of the current message. kHeld: waits for room in the inbox. kAsked: waits for the
  // core.
  enum class Phase : uint8_t { kIdle, kHeld, kAsked };

  bool WantsRequest() override { return phase_ == Phase::kIdle && !writing(); }
  model::Error OnRequest(Buffer bytes) override;
  void Advance() override;
  model::Error OnReply(io::Completion& completion) override;

  Phase phase_ = Phase::kIdle;
  model::SessionId session_;  // named by the first message
  base::Instant received_;
};

}  // namespace pando::api

#endif  // PANDO_API_KEEP_ALIVE_H_
