#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/moment.h"
#include "cli/subtree/sizes.h"

namespace pando::cli {
namespace {

constexpr size_t kLargestCountMax = 10'000;

struct DuArguments {
  std::string path = "/";
  subtree::Moment moment;
  size_t depth = 1;
  size_t largest = 0;  // 0: all, in the order of their paths
  std::string by = "bytes";
};

// The columns have a fixed width, so that each row can be printed at once instead of being kept.
class SizeListing {
 public:
  explicit SizeListing(Format format) : format_(format) {
    if (format_ == Format::kJson) Print("[");
    if (format_ == Format::kTable) PrintRow("NODES", "DATA", "PATH");
  }

  void Add(const subtree::SubtreeSize& size) {
    if (format_ == Format::kJson) {
      Print(any_ ? ",\n " : "");
      Print(Line({{"path", size.path}, {"nodes", size.nodes}, {"bytes", size.bytes}}));
    } else if (format_ == Format::kRaw) {
      Print(absl::StrCat(size.nodes, "\t", size.bytes, "\t", size.path, "\n"));
    } else {
      PrintRow(absl::StrCat(size.nodes), BytesText(size.bytes), FieldText(size.path, format_));
    }
    any_ = true;
  }
  void Finish() const {
    if (format_ == Format::kJson) Print("]\n");
  }

 private:
  static void PrintRow(const std::string& nodes, const std::string& data, const std::string& path) {
    Print(absl::StrFormat("%9s  %10s  %s\n", nodes, data, path));
  }

  const Format format_;
  bool any_ = false;
};

absl::Status RunDu(const Globals& globals, const DuArguments& arguments) {
  Connection connection = globals.Connect();
  subtree::SortedTree tree;
  subtree::ReadOptions read;
  read.with_system = true;
  PANDO_RETURN_IF_ERROR(
      subtree::ReadTreeAt(&connection, arguments.path, arguments.moment, read, &tree));

  SizeListing listing(globals.FormatOr(Format::kTable));
  subtree::LargestSizes largest(arguments.largest, arguments.by == "nodes"
                                                       ? &subtree::SubtreeSize::nodes
                                                       : &subtree::SubtreeSize::bytes);
  subtree::SubtreeSize total;
  PANDO_RETURN_IF_ERROR(
      subtree::ForEachSize(&tree, arguments.depth, [&](const subtree::SubtreeSize& size) {
        if (size.path == tree.top) {
          total = size;
        } else if (arguments.largest > 0) {
          largest.Add(size);
        } else {
          listing.Add(size);
        }
      }));
  for (const subtree::SubtreeSize& size : largest.Sorted()) listing.Add(size);
  listing.Add(total);
  listing.Finish();
  if (tree.unreadable == 0) return absl::OkStatus();
  return absl::FailedPreconditionError("the sizes are too low: " + subtree::UnreadableText(tree));
}

}  // namespace

void AddDu(CommandLine* line) {
  const auto [command, arguments] = AddCommand(
      line, &line->app, "du", "Count the nodes and the data of subtrees, at one revision", RunDu);
  AddPath(command, &arguments->path, "The topmost node (default /)");
  command
      ->add_option("-d,--depth", arguments->depth,
                   "List the subtrees down to N levels below it (default 1; 0: only the total)")
      ->transform(AtLeast(0))
      ->type_name("N");
  CLI::Option* largest = AddNumber(command, "--largest", &arguments->largest, 1, kLargestCountMax,
                                   "List only the N largest of them")
                             ->type_name("N");
  command->add_option("--by", arguments->by, "What makes a subtree large (default bytes)")
      ->check(CLI::IsMember({"bytes", "nodes"}))
      ->needs(largest);
  AddMoment(line, command, &arguments->moment);
  command->footer("The last row is the total. Exits with status 1 if you may not read some nodes.");
}

}  // namespace pando::cli
