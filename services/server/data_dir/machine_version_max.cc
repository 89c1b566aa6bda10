#include "data_dir/machine_version.h"
#include "model/machine_version.h"

namespace pando::server {

// Alone in its file: a binary that defines its own takes nothing from this one.
const uint32_t kMachineVersionMax = model::kNewestVersion;

}  // namespace pando::server
