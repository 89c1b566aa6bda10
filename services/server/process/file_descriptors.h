// The budget of file descriptors: how many each port may use, so that connections never take those
// that files and peers need.
//
//   limit on open files = files + calls to peers + peer port + HTTP port + gRPC and ZooKeeper ports
//                         + their reserves and provisional connections
#ifndef PANDO_PROCESS_FILE_DESCRIPTORS_H_
#define PANDO_PROCESS_FILE_DESCRIPTORS_H_

#include <cstddef>
#include <cstdint>

#include "frontend/connection_limit.h"

namespace pando::server {

struct DescriptorBudget {
  size_t peer_connections_max = 0;
  size_t http_connections_max = 0;
  frontend::ConnectionLimit grpc;
  frontend::ConnectionLimit zookeeper;  // with and without TLS together
};

// Divides `descriptors` among the ports. `connections_max` is --max-connections. Sets the
// number of provisional connections, and lowers the reserve if descriptors are short.
DescriptorBudget DivideDescriptors(uint64_t descriptors, uint64_t connections_max,
                                   frontend::ClientLimits limits = {});

// Raises the process's soft limit on open files to its hard limit, and divides it. Logs a warning
// if that leaves clients fewer connections than `connections_max`.
DescriptorBudget ReserveDescriptors(uint64_t connections_max, const frontend::ClientLimits& limits);

}  // namespace pando::server

#endif  // PANDO_PROCESS_FILE_DESCRIPTORS_H_
