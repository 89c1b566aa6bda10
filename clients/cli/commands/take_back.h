// What the commands that replace or delete nodes share: they say how to take that back, and they
// refuse what the history could not give back.
#ifndef PANDO_CLIENTS_CLI_COMMANDS_TAKE_BACK_H_
#define PANDO_CLIENTS_CLI_COMMANDS_TAKE_BACK_H_

#include <string>

#include "cli/commands/command.h"
#include "cli/copy/plan.h"

namespace pando::cli {

// Returns the global options that were typed, so that a printed command reaches the same ensemble.
// Passwords are left out. REQUIRES: `app` has parsed.
TypedOptions TypedGlobalOptions(const CLI::App& app);

void AddNoUndo(CLI::App* command, bool* no_undo);

// Says `command` on stderr, unless it is empty.
void NoteTakeBack(const TypedOptions& typed, const std::string& command);

// As FinishPlan, and says how to take the plan back. If the plan takes several requests, that also
// comes before its first write, because the command may be killed.
absl::Status FinishUndoablePlan(const TypedOptions& typed, Connection* connection, CopyPlan* plan,
                                bool dry_run, Format format);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COMMANDS_TAKE_BACK_H_
