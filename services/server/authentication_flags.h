// The flags that say how clients authenticate, and who is an administrator.
#ifndef PANDO_SERVER_AUTHENTICATION_FLAGS_H_
#define PANDO_SERVER_AUTHENTICATION_FLAGS_H_

#include <span>

#include "base/status.h"
#include "server/flag.h"

namespace pando::server {

std::span<const Flag> AuthenticationFlags();

// Refuses flags that lack another one, and warns of those that protect less than they seem to.
// Makes everyone an administrator if nobody is named.
absl::Status CheckAuthenticationFlags(Written* written);

}  // namespace pando::server

#endif  // PANDO_SERVER_AUTHENTICATION_FLAGS_H_
