#include "cli/commands/moment.h"

#include "absl/strings/str_cat.h"

namespace pando::cli {

CLI::Option* AddRevisionOrTime(CLI::App* command, const std::string& name, subtree::Moment* moment,
                               const std::string& description) {
  const auto parse = [moment](const std::string& text) {
    const absl::StatusOr<subtree::Moment> parsed = subtree::ParseMoment(text);
    if (parsed.ok()) *moment = *parsed;
    return absl::StrCat(parsed.status().message());
  };
  return command->add_option(name)->description(description)->check(parse)->type_name("REV|TIME");
}

void AddMoment(CommandLine* line, CLI::App* command, subtree::Moment* moment,
               const std::string& verb, const std::string& name) {
  CLI::Option* past = AddRevisionOrTime(
      command, name, moment,
      verb +
          " as it was after a revision, or at a time such as 14:30, \"10 minutes ago\" or "
          "2026-01-31T09:30:00Z");
  line->inputs.AddFile(command
                           ->add_option("--backup", moment->backup,
                                        verb + " as it is in a file of `pando snapshot save`")
                           ->check([](const std::string& file) {
                             return std::string(file.empty() ? "the name is empty" : "");
                           })
                           ->excludes(past)
                           ->type_name("FILE"));
}

absl::Status ReadListedTree(const Globals& globals, const std::string& top,
                            const subtree::Moment& moment, subtree::ReadOptions options,
                            subtree::SortedTree* tree) {
  Connection connection = globals.Connect();
  options.with_system = true;
  options.show_progress = false;
  tree->nodes = subtree::Spool(SIZE_MAX);
  return subtree::ReadTreeAt(&connection, top, moment, options, tree);
}

absl::Status CheckListIsComplete(const subtree::SortedTree& tree) {
  if (tree.unreadable == 0) return absl::OkStatus();
  return absl::FailedPreconditionError("the list is incomplete: " + subtree::UnreadableText(tree));
}

}  // namespace pando::cli
