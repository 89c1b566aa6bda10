// `pandod --check-config`: tries the files that a configuration names, as a start would. It opens
// no port and no data directory, so it can run beside a server.
#ifndef PANDO_SERVER_CONFIG_CHECK_H_
#define PANDO_SERVER_CONFIG_CHECK_H_

#include "server/config.h"

namespace pando::server {

// Prints the warnings and the verdict, and returns the exit status.
int CheckConfig(const Config& config);

}  // namespace pando::server

#endif  // PANDO_SERVER_CONFIG_CHECK_H_
