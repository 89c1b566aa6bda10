#include <memory>

#include "absl/strings/str_cat.h"
#include "cli/commands/command.h"
#include "cli/subtree/batches.h"

namespace pando::cli {
namespace {

struct RmOptions {
  std::string path;
  bool recursive = false;
  bool atomic = false;
  std::optional<int64_t> if_version;
};

// Returns the number of nodes deleted.
absl::StatusOr<int64_t> Delete(const Globals& globals, const RmOptions& options) {
  v1::DeleteRequest request;
  request.set_path(options.path);
  request.set_recursive(options.recursive);
  if (options.if_version) request.set_expected_version(*options.if_version);

  Connection connection = globals.Connect();
  v1::DeleteResponse response;
  const absl::Status status =
      connection.Call(CallKind::kWrite, &v1::TreeService::Stub::Delete, request, &response);
  if (status.ok()) return response.removed_count();
  if (!options.recursive || options.atomic || connection.refusal().reason != "TOO_LARGE")
    return status;
  return DeleteInBatches(&connection, request);
}

absl::Status Rm(const Globals& globals, const RmOptions& options) {
  const absl::StatusOr<int64_t> removed = Delete(globals, options);
  if (!removed.ok()) return removed.status();
  switch (globals.FormatOr(Format::kTable)) {
    case Format::kTable:
      if (options.recursive) Print(absl::StrCat("removed ", *removed, " nodes\n"));
      break;
    case Format::kRaw:
      Print(absl::StrCat(*removed, "\n"));
      break;
    case Format::kJson:
      Print(Line({{"path", options.path}, {"removed_count", *removed}}) + "\n");
      break;
  }
  return absl::OkStatus();
}

}  // namespace

void AddRm(CommandLine* line) {
  const auto options = std::make_shared<RmOptions>();
  CLI::App* command = AddCommand(line, &line->app, "rm", "Delete a node",
                                 [line, options] { return Rm(line->globals, *options); });
  AddPath(command, &options->path, "The node")->required();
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
