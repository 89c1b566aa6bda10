#ifndef PANDO_CLIENTS_CLI_COMMANDS_VERSION_H_
#define PANDO_CLIENTS_CLI_COMMANDS_VERSION_H_

namespace pando::cli {

// Returns what `pando --version` prints.
const char* NameAndVersion();

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COMMANDS_VERSION_H_
