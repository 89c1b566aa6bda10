#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/commands/command.h"
#include "cli/commands/subtree_path.h"
#include "cli/commands/take_back.h"
#include "cli/copy/consent.h"
#include "cli/copy/recursive_plan.h"
#include "cli/copy/report.h"
#include "cli/copy/undo_limit.h"
#include "cli/process/exit_code.h"
#include "model/path.h"

namespace pando::cli {
namespace {

struct RmOptions {
  std::vector<std::string> paths;
  bool force = false;
  bool recursive = false;
  bool atomic = false;
  subtree::OnLoss on_loss = subtree::OnLoss::kRefuse;
  std::optional<int64_t> if_version;
};

void PrintRemoved(const std::string& path, int64_t removed, const RmOptions& options,
                  Format format) {
  PrintResult(format, {{"path", path}, {"removed_count", removed}},
              options.recursive ? absl::StrCat("removed ", removed, " nodes\n") : "",
              absl::StrCat(removed, "\n"));
}

absl::Status DeleteOnePath(const Globals& globals, Connection* connection, const std::string& path,
                           const RmOptions& options) {
  const Format format = globals.FormatOr(Format::kTable);
  RecursiveChange change;
  v1::DeleteRequest& request = *change.operation.mutable_delete_();
  request.set_path(path);
  request.set_recursive(options.recursive);
  if (options.if_version) request.set_expected_version(*options.if_version);
  // This looks at the connection's last call, so that call must be what has failed.
  const auto unless_missing = [&](const absl::Status& status) {
    if (status.ok() || !options.force || connection->refusal().reason != "NO_NODE") return status;
    PrintRemoved(path, 0, options, format);
    return absl::OkStatus();
  };
  if (!options.recursive) {
    const auto deleted =
        connection->Call(CallKind::kWrite, &v1::TreeService::Stub::Delete, request);
    if (deleted.ok()) PrintRemoved(path, deleted->removed_count(), options, format);
    return unless_missing(deleted.status());
  }
  CopyPlan plan;
  const absl::Status planned = PlanRecursiveChange(
      connection, std::move(change),
      {.on_loss = options.on_loss, .show_progress = true, .atomic_only = options.atomic}, &plan);
  if (!planned.ok()) return unless_missing(planned);
  PANDO_RETURN_IF_ERROR(PrintPlan(&plan, format));
  PANDO_RETURN_IF_ERROR(CheckConsent(plan));
  return unless_missing(UndoableCommand(globals.typed, connection).Apply(&plan, [&] {
    const RecursiveChange& done = *plan.recursive;
    PrintRemoved(path, done.batched + done.result.delete_().removed_count(), options, format);
  }));
}

// A further word may be a slip, such as the version in `rm /a 3`, or half of an unquoted path.
absl::Status CheckSeveralPaths(const RmOptions& options) {
  if (options.if_version || options.atomic) {
    return absl::InvalidArgumentError(
        "--if-version and --atomic take one PATH; `pando txn` deletes several nodes atomically");
  }
  for (const std::string& path : options.paths) {
    PANDO_RETURN_IF_ERROR(base::Annotate(model::ValidatePath(path), base::Quoted(path)));
  }
  return absl::OkStatus();
}

absl::Status Rm(const Globals& globals, RmOptions options) {
  for (std::string& path : options.paths)
    PANDO_RETURN_IF_ERROR(RemoveTrailingSlash(options.recursive && !options.force, &path));
  if (options.paths.size() > 1) PANDO_RETURN_IF_ERROR(CheckSeveralPaths(options));
  Connection connection = globals.Connect();
  if (options.paths.size() > 1 && options.on_loss == subtree::OnLoss::kRefuse)
    PANDO_RETURN_IF_ERROR(CheckDeletionsCanBeUndone(&connection, options.paths, options.recursive));
  absl::Status last_failure;
  for (const std::string& path : options.paths) {
    const absl::Status removed = DeleteOnePath(globals, &connection, path, options);
    if (removed.ok()) continue;
    if (!last_failure.ok()) Note(std::string(last_failure.message()));
    last_failure = removed;
    // Without a server, each further path would wait for the whole timeout.
    if (ExitCodeOf(last_failure) != kExitRefused) break;
  }
  return last_failure;
}

}  // namespace

void AddRm(CommandLine* line) {
  const auto [command, options] = AddCommand(line, &line->app, "rm", "Delete nodes", Rm);
  AddPaths(command, &options->paths, "The nodes, in this order. A refusal does not stop the rest")
      ->required();
  command->add_flag("-f,--force", options->force,
                    "Ignore nodes that do not exist. With -r, accept a trailing slash in a script");
  command->add_flag("-r,--recursive", options->recursive, "Delete all descendants, too");
  command->add_flag("--atomic", options->atomic, "With -r: fail instead of deleting in batches");
  AddNoUndo(command, &options->on_loss);
  command->footer(
      "With -r, a subtree of up to 10,000 nodes and 4 MiB is deleted in one transaction. A larger\n"
      "one is deleted in batches, children first, so other clients can see a part of it. If the\n"
      "command is interrupted, run it again. It prints the command that brings the nodes back.");
  command->add_option("--if-version", options->if_version, "Fail unless the node has this version")
      ->transform(Decimal())
      ->type_name("N");
}

}  // namespace pando::cli
