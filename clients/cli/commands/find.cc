#include <limits>

#include "absl/time/clock.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/moment.h"
#include "cli/subtree/node_filter.h"
#include "cli/subtree/sorted_tree.h"

namespace pando::cli {
namespace {

struct FindArguments {
  std::string path = "/";
  subtree::Moment moment;
  int depth = 0;  // 0: all
  subtree::Conditions conditions;
};

std::string FoundJson(const v1::WalkEntry& entry, const subtree::Node& node) {
  return Line({{"path", entry.path()},
               {"kind", node.kind ? Json(subtree::KindName(*node.kind)) : Json()},
               {"stat", StatJson(entry.stat())}});
}

absl::Status RunFind(const Globals& globals, const FindArguments& arguments) {
  const subtree::Conditions& conditions = arguments.conditions;
  const auto filter = subtree::NodeFilter::Create(conditions, absl::ToUnixMillis(absl::Now()));
  if (!filter.ok()) return filter.status();
  const Format format = globals.FormatOr(Format::kTable);

  subtree::Spool found;
  subtree::ReadOptions read;
  read.with_system = true;
  read.with_data = conditions.needs_data();
  read.depth_max = arguments.depth;
  read.consume = [&](const v1::WalkEntry& entry, const subtree::Node& node) {
    if (!node.kind && conditions.kind && conditions.kind != model::NodeKind::kEphemeral) {
      return absl::FailedPreconditionError(
          "--kind: the history of that time tells only which nodes were ephemeral");
    }
    if (!(*filter)->Matches(entry, node.kind)) return absl::OkStatus();
    return found.Add(entry.path(), format == Format::kJson ? FoundJson(entry, node) : "");
  };
  Connection connection = globals.Connect();
  subtree::SortedTree tree;
  PANDO_RETURN_IF_ERROR(
      subtree::ReadTreeAt(&connection, arguments.path, arguments.moment, read, &tree));
  PANDO_RETURN_IF_ERROR(found.ForEach([&](const std::string& path, const std::string& json) {
    PrintLines((format == Format::kJson ? json : path) + "\n", format);
    return absl::OkStatus();
  }));
  if (tree.unreadable == 0) return absl::OkStatus();
  return absl::FailedPreconditionError("the search is incomplete: " +
                                       subtree::UnreadableText(tree));
}

}  // namespace

void AddFind(CommandLine* line) {
  const auto [command, arguments] =
      AddCommand(line, &line->app, "find",
                 "List the nodes that meet all conditions, at one revision", RunFind);
  subtree::Conditions* const conditions = &arguments->conditions;
  AddPath(command, &arguments->path, "The topmost node (default /)");

  AddOptionalText(command, "--name", &conditions->name,
                  "The name matches a pattern with *, ? or [a-z]")
      ->type_name("PATTERN");
  AddOptionalText(command, "--path", &conditions->path,
                  "The path matches a pattern, whose * also matches /")
      ->type_name("PATTERN");
  AddOptionalText(command, "--data", &conditions->data, "The data contains TEXT");
  AddOptionalText(command, "--regex", &conditions->regex,
                  "A line of the data matches, as for grep -E")
      ->type_name("REGEX");
  command->add_flag("-i,--ignore-case", conditions->ignore_case, "Ignore case in these four");
  constexpr auto kSizeMax = static_cast<uint64_t>(std::numeric_limits<int64_t>::max());
  command->add_option("--min-size", conditions->bytes_min, "The data has at least SIZE")
      ->transform(SizeAtMost(kSizeMax))
      ->type_name("SIZE");
  command->add_option("--max-size", conditions->bytes_max, "The data has at most SIZE")
      ->transform(SizeAtMost(kSizeMax))
      ->type_name("SIZE");
  AddDuration(command, "--older", &conditions->older, "The data was last set at least TIME ago");
  AddDuration(command, "--newer", &conditions->newer, "The data was last set less than TIME ago");
  command
      ->add_option("--owner", conditions->owner,
                   "The node is an ephemeral one of this session, in decimal or as 0x...")
      ->transform(Decimal())
      ->type_name("SESSION");
  command
      ->add_option_function<std::string>(
          "--kind",
          [conditions](const std::string& name) { conditions->kind = subtree::ParseKind(name); },
          "The node is of this kind")
      ->check(CLI::IsMember({"persistent", "ephemeral", "container", "ttl"}));
  command->add_option("--depth", arguments->depth, "Number of levels below PATH (default: all)")
      ->transform(AtLeast(1))
      ->type_name("N");
  AddMoment(line, command, &arguments->moment);
  command->footer(
      "Prints one path per line; with -o json, one object with the Stat. Exits with status 1 if "
      "you\n"
      "may not read some nodes, and with 0 if it just finds none.");
}

}  // namespace pando::cli
