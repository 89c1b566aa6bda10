
#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/commands/command.h"
#include "cli/commands/subtree_path.h"
#include "cli/process/exit_code.h"
#include "cli/subtree/batches.h"
#include "model/path.h"

namespace pando::cli {
namespace {

struct RmOptions {
  std::vector<std::string> paths;
  bool force = false;
  bool recursive = false;
  bool atomic = false;
  std::optional<int64_t> if_version;
};

// Returns the number of nodes deleted.
absl::StatusOr<int64_t> Delete(Connection* connection, const std::string& path,
                               const RmOptions& options) {
  v1::DeleteRequest request;
  request.set_path(path);
  request.set_recursive(options.recursive);
  if (options.if_version) request.set_expected_version(*options.if_version);

  v1::DeleteResponse response;
  const absl::Status status =
      connection->Call(CallKind::kWrite, &v1::TreeService::Stub::Delete, request, &response);
  if (status.ok()) return response.removed_count();
  if (options.force && connection->refusal().reason == "NO_NODE") return 0;
  if (!options.recursive || options.atomic || connection->refusal().reason != "TOO_LARGE")
    return status;
  return DeleteInBatches(connection, request);
}

void PrintRemoved(const std::string& path, int64_t removed, const RmOptions& options,
                  Format format) {
  switch (format) {
    case Format::kTable:
      if (options.recursive) Print(absl::StrCat("removed ", removed, " nodes\n"));
      break;
    case Format::kRaw:
      Print(absl::StrCat(removed, "\n"));
      break;
    case Format::kJson:
      Print(Line({{"path", path}, {"removed_count", removed}}) + "\n");
      break;
  }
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
  absl::Status last_failure;
  for (const std::string& path : options.paths) {
    const absl::StatusOr<int64_t> removed = Delete(&connection, path, options);
    if (removed.ok()) {
      PrintRemoved(path, *removed, options, globals.FormatOr(Format::kTable));
      continue;
    }
    if (!last_failure.ok()) Note(std::string(last_failure.message()));
    last_failure = removed.status();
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
  command->footer(
      "With -r, a subtree of up to 10,000 nodes is deleted in one transaction. One that is too "
      "large"
      "\nfor that is deleted in batches, children first, so other clients can see a part of it. If "
      "the"
      "\ncommand is interrupted, run it again.");
  command->add_option("--if-version", options->if_version, "Fail unless the node has this version")
      ->transform(Decimal())
      ->type_name("N");
}

}  // namespace pando::cli
