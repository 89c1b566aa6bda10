// Metrics of this process from the operating system, with the names that Prometheus' client
// libraries use, so that existing dashboards work.
#ifndef PANDO_ADMIN_PROCESS_H_
#define PANDO_ADMIN_PROCESS_H_

#include <cstdint>

#include "admin/exposition.h"

namespace pando::admin {

// Numbers of open and allowed file descriptors; 0 if unknown. Before Linux 6.2, counting takes 1 ms
// for each thousand.
struct OpenFiles {
  uint64_t open = 0;
  uint64_t max = 0;
};
OpenFiles CountOpenFiles();

// The memory of this process in bytes; 0 if unknown.
struct ProcessMemory {
  uint64_t mapped = 0;
  uint64_t resident = 0;
  uint64_t data = 0;  // with the stacks
};
ProcessMemory ReadProcessMemory();

// Reads /proc/self, and leaves out what cannot be read. Takes about 50 us.
void CollectProcess(Exposition* out);

}  // namespace pando::admin

#endif  // PANDO_ADMIN_PROCESS_H_
