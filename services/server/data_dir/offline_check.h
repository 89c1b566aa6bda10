// These commands check and repair the data directory of a server that is not running.
#ifndef PANDO_DATA_DIR_OFFLINE_CHECK_H_
#define PANDO_DATA_DIR_OFFLINE_CHECK_H_

#include "config/config.h"

namespace pando::server {

// Run pandod --check and --recover. Return the exit status: 0, or 1 after printing what is damaged.
int CheckDataDir(const Config& config);
int RecoverDataDir(const Config& config);

}  // namespace pando::server

#endif  // PANDO_DATA_DIR_OFFLINE_CHECK_H_
