#ifndef PANDO_API_HOLD_TOKEN_H_
#define PANDO_API_HOLD_TOKEN_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "api/caller.h"

namespace pando::api {

// HoldToken is the content of a hold's resume_token: all that any server needs to resume the hold.
struct HoldToken {
  model::SessionId session;
  std::string secret;  // This is the session's token.
  // This is a hash of what is held: its path, kind and mode. A call that resumes the hold must ask
  // for the same.
  uint64_t subject = 0;
  // This is zero while the client still waits for the hold.
  model::Revision fencing_token;

  std::string Encode(model::ClusterId cluster) const;
  // Sets the fields from `bytes`. Returns INVALID_ARGUMENT if they are not a result of Encode,
  // NO_LEADER if `cluster` is not known yet, and SESSION_EXPIRED if the token is from another
  // ensemble than `cluster`.
  model::Error Decode(std::string_view bytes, model::ClusterId cluster);
  // Changes `caller` so that its requests belong to the hold's session.
  void ApplyTo(Caller* caller) const;
};

}  // namespace pando::api

#endif  // PANDO_API_HOLD_TOKEN_H_
