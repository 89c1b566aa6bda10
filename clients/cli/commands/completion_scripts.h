// Generates the completion scripts for bash and zsh.
//
// They complete the commands and options in `app`, the values of --output, file names, ids of
// members, and paths of nodes. For the last two, they ask the servers that the command line names,
// for half a second unless a timeout is set, and ignore errors. Neither what is typed nor what a
// server sends is ever evaluated.
#ifndef PANDO_CLIENTS_CLI_COMMANDS_COMPLETION_SCRIPTS_H_
#define PANDO_CLIENTS_CLI_COMMANDS_COMPLETION_SCRIPTS_H_

#include <CLI/CLI.hpp>
#include <string>

namespace pando::cli {

// For bash 4 or newer. It does not require the package bash-completion.
std::string BashCompletion(const CLI::App& app);
// Can be sourced after compinit, or be a file _pando in $fpath.
std::string ZshCompletion(const CLI::App& app);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COMMANDS_COMPLETION_SCRIPTS_H_
