#include "cli/subtree/diff.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "base/read_file.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/moment.h"
#include "cli/commands/other_ensemble.h"
#include "cli/process/exit_code.h"

namespace pando::cli {
namespace {

// As for diff(1).
constexpr int kExitDifferent = 1;
constexpr int kExitTrouble = 2;

struct DiffArguments {
  std::string a;
  std::string b;
  subtree::Moment moment;  // of A
  bool quiet = false;
  subtree::DiffOptions diff;
  OtherEnsemble other;
};

absl::Status ReadForDiff(const Globals& globals, const DiffArguments& arguments,
                         const subtree::Location& location, const subtree::Moment& moment,
                         subtree::SortedTree* tree) {
  if (location.is_dump()) return subtree::ReadDump(location.file, tree);
  Connection connection(arguments.other.OptionsFor(globals, location));
  subtree::ReadOptions read;
  read.with_data = read.with_unreadable = true;
  read.with_acl = !arguments.diff.no_acls;
  // If a subtree is compared with its own past, it may be missing at one of the two moments.
  read.may_be_missing = arguments.b.empty() || arguments.b == arguments.a;
  absl::Status status = subtree::ReadTreeAt(&connection, location.path, moment, read, tree);
  std::error_code ignored;
  const bool is_file = connection.refusal().reason == "NO_NODE" && location.endpoints.empty() &&
                       std::filesystem::is_regular_file(location.path, ignored);
  if (!is_file) return status;
  return absl::NotFoundError(
      absl::StrCat(status.message(), "; for a dump, write file:", location.path));
}

absl::StatusOr<uint64_t> CountDifferences(const Globals& globals, const DiffArguments& arguments) {
  const absl::StatusOr<subtree::Location> a = subtree::ParseLocation(arguments.a);
  if (!a.ok()) return a.status();
  if (arguments.moment.is_present() && arguments.b.empty())
    return absl::InvalidArgumentError("B is required, unless --revision or --backup is given");
  if (!arguments.moment.is_present() && a->is_dump())
    return absl::InvalidArgumentError(
        "--revision and --backup are for A, which must not be a dump then");
  const absl::StatusOr<subtree::Location> b =
      arguments.b.empty() ? a : subtree::ParseLocation(arguments.b);
  if (!b.ok()) return b.status();
  PANDO_RETURN_IF_ERROR(arguments.other.CheckIsUsed(*a, *b));
  if (a->file == base::kStandardInput && b->file == base::kStandardInput) {
    return absl::InvalidArgumentError("the standard input can be read only once");
  }
  subtree::SortedTree tree_a;
  subtree::SortedTree tree_b;
  PANDO_RETURN_IF_ERROR(
      base::Annotate(ReadForDiff(globals, arguments, *a, arguments.moment, &tree_a), "A"));
  PANDO_RETURN_IF_ERROR(base::Annotate(ReadForDiff(globals, arguments, *b, {}, &tree_b), "B"));
  if (!a->is_dump() && tree_a.nodes.size() + tree_b.nodes.size() == 0)
    return absl::NotFoundError(absl::StrCat("there is no node ", a->path, " (NO_NODE)"));
  absl::StatusOr<uint64_t> count =
      subtree::DiffTrees(&tree_a, &tree_b, arguments.diff, globals.FormatOr(Format::kTable),
                         [&](std::string_view text) {
                           if (!arguments.quiet) Print(text);
                         });
  if (!count.ok()) return count;
  if (!FlushOutput()) return absl::InternalError("cannot write to the standard output");
  if (!arguments.diff.no_acls && tree_a.hidden_hashes + tree_b.hidden_hashes > 0) {
    const std::string gap = "password hashes were not compared where you lack ADMIN permission";
    // A difference that was found is certain, whereas "no difference" would be a guess.
    if (*count == 0) {
      return absl::FailedPreconditionError(
          absl::StrCat("the comparison is incomplete: ", gap, "; --no-acls compares the rest"));
    }
    Note("warning: " + gap);
  }
  const bool of_a = tree_a.unreadable > 0;
  if (!of_a && tree_b.unreadable == 0) return count;
  return absl::FailedPreconditionError(
      absl::StrCat("the comparison is incomplete: in ", of_a ? "A, " : "B, ",
                   subtree::UnreadableText(of_a ? tree_a : tree_b)));
}

absl::Status RunDiff(const Globals& globals, const DiffArguments& arguments) {
  const absl::StatusOr<uint64_t> count = CountDifferences(globals, arguments);
  if (!count.ok()) return StatusWithExitCode(kExitTrouble, absl::StrCat(count.status().message()));
  return *count == 0 ? absl::OkStatus() : StatusWithExitCode(kExitDifferent, "");
}

}  // namespace

void AddDiff(CommandLine* line) {
  const auto [command, arguments] =
      AddCommand(line, &line->app, "diff", "Compare two subtrees, in ensembles or dumps", RunDiff);
  line->inputs.AddDash(
      command
          ->add_option("A", arguments->a,
                       "/PATH; HOST:PORT,.../PATH in another ensemble; or a dump: FILE, file:/FILE "
                       "or -")
          ->required());
  line->inputs.AddDash(command->add_option("B", arguments->b,
                                           "The other subtree, in the same forms (with --revision "
                                           "or --backup, by default A as it is now)"));
  AddMoment(line, command, &arguments->moment, "Read A");
  command->add_flag("-q,--quiet", arguments->quiet, "Print nothing: the exit status tells");
  command->add_flag("--no-acls", arguments->diff.no_acls, "Do not compare ACLs");
  command->add_flag("--no-ephemerals", arguments->diff.no_ephemerals, "Ignore ephemeral nodes");
  arguments->other.AddTo(line, command);
  command->footer(
      "Compares data, ACLs and kinds. Marks a node with - if only A has it, + if only B has it, "
      "and\n"
      "~ if it differs. Exit status: 0 the same; 1 different; 2 any error, or unreadable nodes.");
}

}  // namespace pando::cli
