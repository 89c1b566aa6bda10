
#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/moment.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/history_reach.h"
#include "cli/subtree/reads.h"
#include "pando/v1/history.grpc.pb.h"

namespace pando::cli {
namespace {

struct HistoryOptions {
  std::string path;
  bool recursive = false;
  subtree::Moment since;
  size_t newest = 0;  // 0: all, oldest first
};

Json HistoryJson(const v1::HistoryEntry& entry) {
  const v1::WatchEvent& event = entry.event();
  Json json = {{"time_ms", entry.time_ms() != 0 ? Json(entry.time_ms()) : Json()},
               {"revision", event.revision()},
               {"kind", EnumText(event.kind())},
               {"path", event.path()}};
  if (event.kind() != v1::EVENT_KIND_DELETED) PutData(&json, DataOf(event));
  json["author"] = nullptr;
  if (entry.has_author()) {
    json["author"] = {{"identities", entry.author().identities()},
                      {"session_id", entry.author().session_id()},
                      {"name", entry.author().name()}};
  }
  json["stat"] = StatJson(event.stat());
  return json;
}

// A long history becomes several tables, so that it takes little memory.
class HistoryPrinter {
 public:
  explicit HistoryPrinter(Format format) : format_(format) {}

  void Add(const v1::HistoryEntry& entry) {
    constexpr size_t kTableRowsMax = 10'000;
    ++count_;
    if (format_ == Format::kJson) return Print(Line(HistoryJson(entry)) + "\n");
    const v1::WatchEvent& event = entry.event();
    table_.Add({entry.time_ms() != 0 ? PreciseTimeText(entry.time_ms()) : "unknown",
                absl::StrCat(event.revision()), EnumText(event.kind()), event.path(),
                event.kind() == v1::EVENT_KIND_DELETED ? "-" : Preview(DataOf(event)),
                entry.has_author() ? subtree::AuthorText(entry.author()) : "unknown"});
    if (count_ % kTableRowsMax == 0) Flush();
  }

  void Flush() {
    if (!table_.empty()) Print(std::exchange(table_, NewTable()).Render(format_));
  }
  size_t count() const { return count_; }

 private:
  static Table NewTable() {
    return Table({{"TIME"}, {"REVISION", true}, {"KIND"}, {"PATH"}, {"VALUE"}, {"AUTHOR"}});
  }

  const Format format_;
  Table table_ = NewTable();
  size_t count_ = 0;
};

// The servers leave out the changes of nodes that the caller may not read, and do not say so.
absl::Status CheckNodesAreReadable(Connection* connection, const HistoryOptions& options) {
  if (!options.recursive)
    return GetIfThere(connection, options.path, /*without_data=*/true).status();
  subtree::SortedTree tree;
  PANDO_RETURN_IF_ERROR(subtree::ReadTree(connection, options.path,
                                          {.may_be_missing = true, .show_progress = false}, &tree));
  return CheckListIsComplete(tree);
}

absl::Status PrintHistory(const Globals& globals, const HistoryOptions& options) {
  v1::ListChangesRequest request;
  request.set_path(options.path);
  request.set_recursive(options.recursive);
  request.set_newest_first(options.newest > 0);
  request.set_page_size(static_cast<int32_t>(std::min<size_t>(options.newest, INT32_MAX)));
  request.set_since_ms(options.since.time_ms);
  if (options.since.revision != 0)
    request.set_start_revision(std::min(options.since.revision, INT64_MAX - 1) + 1);
  Connection connection = globals.Connect();
  PANDO_RETURN_IF_ERROR(subtree::CheckIsNoUnixTime(&connection, options.since));
  PANDO_RETURN_IF_ERROR(subtree::PreferLongestHistory(
      &connection, options.path, {request.start_revision(), request.since_ms()}));
  const Format format = globals.FormatOr(Format::kTable);
  HistoryPrinter printer(format);
  const auto start = subtree::ForEachChange(
      &connection, request, [&](const v1::HistoryEntry& entry) -> absl::StatusOr<bool> {
        printer.Add(entry);
        if (!FlushOutput()) return absl::InternalError("cannot write to the standard output");
        return printer.count() != options.newest;
      });
  printer.Flush();
  if (!start.ok()) return start.status();
  FlushOutput();
  PANDO_RETURN_IF_ERROR(CheckNodesAreReadable(&connection, options));
  if (printer.count() == 0 && format == Format::kTable) {
    Note(absl::StrCat("the change log has no changes of ", options.path,
                      options.since.is_present() ? "" : " in that time", " that you may read",
                      options.recursive ? "" : "; -r includes the nodes below it"));
  }
  const bool has_enough = options.newest > 0 && printer.count() == options.newest;
  if (has_enough || options.since.revision != 0 || start->time_ms == 0 ||
      start->time_ms < request.since_ms())
    return absl::OkStatus();
  const std::string reach =
      absl::StrCat("the change log reaches back to revision ", start->revision, " (about ",
                   TimeText(start->time_ms), "); earlier changes are not kept");
  if (options.since.time_ms != 0) return absl::FailedPreconditionError(reach + " (COMPACTED)");
  Note(reach);
  return absl::OkStatus();
}

}  // namespace

void AddHistory(CommandLine* line) {
  const auto [command, options] =
      AddCommand(line, &line->app, "history",
                 "Print past changes with their time, value and author", PrintHistory);
  AddPath(command, &options->path, "The node, which need not exist any more")->required();
  command->add_flag("-r,--recursive", options->recursive, "Include all descendants");
  command
      ->add_option("-n,--newest", options->newest,
                   "Only the newest N changes, newest first (default: all, oldest first)")
      ->transform(AtLeast(1))
      ->type_name("N");
  AddRevisionOrTime(command, "--since", &options->since,
                    "Only the changes after a revision, or since a time such as 14:30 or 10m "
                    "(default: all that the change log has)")
      // "0" would be read as a revision, so it is turned into the duration 0s.
      ->transform([](const std::string& text) { return text == "0" ? "0s" : text; });
}

}  // namespace pando::cli
