// The options of the commands that can read an earlier state of a subtree.
#ifndef PANDO_CLIENTS_CLI_COMMANDS_MOMENT_H_
#define PANDO_CLIENTS_CLI_COMMANDS_MOMENT_H_

#include <string>

#include "cli/commands/command.h"
#include "cli/subtree/source.h"

namespace pando::cli {

// Adds the option `name`, which takes a revision or a time.
CLI::Option* AddRevisionOrTime(CLI::App* command, const std::string& name, subtree::Moment* moment,
                               const std::string& description);

// Adds `name` for a revision or a time, and --backup. `verb` begins their descriptions.
void AddMoment(CommandLine* line, CLI::App* command, subtree::Moment* moment,
               const std::string& verb = "Read the subtree",
               const std::string& name = "--revision");

// Reads a subtree for `ls` and `tree`. It stays in memory, so that they need no temporary folder.
absl::Status ReadListedTree(const Globals& globals, const std::string& top,
                            const subtree::Moment& moment, subtree::ReadOptions options,
                            subtree::SortedTree* tree);
// Fails if `tree` lacks nodes.
absl::Status CheckListIsComplete(const subtree::SortedTree& tree);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COMMANDS_MOMENT_H_
