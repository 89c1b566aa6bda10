// Shared by the commands that replace or delete nodes. They print the command that takes their
// writes back, and they refuse or warn if the history could not restore what they destroy.
#ifndef PANDO_CLIENTS_CLI_COMMANDS_TAKE_BACK_H_
#define PANDO_CLIENTS_CLI_COMMANDS_TAKE_BACK_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "cli/commands/command.h"
#include "cli/copy/plan.h"
#include "cli/subtree/command_session.h"

namespace pando::cli {

// Returns the global options that were typed, so that a printed command reaches the same ensemble.
// Passwords are left out. REQUIRES: `app` has parsed.
TypedOptions TypedGlobalOptions(const CLI::App& app);

// Adds --no-undo. Without it, `on_loss` is kRefuse.
void AddNoUndo(CLI::App* command, subtree::OnLoss* on_loss);
// Adds the flag `name`, which accepts `risk`.
void AddConsent(CLI::App* command, const std::string& name, Risk risk, CopyOptions* options,
                const std::string& description);

// Applies the plans of one command in one session, and prints once how to take them back. If a plan
// needs several requests, the hint is printed before the first, because the process may be killed.
class UndoableCommand {
 public:
  // A command with several plans gives their `tops`, in the order in which to take them back.
  UndoableCommand(const TypedOptions& typed, Connection* connection,
                  std::vector<std::string> tops = {})
      : typed_(typed), connection_(connection), tops_(std::move(tops)) {}

  // Calls `print_outcome` if the plan was applied, and fails if any of its nodes has failed.
  absl::Status Apply(CopyPlan* plan, const std::function<void()>& print_outcome);
  // Like Apply, with the plan's summary as the outcome. A dry run only prints the summary.
  absl::Status Finish(CopyPlan* plan, bool dry_run, Format format);

 private:
  void SayTakeBack(const CopyPlan& plan, bool is_complete);

  const TypedOptions& typed_;
  Connection* const connection_;
  const std::vector<std::string> tops_;
  subtree::ChangeSelector changes_;  // It is set before the first write.
  std::string said_;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COMMANDS_TAKE_BACK_H_
