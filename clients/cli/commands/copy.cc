// dump, load and cp.
#include "cli/subtree/copy.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "base/read_file.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/other_ensemble.h"
#include "cli/subtree/dump.h"
#include "cli/subtree/survey.h"
#include "model/path.h"

namespace pando::cli {
namespace {

struct LoadArguments {
  std::string file;
  std::string path;
  bool has_path = false;
  subtree::CopyOptions copy;
};

struct CpArguments {
  std::string source;
  std::string target;
  bool recursive = false;
  subtree::CopyOptions copy;
  OtherEnsemble other;
};

absl::Status RunDump(const Globals& globals, const subtree::DumpOptions& options) {
  if (options.file.empty()) return absl::InvalidArgumentError("FILE: the name is empty");
  Connection connection = globals.Connect();
  const absl::StatusOr<subtree::DumpSummary> summary = subtree::Dump(&connection, options);
  if (!summary.ok() || options.file == base::kStandardInput) return summary.status();
  const Format format = globals.FormatOr(Format::kTable);
  if (format == Format::kJson) {
    Print(Line({{"revision", summary->revision},
                {"nodes", summary->nodes},
                {"bytes", summary->bytes},
                {"unreadable", summary->unreadable}}) +
          "\n");
  } else if (format == Format::kTable) {
    Print(absl::StrCat("dumped ", subtree::NodesText(summary->nodes), " with ",
                       BytesText(summary->bytes), " of data at revision ", summary->revision,
                       "\n"));
  }
  return absl::OkStatus();
}

absl::Status RunLoad(const Globals& globals, const LoadArguments& arguments) {
  if (arguments.has_path) {
    PANDO_RETURN_IF_ERROR(base::Annotate(model::ValidatePath(arguments.path), "PATH"));
  }
  subtree::SortedTree dump;
  PANDO_RETURN_IF_ERROR(subtree::ReadDump(arguments.file, &dump));
  if (dump.unreadable > 0) {
    Note(absl::StrCat("warning: the dump lacks ", subtree::NodesText(dump.unreadable),
                      " that its writer could not read"));
  }
  return subtree::CopyTree(&dump, globals.ToConnectionOptions(),
                           arguments.has_path ? arguments.path : dump.top, arguments.copy,
                           globals.FormatOr(Format::kTable));
}

absl::StatusOr<subtree::Location> ParseCpLocation(const std::string& text) {
  absl::StatusOr<subtree::Location> location = subtree::ParseLocation(text);
  if (!location.ok() || !location->is_dump()) return location;
  return absl::InvalidArgumentError(absl::StrCat(
      text, " is neither /PATH nor HOST:PORT/PATH; for files, use `pando dump` and `pando load`"));
}

absl::Status CheckHasNoChildren(Connection* connection, const std::string& path) {
  v1::GetRequest request;
  request.set_path(path);
  request.set_without_data(true);
  v1::GetResponse response;
  PANDO_RETURN_IF_ERROR(
      connection->Call(CallKind::kRead, &v1::TreeService::Stub::Get, request, &response));
  if (response.stat().children_count() == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(path + " has children; `pando cp -r` copies them, too");
}

absl::Status RunCp(const Globals& globals, const CpArguments& arguments) {
  const absl::StatusOr<subtree::Location> from = ParseCpLocation(arguments.source);
  if (!from.ok()) return from.status();
  const absl::StatusOr<subtree::Location> to = ParseCpLocation(arguments.target);
  if (!to.ok()) return to.status();
  PANDO_RETURN_IF_ERROR(arguments.other.CheckIsUsed(*from, *to));
  if (arguments.source == arguments.target) {
    return absl::InvalidArgumentError("SOURCE and TARGET are the same node");
  }
  // A target that cannot be reached is found out before a large source is read.
  Connection target(arguments.other.OptionsFor(globals, *to));
  PANDO_RETURN_IF_ERROR(base::Annotate(FetchCaller(&target).status(), "TARGET"));

  subtree::SortedTree tree;
  {
    Connection source(arguments.other.OptionsFor(globals, *from));
    subtree::ReadOptions read;
    read.with_data = read.with_unreadable = true;
    read.with_acl = !arguments.copy.no_acls;
    absl::Status status;
    if (!arguments.recursive) status = CheckHasNoChildren(&source, from->path);
    if (status.ok()) status = subtree::ReadTree(&source, from->path, read, &tree);
    PANDO_RETURN_IF_ERROR(base::Annotate(status, "SOURCE"));
  }
  subtree::WarnOfUnknownKinds(tree);
  PANDO_RETURN_IF_ERROR(subtree::CopyTree(&tree, target.options(), to->path, arguments.copy,
                                          globals.FormatOr(Format::kTable)));
  // These were deleted or opened before their names could be listed.
  if (tree.unreadable == 0) return absl::OkStatus();
  return absl::FailedPreconditionError("SOURCE: " + subtree::UnreadableText(tree));
}

void AddCopyOptions(CLI::App* command, subtree::CopyOptions* options) {
  command->add_flag("--dry-run", options->dry_run,
                    "List what would be created, updated or refused, and change nothing");
  command->add_flag("--no-acls", options->no_acls,
                    "New nodes are open to everyone, and existing ones keep their ACLs");
  command->add_flag("-p,--preserve", options->preserve, "Copy versions and times, too");
}

constexpr char kCopyRules[] =
    "Copies data, ACLs, kinds and sequence numbers, but no ephemeral nodes. Writes only what\n"
    "differs, and keeps nodes that only the target has. Not atomic: if it is interrupted, run it\n"
    "again. Exits with status 1 if a node could not be made like its source.";

}  // namespace

void AddDump(CommandLine* line) {
  const auto options = std::make_shared<subtree::DumpOptions>();
  CLI::App* command =
      AddCommand(line, &line->app, "dump", "Write a subtree as JSON Lines, at one revision",
                 [line, options] { return RunDump(line->globals, *options); });
  AddPath(command, &options->path, "The topmost node")->required();
  command->add_option("FILE", options->file, "The file to write (default -, the standard output)");
  command->add_flag("--no-acls", options->no_acls, "Leave out the ACLs");
  command->add_flag("--partial", options->partial,
                    "Succeed even if you may not read some nodes, or the hashes in their ACLs");
  command->footer(
      "FILE is replaced only by a complete dump, and only you can read it. A dump of / leaves out\n"
      "/zookeeper. See docs/formats/dump.md.");
}

void AddLoad(CommandLine* line) {
  const auto arguments = std::make_shared<LoadArguments>();
  CLI::App* command = AddCommand(line, &line->app, "load", "Write the nodes of a dump to the tree",
                                 [line, arguments] { return RunLoad(line->globals, *arguments); });
  line->inputs.AddFile(
      command->add_option("FILE", arguments->file, "The dump; - reads the standard input")
          ->required());
  AddPath(command, &arguments->path, "Where its topmost node goes (default: where it was)")
      ->each([arguments](const std::string&) { arguments->has_path = true; });
  AddCopyOptions(command, &arguments->copy);
  command->footer(
      absl::StrCat("Checks the whole dump first: a damaged one changes nothing.\n", kCopyRules));
}

void AddCp(CommandLine* line) {
  const auto arguments = std::make_shared<CpArguments>();
  CLI::App* command =
      AddCommand(line, &line->app, "cp", "Copy a node or a subtree, also between ensembles",
                 [line, arguments] { return RunCp(line->globals, *arguments); });
  AddPath(command, &arguments->source, "/PATH, or HOST:PORT,.../PATH in another ensemble", "SOURCE")
      ->required();
  AddPath(command, &arguments->target, "The copy itself (not its parent), in the same form",
          "TARGET")
      ->required();
  command->add_flag("-r,-R,--recursive", arguments->recursive, "Copy all descendants, too");
  AddCopyOptions(command, &arguments->copy);
  arguments->other.AddTo(line, command);
  command->footer(absl::StrCat(
      "Reads SOURCE at one revision before it writes, so TARGET may be within it.\n", kCopyRules));
}

}  // namespace pando::cli
