// `pandod --check-config`: tries the files that a configuration names, as a start would. It opens
// no port and no data directory, so it can run beside a server.
#ifndef PANDO_SERVER_CONFIG_CHECK_H_
#define PANDO_SERVER_CONFIG_CHECK_H_

#include <string>
#include <vector>

#include "base/status.h"
#include "server/config.h"

namespace pando::server {

// Also fails for differences from ZooKeeper's configuration that are not accepted. The process must
// ignore SIGPIPE.
absl::Status TryConfig(const Config& config);

// Prints the warnings and the verdict, and returns the exit status.
int PrintVerdict(const std::vector<std::string>& warnings, const absl::Status& verdict);

}  // namespace pando::server

#endif  // PANDO_SERVER_CONFIG_CHECK_H_
