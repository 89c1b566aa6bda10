
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/moment.h"
#include "cli/subtree/tree_drawing.h"

namespace pando::cli {
namespace {

struct TreeOptions {
  std::string path = "/";
  subtree::Moment moment;
  int depth = 0;  // 0: all
};

absl::Status Tree(const Globals& globals, const TreeOptions& options) {
  subtree::ReadOptions read;
  read.depth_max = options.depth;
  subtree::SortedTree tree;
  PANDO_RETURN_IF_ERROR(ReadListedTree(globals, options.path, options.moment, read, &tree));
  std::vector<std::string> paths;
  PANDO_RETURN_IF_ERROR(subtree::ForEachNode(&tree, [&](const subtree::Node& node) {
    paths.push_back(subtree::AbsolutePath(tree.top, node.path));
    return absl::OkStatus();
  }));

  switch (globals.FormatOr(Format::kTable)) {
    case Format::kTable:
      PrintLines(DrawTree(paths), Format::kTable);
      break;
    case Format::kJson:
      Print(Line(TreeJson(paths)) + "\n");
      break;
    case Format::kRaw:
      for (const std::string& path : paths) Print(path + "\n");
      break;
  }
  return CheckListIsComplete(tree);
}

}  // namespace

void AddTree(CommandLine* line) {
  const auto [command, options] =
      AddCommand(line, &line->app, "tree", "Draw a subtree, at one revision", Tree);
  AddPath(command, &options->path, "The topmost node (default /)");
  command->add_option("--depth", options->depth, "Number of levels below it (default: all)")
      ->transform(AtLeast(1))
      ->type_name("N");
  AddMoment(line, command, &options->moment);
}

}  // namespace pando::cli
