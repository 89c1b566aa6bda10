#include "cli/commands/take_back.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "cli/copy/copy.h"
#include "cli/copy/report.h"
#include "cli/copy/take_back.h"

namespace pando::cli {

TypedOptions TypedGlobalOptions(const CLI::App& app) {
  TypedOptions typed;
  std::set<const CLI::Option*> seen;
  for (const CLI::Option* option : app.parse_order()) {
    const std::string name = option->get_name();
    if (name == "--output" || !seen.insert(option).second) continue;
    if (name == "--auth") {
      typed.has_password = true;
    } else if (option->get_expected_min() == 0) {
      absl::StrAppend(&typed.text, " ", name);
    } else {
      for (const std::string& value : option->results())
        absl::StrAppend(&typed.text, " ", name, " ", ShellWord(value));
    }
  }
  return typed;
}

void AddNoUndo(CLI::App* command, bool* no_undo) {
  command->add_flag("--no-undo", *no_undo,
                    "Go on even if the history cannot keep what is deleted or replaced");
}

void NoteTakeBack(const TypedOptions& typed, const std::string& command) {
  if (command.empty()) return;
  FlushOutput();
  Note(absl::StrCat("to take this back", typed.has_password ? ", with the same --auth" : "", ": ",
                    command));
}

absl::Status FinishUndoablePlan(const TypedOptions& typed, Connection* connection, CopyPlan* plan,
                                bool dry_run, Format format) {
  if (dry_run || !CheckFeasible(*plan).ok()) return FinishPlan(connection, plan, dry_run, format);
  const std::string early = plan->atomic() && !plan->has_quotas()
                                ? ""
                                : TakeBackPlan(*plan, /*is_complete=*/false, typed.text);
  NoteTakeBack(typed, early);
  absl::Status finished = FinishPlan(connection, plan, /*dry_run=*/false, format);
  const std::string late = TakeBackPlan(*plan, /*is_complete=*/finished.ok(), typed.text);
  if (late != early) NoteTakeBack(typed, late);
  return finished;
}

}  // namespace pando::cli
