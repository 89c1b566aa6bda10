// Replaces services/server/machine_version_max.cc in pandod_next.
#include "model/machine_version.h"
#include "server/machine_version.h"

namespace pando::server {

const uint32_t kMachineVersionMax = model::kNewestVersion + 1;

}  // namespace pando::server
