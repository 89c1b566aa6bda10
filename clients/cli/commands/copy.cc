// dump, load, cp and mv.
#include "cli/copy/copy.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/read_file.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/moment.h"
#include "cli/commands/other_ensemble.h"
#include "cli/commands/subtree_path.h"
#include "cli/commands/take_back.h"
#include "cli/copy/consent.h"
#include "cli/copy/past_acls.h"
#include "cli/copy/protection.h"
#include "cli/copy/report.h"
#include "cli/copy/take_back.h"
#include "cli/output/path_text.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/dump.h"
#include "cli/subtree/reads.h"
#include "model/path.h"

namespace pando::cli {
namespace {

struct LoadArguments {
  std::string file;
  std::string path;
  bool has_path = false;
  CopyOptions copy;
};

struct CpArguments {
  std::string source;
  std::string target;
  bool recursive = false;
  CopyOptions copy;
  subtree::Moment moment;
  OtherEnsemble other;
};

struct MvArguments {
  std::string source;
  std::string target;
  CopyOptions copy;
};

// Applies the plan, or only shows it in a dry run. For load, cp and mv, `list_steps` is --dry-run.
absl::Status ShowOrApply(const Globals& globals, Connection* connection, CopyPlan* plan) {
  const Format format = globals.FormatOr(Format::kTable);
  PANDO_RETURN_IF_ERROR(PrintPlan(plan, format));
  return UndoableCommand(globals.typed, connection)
      .Finish(plan, /*dry_run=*/plan->options.list_steps, format);
}

absl::Status RunDump(const Globals& globals, const subtree::DumpOptions& options) {
  if (options.file.empty()) return absl::InvalidArgumentError("FILE: the name is empty");
  Connection connection = globals.Connect();
  const absl::StatusOr<subtree::DumpSummary> summary = subtree::Dump(&connection, options);
  if (!summary.ok()) return summary.status();
  for (const std::string& warning : summary->warnings) Note("warning: " + warning);
  if (options.file == base::kStandardInput) return absl::OkStatus();
  PrintResult(
      globals.FormatOr(Format::kTable),
      {{"revision", summary->revision},
       {"nodes", summary->nodes},
       {"bytes", summary->bytes},
       {"unreadable", summary->unreadable}},
      absl::StrCat("dumped ", subtree::NodesText(summary->nodes), " with ",
                   BytesText(summary->bytes), " of data at revision ", summary->revision, "\n"));
  return absl::OkStatus();
}

absl::Status RunLoad(const Globals& globals, LoadArguments arguments) {
  if (arguments.has_path) {
    PANDO_RETURN_IF_ERROR(
        RemoveTrailingSlash(arguments.copy.scope == CopyScope::kExact, &arguments.path));
    PANDO_RETURN_IF_ERROR(base::Annotate(model::ValidatePath(arguments.path), "PATH"));
  }
  subtree::SortedTree dump;
  PANDO_RETURN_IF_ERROR(subtree::ReadDump(arguments.file, &dump));
  if (dump.unreadable > 0) {
    Note(absl::StrCat("warning: the dump lacks ", subtree::NodesText(dump.unreadable),
                      " that its writer could not read"));
  }
  const std::string top = arguments.has_path ? arguments.path : dump.top;
  Connection connection = globals.Connect();
  CopyPlan plan;
  PANDO_RETURN_IF_ERROR(PlanCopy(&connection, std::move(dump), top, arguments.copy, &plan));
  JudgeRoot(connection.options().root, arguments.has_path, &plan);
  return ShowOrApply(globals, &connection, &plan);
}

absl::StatusOr<subtree::Location> ParseCpLocation(const std::string& text) {
  absl::StatusOr<subtree::Location> location = subtree::ParseLocation(text);
  if (!location.ok() || !location->is_dump()) return location;
  return absl::InvalidArgumentError(absl::StrCat(
      text, " is neither /PATH nor HOST:PORT/PATH; for files, use `pando dump` and `pando load`"));
}

// Returns the path of the copy of `source`. That is `target` itself, unless it was typed with a
// trailing slash and exists: then /a/b is copied to TARGET/b.
absl::StatusOr<std::string> ResolveTarget(Connection* connection, const std::string& source,
                                          const std::string& target, bool has_slash) {
  if (!has_slash || target == "/") return target;
  PANDO_RETURN_IF_ERROR(base::Annotate(model::ValidatePath(source), "SOURCE"));
  PANDO_RETURN_IF_ERROR(base::Annotate(model::ValidatePath(target), "TARGET"));
  // A server that lags may not have the node yet.
  PANDO_RETURN_IF_ERROR(subtree::SyncedRevision(connection).status());
  const absl::StatusOr<bool> exists = NodeExists(connection, target);
  if (!exists.ok()) return exists.status();
  if (!*exists) return target;
  if (source == "/") {
    return absl::InvalidArgumentError(
        "the root has no name to take below TARGET; name the copy itself, without a trailing "
        "slash");
  }
  return target + source.substr(source.rfind('/'));
}

absl::Status RunCp(const Globals& globals, const CpArguments& arguments) {
  const absl::StatusOr<subtree::Location> from = ParseCpLocation(arguments.source);
  if (!from.ok()) return from.status();
  const absl::StatusOr<subtree::Location> to = ParseCpLocation(arguments.target);
  if (!to.ok()) return to.status();
  PANDO_RETURN_IF_ERROR(arguments.other.CheckIsUsed(*from, *to));
  // A target that cannot be reached is found out before a large source is read.
  Connection target(arguments.other.OptionsFor(globals, *to));
  const absl::StatusOr<std::string> top =
      ResolveTarget(&target, from->path, to->path, arguments.target.ends_with('/'));
  if (!top.ok()) return top.status();
  if (from->endpoints == to->endpoints && from->path == *top && arguments.moment.is_present()) {
    return absl::InvalidArgumentError("SOURCE and TARGET are the same node");
  }
  PANDO_RETURN_IF_ERROR(base::Annotate(FetchCaller(&target).status(), "TARGET"));

  subtree::SortedTree tree;
  subtree::ReadOptions read = SourceReadOptions(arguments.copy);
  if (!arguments.recursive) read.depth_max = 1;
  Connection source(arguments.other.OptionsFor(globals, *from));
  PANDO_RETURN_IF_ERROR(base::Annotate(
      subtree::ReadTreeAt(&source, from->path, arguments.moment, read, &tree), "SOURCE"));
  if (!arguments.recursive && tree.nodes.size() > 1) {
    return absl::FailedPreconditionError("SOURCE: " + from->path +
                                         " has children; `pando cp -r` copies them, too");
  }
  if (!arguments.moment.backup.empty()) PANDO_RETURN_IF_ERROR(AddPresentNamespaces(&target, &tree));
  CopyPlan plan;
  PANDO_RETURN_IF_ERROR(PlanCopy(&target, std::move(tree), *top, arguments.copy, &plan));
  if (!arguments.moment.is_present()) {
    PANDO_RETURN_IF_ERROR(
        base::Annotate(JudgePastAcls(&source, plan.source.revision, &plan), "SOURCE"));
  }
  Globals of_target = globals;
  if (!to->endpoints.empty()) of_target.typed = {OptionsToReach(target.options())};
  PANDO_RETURN_IF_ERROR(ShowOrApply(of_target, &target, &plan));
  // Some unreadable nodes are only counted and not in the plan, because they were deleted or became
  // readable before their names could be listed. The command must fail for them too.
  if (plan.source.unreadable == 0) return absl::OkStatus();
  return absl::FailedPreconditionError("SOURCE: " + subtree::UnreadableText(plan.source));
}

absl::Status RunMv(const Globals& globals, const MvArguments& arguments) {
  Connection connection = globals.Connect();
  const absl::StatusOr<std::string> top =
      ResolveTarget(&connection, arguments.source, WithoutTrailingSlash(arguments.target),
                    arguments.target.ends_with('/'));
  if (!top.ok()) return top.status();
  CopyPlan plan;
  PANDO_RETURN_IF_ERROR(PlanMove(&connection, arguments.source, *top, arguments.copy, &plan));
  PANDO_RETURN_IF_ERROR(CheckAtomic(plan));
  return ShowOrApply(globals, &connection, &plan);
}

void AddPlanOptions(CLI::App* command, CopyOptions* options) {
  options->show_progress = true;
  command->add_flag("--dry-run", options->list_steps,
                    "List what would be written or refused, and change nothing");
  AddConsent(command, "--no-namespaces", Risk::kLeavesNamespace, options,
             "Let nodes leave the protection of their namespace");
  command->add_flag("--no-acls", options->no_acls,
                    "New nodes inherit their ACLs, and existing ones keep their ACLs");
  AddNoUndo(command, &options->on_loss);
}

void AddCopyOptions(CLI::App* command, CopyOptions* options) {
  AddPlanOptions(command, options);
  command->add_flag_callback(
      "--delete", [options] { options->scope = CopyScope::kExact; },
      "Delete the nodes that only the target has, except ephemeral ones, and replace "
      "those of another kind");
  command->add_flag("-p,--preserve", options->preserve, "Copy versions and times, too");
  AddConsent(command, "--force", Risk::kSurprise, options,
             "Go on even if it widens an ACL, or a dump lands under another root");
}

constexpr char kCopyRules[] =
    "Copies data, ACLs, kinds, sequence numbers and namespaces, but no ephemeral nodes. Writes\n"
    "only what differs. Not atomic: if it is interrupted, run it again. Exits with status 1 if a\n"
    "node could not be made like its source.";

}  // namespace

void AddDump(CommandLine* line) {
  const auto [command, options] = AddCommand(
      line, &line->app, "dump", "Write a subtree as JSON Lines, at one revision", RunDump);
  AddPath(command, &options->path, "The topmost node")->required();
  command->add_option("FILE", options->file, "The file to write (default -, the standard output)");
  command->add_flag("--no-acls", options->no_acls, "Leave out the ACLs");
  command->add_flag("--partial", options->partial,
                    "Succeed even if you may not read some nodes, or the hashes in their ACLs");
  AddMoment(line, command, &options->moment);
  command->footer(
      "FILE is replaced only by a complete dump, and only you can read it. A dump of / leaves out\n"
      "/zookeeper. See docs/formats/dump.md.");
}

void AddLoad(CommandLine* line) {
  const auto [command, arguments] =
      AddCommand(line, &line->app, "load", "Write the nodes of a dump to the tree", RunLoad);
  line->inputs.AddFile(
      command->add_option("FILE", arguments->file, "The dump; - reads the standard input")
          ->required());
  AddPathPrefix(command, &arguments->path, "Where its topmost node goes (default: where it was)")
      ->each([arguments = arguments](const std::string&) { arguments->has_path = true; });
  AddCopyOptions(command, &arguments->copy);
  command->footer(
      absl::StrCat("Checks the whole dump first: a damaged one changes nothing.\n", kCopyRules));
}

void AddCp(CommandLine* line) {
  const auto [command, arguments] =
      AddCommand(line, &line->app, "cp", "Copy a node or a subtree, also between ensembles", RunCp);
  AddPath(command, &arguments->source, "/PATH, or HOST:PORT,.../PATH in another ensemble", "SOURCE")
      ->required();
  AddPathPrefix(command, &arguments->target,
                "The copy itself, or an existing PARENT/, in the same form", "TARGET")
      ->required();
  command->add_flag("-r,-R,--recursive", arguments->recursive, "Copy all descendants, too");
  AddCopyOptions(command, &arguments->copy);
  AddMoment(line, command, &arguments->moment, "Read SOURCE");
  arguments->other.AddTo(line, command);
  command->footer(absl::StrCat(
      "Reads SOURCE at one revision before it writes, so TARGET may be within it.\n", kCopyRules));
}

void AddMv(CommandLine* line) {
  const auto [command, arguments] =
      AddCommand(line, &line->app, "mv", "Move or rename a node with its subtree", RunMv);
  AddPath(command, &arguments->source, "The topmost node", "SOURCE")->required();
  AddPathPrefix(command, &arguments->target,
                "Its new path, which must not exist, or an existing PARENT/", "TARGET")
      ->required();
  AddPlanOptions(command, &arguments->copy);
  command->add_flag("--atomic", arguments->copy.atomic_only,
                    "Fail if it does not fit one transaction");
  command->footer(
      "Keeps data, ACLs, kinds, versions, times and quotas. Watchers see deletions and creations.\n"
      "Moves nothing if the subtree has an ephemeral node or the top of a namespace, or if\n"
      "another client changes it meanwhile.");
}

}  // namespace pando::cli
