// undo: shows what it takes to put a subtree back, asks, and does it.
#include "cli/copy/undo.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/confirmation.h"
#include "cli/commands/moment.h"
#include "cli/commands/take_back.h"
#include "cli/copy/consent.h"
#include "cli/copy/copy.h"
#include "cli/copy/report.h"
#include "cli/output/path_text.h"

namespace pando::cli {
namespace {

struct UndoArguments {
  std::vector<std::string> paths;
  subtree::Moment moment;
  subtree::Moment deleted_after;
  int64_t deletion = 0;  // 0: the user has named none
  subtree::ChangeSelector changes;
  bool yes = false;
  bool dry_run = false;
  int64_t unchanged_since = 0;  // 0: no condition
  CopyOptions copy{.list_steps = true, .show_progress = true};
};

std::string QuestionOf(const CopyPlan& plan) {
  const std::string top = FieldText(plan.top, Format::kTable);
  std::string question =
      absl::StrCat("Put ", top, " back as it was at revision ", plan.source.revision);
  if (plan.options.scope == CopyScope::kMissing)
    question = absl::StrCat("Bring back ", subtree::NodesText(plan.counts.created), " at ", top);
  if (plan.taken_back) question = "Take back these changes at " + top;
  for (const auto& [risk, cause] : plan.concerns) absl::StrAppend(&question, ", although ", cause);
  return question + "?";
}

absl::Status ConfirmUndo(Connection* connection, CopyPlan* plan, Format format) {
  PrintPlanSummary(*plan, /*dry_run=*/true, format);
  FlushOutput();
  const std::string more_options = OptionsToAccept(*plan);
  AcceptConcerns(plan);
  PANDO_RETURN_IF_ERROR(CheckConsent(*plan));
  // These two kinds of undo leave the writes of other clients alone, so the subtree may change
  // while the user decides.
  const bool keeps_writes = plan->options.scope == CopyScope::kMissing || plan->taken_back;
  if (!CanAskUser()) {
    return absl::FailedPreconditionError(
        absl::StrCat("nothing was written; to confirm, add --yes", more_options,
                     keeps_writes ? "" : absl::StrCat(" --if-unchanged-since ", plan->revision)));
  }
  if (!UserConfirms(QuestionOf(*plan))) return absl::FailedPreconditionError("nothing was written");
  return keeps_writes ? absl::OkStatus() : CheckUnchanged(connection, *plan, plan->revision);
}

absl::Status MakeUndoPlan(Connection* connection, const std::string& top,
                          const UndoArguments& arguments, const std::string& reach,
                          CopyPlan* plan) {
  if (arguments.changes.first != 0)
    return PlanTakeBack(connection, top, arguments.changes, arguments.copy, plan);
  if (!arguments.moment.is_present())
    return PlanUndo(connection, top, arguments.moment, arguments.copy, plan);
  if (!arguments.deleted_after.is_present())
    return PlanUndoOfDeletions(connection, top, arguments.deleted_after, arguments.copy, plan);
  // RevisionOf refuses a revision in the future. Without this check, such a revision would silently
  // select the last deletion.
  if (arguments.deletion != 0) {
    PANDO_RETURN_IF_ERROR(
        subtree::RevisionOf(connection, top, /*recursive=*/true, {.revision = arguments.deletion})
            .status());
  }
  absl::Status planned = PlanUndoOfDeletion(
      connection, top, {arguments.deletion, arguments.dry_run, reach}, arguments.copy, plan);
  if (planned.ok()) return planned;
  for (const std::string& candidate : plan->warnings) Note(candidate);
  return planned;
}

absl::Status RunUndo(const Globals& globals, const UndoArguments& arguments) {
  const std::vector<std::string>& paths = arguments.paths;
  if (paths.size() > 1 && (arguments.changes.first == 0 || arguments.copy.atomic_only))
    return absl::InvalidArgumentError(
        "give one PATH; only --changes without --atomic takes several");
  Connection connection = globals.Connect();
  const Format format = globals.FormatOr(Format::kTable);
  UndoableCommand command(globals.typed, &connection, {paths.rbegin(), paths.rend()});
  uint64_t kept = 0;
  for (const std::string& path : paths) {
    CopyPlan plan;
    PANDO_RETURN_IF_ERROR(MakeUndoPlan(&connection, WithoutTrailingSlash(path), arguments,
                                       globals.typed.text, &plan));
    if (path != paths.back())
      PANDO_RETURN_IF_ERROR(JudgeUseOfCopy(&connection, WithoutTrailingSlash(paths.back()), &plan));
    PANDO_RETURN_IF_ERROR(CheckAtomic(plan));
    if (arguments.unchanged_since != 0)
      PANDO_RETURN_IF_ERROR(CheckUnchanged(&connection, plan, arguments.unchanged_since));
    PANDO_RETURN_IF_ERROR(PrintPlan(&plan, format));
    if (!arguments.dry_run && !plan.empty() && !arguments.yes)
      PANDO_RETURN_IF_ERROR(ConfirmUndo(&connection, &plan, format));
    PANDO_RETURN_IF_ERROR(command.Finish(&plan, arguments.dry_run, format));
    PANDO_RETURN_IF_ERROR(CheckCommandHasEnded(&connection, plan));
    const absl::StatusOr<uint64_t> kept_here = arguments.dry_run
                                                   ? plan.counts.kept - plan.kept_containers.size()
                                                   : CountKeptNodes(&connection, plan);
    if (!kept_here.ok()) return kept_here.status();
    kept += *kept_here;
  }
  if (kept == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(subtree::NodesText(kept), arguments.dry_run ? " would" : " could",
                   " not be put back, because a client has written there since"));
}

}  // namespace

void AddUndo(CommandLine* line) {
  const auto [command, arguments] = AddCommand(
      line, &line->app, "undo", "Bring back a deletion, or put a subtree back as it was", RunUndo);
  AddPaths(command, &arguments->paths,
           "The topmost node, which need not exist any more; with --changes, several")
      ->required();
  AddMoment(line, command, &arguments->moment, "Put it back", "--to");
  AddRevisionOrTime(command, "--deleted-after", &arguments->deleted_after,
                    "Bring back what was deleted after a revision or a time")
      ->excludes("--to", "--backup");
  command->add_option("--changes")
      ->description("Take back only the writes of one command, as it has printed them")
      ->check([changes = &arguments->changes](const std::string& text) {
        const auto parsed = subtree::ParseChangeSelector(text);
        if (parsed.ok()) *changes = *parsed;
        return absl::StrCat(parsed.status().message());
      })
      ->type_name("session:ID|REV..[REV]")
      ->excludes("--to", "--backup", "--deleted-after");
  command
      ->add_option("--deletion", arguments->deletion,
                   "Bring back the last deletion up to this revision")
      ->transform(AtLeast(1))
      ->type_name("REV")
      ->excludes("--to", "--backup", "--deleted-after", "--changes");
  command->add_flag("-y,--yes", arguments->yes, "Write without asking");
  AddConsent(command, "--force", Risk::kSurprise, &arguments->copy,
             "Go on even if it widens an ACL, and take the last of several deletions");
  command->add_flag("--dry-run", arguments->dry_run, "Only list what would change");
  command
      ->add_option(
          "--if-unchanged-since", arguments->unchanged_since,
          "Fail if the subtree has changed after this revision, apart from ephemeral nodes")
      ->transform(AtLeast(1))
      ->type_name("REV");
  command->add_flag("--atomic", arguments->copy.atomic_only,
                    "Fail if it does not fit one transaction");
  command->add_flag("--only-node", arguments->copy.only_top, "Leave the node's descendants alone");
  AddConsent(command, "--partial", Risk::kPartial, &arguments->copy,
             "Write the other nodes if some cannot be put back");
  command->add_flag("--no-acls", arguments->copy.no_acls,
                    "Nodes that come back inherit their ACLs, and the others keep theirs");
  AddConsent(command, "--no-namespaces", Risk::kLeavesNamespace, &arguments->copy,
             "Put nodes back although their namespace is gone");
  AddConsent(command, "--old-members", Risk::kOldMembers, &arguments->copy,
             "With --yes: create a removed namespace with the members of the backup");
  AddNoUndo(command, &arguments->copy.on_loss);
  command->footer(
      "Lists the changes, and asks. With only PATH, it brings back the nodes of the deletion "
      "there,\n"
      "and leaves all others alone. If you can mean several changes, it only lists them with "
      "their\n"
      "commands. With --to or --backup, it also puts back data, ACLs and kinds, and deletes newer\n"
      "nodes. It is a new write: versions go on, and watchers see it. Exits with status 1 if it "
      "is\n"
      "not confirmed, or if a node is not put back. See docs/undo.md.");
}

}  // namespace pando::cli
