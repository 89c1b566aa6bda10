// The flags that say who this server is, where it listens, and to which ensemble it belongs.
#ifndef PANDO_SERVER_MEMBER_FLAGS_H_
#define PANDO_SERVER_MEMBER_FLAGS_H_

#include <span>

#include "base/status.h"
#include "server/flag.h"

namespace pando::server {

std::span<const Flag> MemberFlags();

// Fills in the advertised addresses and the initial members, and refuses those that conflict.
absl::Status CompleteMemberFlags(Written* written);

}  // namespace pando::server

#endif  // PANDO_SERVER_MEMBER_FLAGS_H_
