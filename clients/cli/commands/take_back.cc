#include "cli/commands/take_back.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/copy/consent.h"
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

void AddNoUndo(CLI::App* command, subtree::OnLoss* on_loss) {
  using subtree::OnLoss;
  *on_loss = OnLoss::kRefuse;
  command->add_flag_function(
      "--no-undo",
      [on_loss](int64_t count) { *on_loss = count > 0 ? OnLoss::kIgnore : OnLoss::kRefuse; },
      "Go on even if the history cannot keep what is deleted or replaced");
}

void AddConsent(CLI::App* command, const std::string& name, Risk risk, CopyOptions* options,
                const std::string& description) {
  command->add_flag_callback(
      name, [risk, options] { options->accepted.insert(risk); }, description);
}

absl::Status UndoableCommand::Apply(CopyPlan* plan, const std::function<void()>& print_outcome) {
  if (changes_.first == 0 && !plan->empty() && CheckConsent(*plan).ok()) {
    const auto opened = subtree::OpenPlanSession(connection_, plan->top);
    if (!opened.ok()) return base::Annotate(opened.status(), "nothing was written");
    changes_ = *opened;
  }
  if (!plan->empty())
    plan->before_batches = [this, plan] { SayTakeBack(*plan, /*is_complete=*/false); };
  absl::Status applied = ApplyPlan(connection_, plan);
  for (const std::string& failure : plan->failures) Note(failure);
  if (applied.ok()) {
    print_outcome();
    applied = CheckNoneHasFailed(*plan, /*dry_run=*/false);
  }
  if (plan->has_written) SayTakeBack(*plan, /*is_complete=*/applied.ok());
  return applied;
}

absl::Status UndoableCommand::Finish(CopyPlan* plan, bool dry_run, Format format) {
  const auto print_summary = [&] { PrintPlanSummary(*plan, dry_run, format); };
  if (!dry_run) return Apply(plan, print_summary);
  print_summary();
  return CheckNoneHasFailed(*plan, dry_run);
}

void UndoableCommand::SayTakeBack(const CopyPlan& plan, bool is_complete) {
  const subtree::ChangeSelector changes =
      is_complete ? subtree::FinalChanges(*connection_, changes_) : changes_;
  // The hint is printed a second time only if it has become more exact: a command without a session
  // learns its last revision only at the end.
  if (!said_.empty() && changes.last == 0) return;
  std::string command = TakeBackPlan(plan, changes, is_complete, typed_.text);
  if (command.empty()) return;
  if (tops_.size() > 1) command = TakeBackChanges(tops_, changes, typed_.text);
  if (std::exchange(said_, command) == command) return;
  FlushOutput();
  Note(absl::StrCat("to take this back", typed_.has_password ? ", with the same --auth" : "", ": ",
                    command));
}

}  // namespace pando::cli
