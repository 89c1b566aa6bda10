// Keeps the other users of this machine from a console that acts with its own user's profile.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_USER_GUARD_H_
#define PANDO_CLIENTS_CLI_CONSOLE_USER_GUARD_H_

#include <optional>

#include "absl/status/status.h"
#include "cli/console/http.h"

namespace pando::cli::console {

// INVALID_ARGUMENT: the console runs with the overflow uid. The kernel reports that uid for every
// user whom the console's user namespace does not map, so RefuseOtherUser would admit them all.
absl::Status CheckOwnUser();

// Refuses a request unless the kernel confirms that the other end of its connection is an
// established socket of the user who runs the console.
std::optional<Response> RefuseOtherUser(const Request& request);

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_USER_GUARD_H_
