// The flags for the log, and those with which pandod does something else than serve.
#ifndef PANDO_SERVER_ACTION_FLAGS_H_
#define PANDO_SERVER_ACTION_FLAGS_H_

#include <span>

#include "server/flag.h"

namespace pando::server {

std::span<const Flag> ActionFlags();

}  // namespace pando::server

#endif  // PANDO_SERVER_ACTION_FLAGS_H_
