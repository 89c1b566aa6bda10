
#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/moment.h"
#include "cli/subtree/walk_entry.h"
#include "model/limits.h"
#include "model/path.h"

namespace pando::cli {
namespace {

struct LsOptions {
  std::string path = "/";
  subtree::Moment moment;
  bool long_form = false;
  bool recursive = false;
};

// Prints nodes in the requested format.
class Listing {
 public:
  Listing(Format format, bool long_form) : format_(format), long_form_(long_form) {
    if (format_ == Format::kJson) Print("[");
  }

  // `stat`: null if the client may not read the node.
  void Add(const std::string& name, const std::string& path, const v1::Stat* stat) {
    if (format_ == Format::kJson) {
      const Json node = {{"name", model::LastName(path)},
                         {"path", path},
                         {"stat", stat == nullptr ? Json() : StatJson(*stat)}};
      Print(absl::StrCat(any_ ? ",\n " : "", Line(node)));
    } else if (!long_form_) {
      PrintLines(name + "\n", format_);
    } else if (stat == nullptr) {
      table_.Add({"-", "-", "-", "-", "-", name});
    } else {
      table_.Add({absl::StrCat(stat->version()), absl::StrCat(stat->children_count()),
                  absl::StrCat(stat->data_length()), TimeText(stat->mtime_ms()),
                  stat->ephemeral_owner() == 0 ? "-" : absl::StrCat(stat->ephemeral_owner()),
                  name});
    }
    any_ = true;
  }

  void Finish() {
    if (format_ == Format::kJson) {
      Print("]\n");
    } else if (!table_.empty()) {
      Print(table_.Render(format_));
    }
  }

 private:
  const Format format_;
  const bool long_form_;
  bool any_ = false;
  Table table_{
      {{"VERSION", true}, {"CHILDREN", true}, {"BYTES", true}, {"MODIFIED"}, {"OWNER"}, {"NAME"}}};
};

absl::Status ListChildren(Connection* connection, const LsOptions& options, bool with_stat,
                          Format format) {
  v1::ListRequest request;
  request.set_path(options.path);
  request.set_with_stat(with_stat);
  request.set_page_size(model::kListPageMax);
  std::optional<Listing> listing;
  subtree::SortedTree unread;
  PANDO_RETURN_IF_ERROR(connection->ForEachPage(
      &v1::TreeService::Stub::List, request, [&](const v1::ListResponse& response) {
        // The listing begins only here, so that an error has no output.
        if (!listing) listing.emplace(format, options.long_form);
        for (const v1::ListEntry& entry : response.entries()) {
          const std::string path = model::JoinPath(options.path, entry.name());
          listing->Add(entry.name(), path, entry.has_stat() ? &entry.stat() : nullptr);
          if (options.long_form && !entry.has_stat() && unread.unreadable++ == 0)
            unread.unreadable_example = path;
        }
        return absl::OkStatus();
      }));
  listing->Finish();
  return CheckListIsComplete(unread);
}

absl::Status ListSubtree(const Globals& globals, const LsOptions& options, Format format) {
  subtree::ReadOptions read;
  read.depth_max = options.recursive ? 0 : 1;
  read.with_unreadable = !options.recursive;
  subtree::SortedTree tree;
  PANDO_RETURN_IF_ERROR(ReadListedTree(globals, options.path, options.moment, read, &tree));
  Listing listing(format, options.long_form);
  PANDO_RETURN_IF_ERROR(subtree::ForEachNode(&tree, [&](const subtree::Node& node) {
    if (node.path.empty()) return absl::OkStatus();
    const v1::WalkEntry entry = subtree::EntryOf(tree.top, node);
    listing.Add(options.recursive ? entry.path() : node.path.substr(1), entry.path(),
                node.unreadable ? nullptr : &entry.stat());
    return absl::OkStatus();
  }));
  listing.Finish();
  const bool lacks_stats = options.long_form || (tree.lost > 0 && format == Format::kJson);
  return options.recursive || lacks_stats ? CheckListIsComplete(tree) : absl::OkStatus();
}

absl::Status Ls(const Globals& globals, const LsOptions& options) {
  const Format format = globals.FormatOr(Format::kTable);
  if (options.recursive || !options.moment.is_present())
    return ListSubtree(globals, options, format);
  Connection connection = globals.Connect();
  const bool with_stat = options.long_form || format == Format::kJson;
  return ListChildren(&connection, options, with_stat, format);
}

}  // namespace

void AddLs(CommandLine* line) {
  const auto [command, options] = AddCommand(
      line, &line->app, "ls", "List the children of a node, in the order of their names", Ls);
  AddPath(command, &options->path, "The parent (default /)");
  command->add_flag("-l", options->long_form,
                    "Show version, number of children, size, time and owner");
  command->add_flag("-R", options->recursive,
                    "List all descendants, with their paths, at one revision");
  AddMoment(line, command, &options->moment);
}

}  // namespace pando::cli
