// Finds settings that are valid, but have no effect or are unlikely to be meant.
#ifndef PANDO_SERVER_SLIPS_H_
#define PANDO_SERVER_SLIPS_H_

#include "server/flag.h"

namespace pando::server {

// Adds to the warnings of the Config. REQUIRES: all defaults are filled in.
void WarnOfSlips(Written* written);

}  // namespace pando::server

#endif  // PANDO_SERVER_SLIPS_H_
