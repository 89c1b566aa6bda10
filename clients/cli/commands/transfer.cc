// import and export: copy a local folder into the tree, and back.

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/take_back.h"
#include "cli/copy/copy.h"
#include "cli/copy/report.h"
#include "cli/transfer/export.h"
#include "cli/transfer/import.h"

namespace pando::cli {
namespace {

struct TransferOptions {
  std::string path;
  std::string folder;
  std::string report;
  subtree::OnLoss on_loss = subtree::OnLoss::kRefuse;
};

void PrintSummary(std::string_view verb, const TransferSummary& summary,
                  const SkippedPaths& skipped, std::chrono::milliseconds elapsed, Format format) {
  const double seconds = static_cast<double>(elapsed.count()) / 1000;
  PrintResult(format,
              {{"folders", summary.folders},
               {"files", summary.files},
               {"bytes", summary.bytes},
               {"skipped", skipped.all().size()},
               {"seconds", seconds}},
              absl::StrFormat("%s %d files and %d folders, %s, in %.1f s; skipped %d\n", verb,
                              summary.files, summary.folders, BytesText(summary.bytes), seconds,
                              skipped.all().size()));
}

absl::Status Import(const Globals& globals, const TransferOptions& options) {
  // The parser cannot require them, because `import zookeeper` has neither.
  if (options.folder.empty() || options.path.empty()) {
    return absl::InvalidArgumentError("DIR and PATH are required; see pando import --help");
  }
  SkippedPaths skipped;
  const auto entries = ScanFolder(options.folder, options.path, &skipped);
  if (!entries.ok()) return entries.status();
  const auto started = std::chrono::steady_clock::now();
  subtree::SortedTree source;
  absl::StatusOr<TransferSummary> summary = ReadEntries(*entries, &source, &skipped);
  if (!summary.ok()) return summary.status();
  const Format format = globals.FormatOr(Format::kTable);
  Connection connection = globals.Connect();
  CopyPlan plan;
  PANDO_RETURN_IF_ERROR(PlanCopy(
      &connection, std::move(source), options.path,
      {.on_loss = options.on_loss, .no_acls = true, .show_progress = true, .from_folder = true},
      &plan));
  PANDO_RETURN_IF_ERROR(PrintPlan(&plan, format));
  const absl::Status imported = UndoableCommand(globals.typed, &connection).Apply(&plan, [] {});
  for (const auto& [path, bytes] : plan.too_large) {
    skipped.Add(subtree::RelativePath(plan.top, path).substr(1),
                "more than --max-value-bytes of the server");
    --summary->files;
    summary->bytes -= bytes;
  }
  // Reported even if the import failed.
  PANDO_RETURN_IF_ERROR(skipped.WriteReport(options.report));
  PANDO_RETURN_IF_ERROR(imported);
  const auto elapsed = std::chrono::steady_clock::now() - started;
  PrintSummary("imported", *summary, skipped,
               std::chrono::duration_cast<std::chrono::milliseconds>(elapsed), format);
  if (skipped.all().empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(skipped.all().size(), " files or folders could not be imported"));
}

absl::Status Export(const Globals& globals, const TransferOptions& options) {
  if (options.folder.empty() || options.path.empty()) {
    return absl::InvalidArgumentError("PATH and DIR are required; see pando export --help");
  }
  SkippedPaths skipped;
  Connection connection = globals.Connect();
  absl::StatusOr<TransferSummary> summary;
  std::chrono::milliseconds elapsed{0};
  {
    Progress progress(/*total=*/0);
    summary = ExportSubtree(&connection, options.path, options.folder, &progress, &skipped);
    elapsed = progress.elapsed();
  }
  PANDO_RETURN_IF_ERROR(skipped.WriteReport(options.report));
  if (!summary.ok()) return summary.status();
  PrintSummary("exported", *summary, skipped, elapsed, globals.FormatOr(Format::kTable));
  if (skipped.all().empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(skipped.all().size(), " nodes could not be exported as they are"));
}

}  // namespace

void AddImport(CommandLine* line) {
  const auto [command, options] =
      AddCommand(line, &line->app, "import", "Copy a local folder into the tree", Import);
  command->add_option("DIR", options->folder, "The folder");
  AddPath(command, &options->path, "The node to create or update");
  AddNoUndo(command, &options->on_loss);
  AddReport(command, &options->report);
  command->footer(
      "Folders become nodes with null data, and files become nodes with data. Existing nodes are"
      "\noverwritten, and other nodes are left alone: run an interrupted import again. Symlinks,"
      "\nspecial files, files over the server's limit and names that are invalid in a path are"
      "\nskipped, and the exit status is then 1. The links of a mounted ConfigMap or Secret count "
      "as"
      "\nthe files that they stand for. New nodes inherit their ACLs, because folders have none:"
      "\nto copy a tree with its ACLs, use `pando export zookeeper`. To import a folder named"
      "\nzookeeper, write ./zookeeper.");
  AddImportZooKeeper(line, command);
}

void AddExport(CommandLine* line) {
  const auto [command, options] = AddCommand(
      line, &line->app, "export", "Copy a subtree into a local folder, at one revision", Export);
  AddPath(command, &options->path, "The topmost node");
  command->add_option("DIR", options->folder, "The folder to write to");
  AddReport(command, &options->report);
  command->footer(
      "Nodes with data and without children become files, all others folders. The data of a node"
      "\nthat becomes a folder is skipped. ACLs are not exported: to copy a tree with its ACLs and"
      "\nall data to another server, use `pando export zookeeper`. Exits with status 1 if anything"
      "\nwas skipped. Only you can read the files and new folders of nodes that a namespace or an"
      "\nACL protects.");
  AddExportZooKeeper(line, command);
}

}  // namespace pando::cli
