// Keeps the other users of this machine from a console that acts with its own user's profile.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_USER_GUARD_H_
#define PANDO_CLIENTS_CLI_CONSOLE_USER_GUARD_H_

#include <optional>

#include "cli/console/http.h"

namespace pando::cli::console {

// Refuses a request unless the kernel confirms that the other end of its connection is an open
// socket of the user who runs the console.
std::optional<Response> RefuseOtherUser(const Request& request);

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_USER_GUARD_H_
