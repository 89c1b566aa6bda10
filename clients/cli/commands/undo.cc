// undo: shows what it takes to put a subtree back, asks, and does it.
#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/confirmation.h"
#include "cli/commands/moment.h"
#include "cli/commands/take_back.h"
#include "cli/copy/copy.h"
#include "cli/copy/report.h"

namespace pando::cli {
namespace {

struct UndoArguments {
  std::string path;
  subtree::Moment moment;
  subtree::Moment deleted_after;
  subtree::RevisionRange changes;
  bool yes = false;
  bool dry_run = false;
  bool old_members = false;
  int64_t unchanged_since = 0;  // 0: no condition
  CopyOptions copy{.list_steps = true, .show_progress = true};
};

// A member may have been revoked after the backup was made, and nothing records that once its
// namespace is gone.
bool AdmitsOldMembers(const CopyPlan& plan) {
  return std::any_of(plan.namespaces.begin(), plan.namespaces.end(),
                     [](const model::Namespace& space) { return !space.members.empty(); });
}

std::string QuestionOf(const CopyPlan& plan) {
  const std::string top = FieldText(plan.top, Format::kTable);
  if (plan.taken_back) return absl::StrCat("Take back these changes at ", top, "?");
  if (plan.options.only_missing)
    return absl::StrCat("Bring back ", subtree::NodesText(plan.counts.created), " at ", top, "?");
  return absl::StrCat("Put ", top, " back as it was at revision ", plan.source.revision,
                      AdmitsOldMembers(plan) ? ", and admit these members again?" : "?");
}

absl::Status ConfirmUndo(Connection* connection, const CopyPlan& plan, Format format) {
  PrintPlanSummary(plan, /*dry_run=*/true, format);
  FlushOutput();
  PANDO_RETURN_IF_ERROR(CheckFeasible(plan));
  // These two leave the writes of other clients alone, so those may go on.
  const bool keeps_writes = plan.options.only_missing || plan.taken_back;
  if (!CanAskUser()) {
    return absl::FailedPreconditionError(
        absl::StrCat("nothing was written; to confirm, add --yes",
                     AdmitsOldMembers(plan) ? " --old-members" : "",
                     keeps_writes ? "" : absl::StrCat(" --if-unchanged-since ", plan.revision)));
  }
  if (!UserConfirms(QuestionOf(plan))) return absl::FailedPreconditionError("nothing was written");
  return keeps_writes ? absl::OkStatus() : CheckUnchanged(connection, plan, plan.revision);
}

absl::Status MakeUndoPlan(Connection* connection, const UndoArguments& arguments, CopyPlan* plan) {
  const std::string& top = arguments.path;
  if (arguments.changes.first != 0)
    return PlanTakeBack(connection, top, arguments.changes, arguments.copy, plan);
  if (!arguments.moment.is_present())
    return PlanUndo(connection, top, arguments.moment, arguments.copy, plan);
  if (!arguments.deleted_after.is_present())
    return PlanUndoOfDeletions(connection, top, arguments.deleted_after, arguments.copy, plan);
  return PlanUndoOfLastDeletion(connection, top, /*end_revision=*/0, arguments.copy, plan);
}

absl::Status RunUndo(const Globals& globals, const UndoArguments& arguments) {
  Connection connection = globals.Connect();
  CopyPlan plan;
  PANDO_RETURN_IF_ERROR(MakeUndoPlan(&connection, arguments, &plan));
  PANDO_RETURN_IF_ERROR(CheckAtomic(plan));
  if (arguments.unchanged_since != 0)
    PANDO_RETURN_IF_ERROR(CheckUnchanged(&connection, plan, arguments.unchanged_since));
  if (AdmitsOldMembers(plan)) {
    plan.warnings.emplace_back(
        "a removed namespace gets the members of the backup, also those that were revoked since");
  }
  const Format format = globals.FormatOr(Format::kTable);
  PANDO_RETURN_IF_ERROR(PrintPlan(&plan, format));
  const bool writes = !arguments.dry_run && !plan.empty();
  if (writes && !arguments.yes) PANDO_RETURN_IF_ERROR(ConfirmUndo(&connection, plan, format));
  if (writes && arguments.yes && AdmitsOldMembers(plan) && !arguments.old_members) {
    return absl::FailedPreconditionError(
        "nothing was written; add --old-members to admit these members again, or first create the "
        "namespace with those that it should have");
  }
  return FinishUndoablePlan(globals.typed, &connection, &plan, arguments.dry_run, format);
}

}  // namespace

void AddUndo(CommandLine* line) {
  const auto [command, arguments] =
      AddCommand(line, &line->app, "undo",
                 "Bring back the last deletion, or put a subtree back as it was", RunUndo);
  AddPath(command, &arguments->path, "The topmost node, which need not exist any more")->required();
  AddMoment(line, command, &arguments->moment, "Put it back", "--to");
  AddRevisionOrTime(command, "--deleted-after", &arguments->deleted_after,
                    "Bring back what was deleted after a revision or a time")
      ->excludes("--to", "--backup");
  command->add_option("--changes")
      ->description(
          "Take back only the writes of one command, by the revisions that it has printed")
      ->check([changes = &arguments->changes](const std::string& text) {
        const absl::StatusOr<subtree::RevisionRange> range = subtree::ParseRevisionRange(text);
        if (range.ok()) *changes = *range;
        return absl::StrCat(range.status().message());
      })
      ->type_name("REV..[REV]")
      ->excludes("--to", "--backup", "--deleted-after");
  command->add_flag("-y,--yes", arguments->yes, "Write without asking");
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
  command->add_flag("--partial", arguments->copy.partial,
                    "Write the other nodes if some cannot be put back");
  command->add_flag("--no-acls", arguments->copy.no_acls,
                    "Nodes that come back are open to everyone, and the others keep their ACLs");
  command->add_flag("--no-namespaces", arguments->copy.no_namespaces,
                    "Put nodes back although their namespace is gone");
  command->add_flag("--old-members", arguments->old_members,
                    "With --yes: create a removed namespace with the members of the backup");
  AddNoUndo(command, &arguments->copy.no_undo);
  command->footer(
      "Lists the changes, and asks. With only PATH, it brings back the nodes of the last deletion\n"
      "there, and leaves all others alone. With --to or --backup, it also puts back data, ACLs "
      "and\n"
      "kinds, and deletes newer nodes. It is a new write: versions go on, and watchers see it. "
      "Exits\n"
      "with status 1 if it is not confirmed. See docs/undo.md.");
}

}  // namespace pando::cli
