// Finds the settings that a running ZooKeeper has only on the command line of its JVM. Nothing
// records them once it has stopped, so the Pando server that replaces it would lack them.
#ifndef PANDO_CLIENTS_CLI_SNAPSHOT_ZOOKEEPER_PROCESS_H_
#define PANDO_CLIENTS_CLI_SNAPSHOT_ZOOKEEPER_PROCESS_H_

#include <string>

#include "absl/status/status.h"
#include "migration/configuration.h"

namespace pando::cli {

// `converted` is what pandod makes of `zoo_cfg` and of this process's environment.
// FAILED_PRECONDITION: a ZooKeeper on this machine runs with `zoo_cfg`, and its command line has
// options that would change the result. The error names them, without their values.
absl::Status CheckCommandLineOfZooKeeper(const std::string& zoo_cfg,
                                         const migration::Configuration& converted);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_SNAPSHOT_ZOOKEEPER_PROCESS_H_
