#ifndef PANDO_API_HOLD_TOKEN_H_
#define PANDO_API_HOLD_TOKEN_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "api/caller.h"

namespace pando::api {

// All that another server needs to resume a hold.
struct HoldToken {
  model::SessionId session;
  std::string secret;             // This is the session's token.
  uint64_t subject = 0;           // This is a hash of what is held.
  model::Revision fencing_token;  // There is none while the hold is waited for.

  std::string Encode(model::ClusterId cluster) const;
  // Returns SESSION_EXPIRED for a token of another ensemble than `cluster`.
  model::Error Decode(std::string_view bytes, model::ClusterId cluster);
  // Makes the requests of `caller` those of the hold's session.
  void ApplyTo(Caller* caller) const;
};

}  // namespace pando::api

#endif  // PANDO_API_HOLD_TOKEN_H_
