// member plan-start, role and check-voters: for the scripts that start, stop and test servers.
#ifndef PANDO_CLIENTS_CLI_COMMANDS_MEMBER_LIFECYCLE_H_
#define PANDO_CLIENTS_CLI_COMMANDS_MEMBER_LIFECYCLE_H_

#include "cli/commands/command.h"

namespace pando::cli {

void AddMemberLifecycle(CommandLine* line, CLI::App* member);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COMMANDS_MEMBER_LIFECYCLE_H_
