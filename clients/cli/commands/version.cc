#include "cli/commands/version.h"

namespace pando::cli {

const char* NameAndVersion() { return "pando " PANDO_VERSION; }

}  // namespace pando::cli
