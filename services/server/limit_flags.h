// The flags for sizes and times: of the tree, of the files, and of elections.
#ifndef PANDO_SERVER_LIMIT_FLAGS_H_
#define PANDO_SERVER_LIMIT_FLAGS_H_

#include <span>

#include "base/status.h"
#include "server/flag.h"

namespace pando::server {

std::span<const Flag> LimitFlags();

// Fills in the defaults that depend on the machine or on other flags, and refuses times that
// contradict each other.
absl::Status CompleteLimitFlags(Config* config);

}  // namespace pando::server

#endif  // PANDO_SERVER_LIMIT_FLAGS_H_
