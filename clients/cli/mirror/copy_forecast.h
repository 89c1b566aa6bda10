// What a live copy will do to the nodes that its target has already.
#ifndef PANDO_CLIENTS_CLI_MIRROR_COPY_FORECAST_H_
#define PANDO_CLIENTS_CLI_MIRROR_COPY_FORECAST_H_

#include <cstdint>

#include "cli/mirror/inventory.h"
#include "cli/mirror/mirror.h"

namespace pando::cli {

// Returns about how much of a Pando target's change log the first round of a mirror takes. It is 0
// if that round overwrites and deletes nothing, because there is then nothing to bring back.
uint64_t LoggedBytesOfCopy(const Inventory& source, const Inventory& target,
                           const MirrorOptions& options);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_COPY_FORECAST_H_
