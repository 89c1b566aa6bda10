// Replaces services/server/data_dir/machine_version_max.cc in pandod_next.
#include "data_dir/machine_version.h"
#include "model/machine_version.h"

namespace pando::server {

const uint32_t kMachineVersionMax = model::kNewestVersion + 1;

}  // namespace pando::server
