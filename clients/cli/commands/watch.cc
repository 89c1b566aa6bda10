
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/process/child.h"
#include "cli/process/exit_code.h"
#include "cli/subtree/source.h"

namespace pando::cli {
namespace {

struct WatchOptions {
  std::string path;
  bool recursive = false;
  subtree::Moment from;  // a revision is the first to print
  std::string exec;
};

std::string EventLine(const v1::WatchEvent& event, Format format) {
  const std::string kind = EnumText(event.kind());
  const bool deleted = event.kind() == v1::EVENT_KIND_DELETED;
  switch (format) {
    case Format::kRaw:
      return absl::StrCat(event.revision(), "\t", kind, "\t", event.path());
    case Format::kTable: {
      const std::string data = deleted ? "" : Preview(DataOf(event));
      return absl::StrFormat("%-12d %-12s %s%s%s", event.revision(), kind, event.path(),
                             deleted ? "" : "  ", data);
    }
    case Format::kJson:
      break;
  }
  Json json = {{"revision", event.revision()}, {"kind", kind}, {"path", event.path()}};
  if (!deleted) PutData(&json, DataOf(event));
  if (event.has_stat()) json["stat"] = StatJson(event.stat());
  return Line(json);
}

v1::WatchRequest RequestOf(const WatchOptions& options, int64_t from) {
  v1::WatchRequest request;
  request.set_start_revision(from);
  const auto add = [&](v1::WatchKind kind) {
    v1::WatchTarget& target = *request.add_targets();
    target.set_path(options.path);
    target.set_kind(kind);
    target.set_with_data(true);
  };
  if (options.recursive) {
    add(v1::WATCH_KIND_SUBTREE);
  } else {
    add(v1::WATCH_KIND_NODE);
    add(v1::WATCH_KIND_CHILDREN);
  }
  return request;
}

absl::Status RunFor(const v1::WatchEvent& event, const std::string& command) {
  const absl::StatusOr<int> status =
      RunShell(command, event.data(),
               {absl::StrCat("PANDO_EVENT_REVISION=", event.revision()),
                "PANDO_EVENT_KIND=" + EnumText(event.kind()), "PANDO_EVENT_PATH=" + event.path()});
  if (!status.ok()) return status.status();
  if (*status != 0) {
    Note(absl::StrCat("--exec ended with status ", ExitCodeOf(StatusFromWaitStatus(*status)),
                      " for revision ", event.revision(), " of ", event.path()));
  }
  return absl::OkStatus();
}

absl::Status Watch(const Globals& globals, const WatchOptions& options) {
  Connection connection = globals.Connect();
  PANDO_RETURN_IF_ERROR(subtree::CheckIsNoUnixTime(&connection, options.from));
  int64_t from = options.from.revision;
  if (options.from.time_ms != 0) {
    const absl::StatusOr<int64_t> before = subtree::RevisionOf(
        &connection, options.path, /*recursive=*/true, {.time_ms = options.from.time_ms});
    if (!before.ok()) return before.status();
    from = *before + 1;
  } else if (from == 0 && !globals.stale) {
    // A server that lags would report earlier writes as if they were new.
    const auto synced = connection.Read(&v1::TreeService::Stub::Sync);
    if (!synced.ok()) return synced.status();
    from = synced->header().revision() + 1;
  }
  const Format format = globals.FormatOr(Format::kTable);
  const auto take = [&](const v1::WatchResponse& message) {
    for (const v1::WatchEvent& event : message.events()) {
      if (options.exec.empty()) {
        PrintLines(EventLine(event, format) + "\n", format);
      } else {
        PANDO_RETURN_IF_ERROR(RunFor(event, options.exec));
      }
    }
    return FlushOutput() ? absl::OkStatus()
                         : absl::InternalError("cannot write to the standard output");
  };
  const auto resumed = [](int64_t revision) {
    Note(absl::StrCat("the connection was lost; continuing after revision ", revision));
  };
  return connection.Follow([&](auto* streams, auto on_end) {
    streams->Watch(RequestOf(options, from), {.on_message = take, .on_resume = resumed},
                   std::move(on_end));
  });
}

}  // namespace

void AddWatch(CommandLine* line) {
  const auto [command, options] =
      AddCommand(line, &line->app, "watch", "Print changes as they happen, until Ctrl-C", Watch);
  AddPath(command, &options->path, "Node to watch, with its direct children")->required();
  command->add_flag("-r,--recursive", options->recursive, "Watch all descendants");
  const auto parse_from = [from = &options->from](const std::string& text) {
    if (int64_t number = 0; absl::SimpleAtoi(text, &number) && number == 0) return std::string();
    const absl::StatusOr<subtree::Moment> parsed = subtree::ParseMoment(text);
    if (parsed.ok()) *from = *parsed;
    return absl::StrCat(parsed.status().message());
  };
  command->add_option("--from")
      ->description("First revision to print, or a time such as 14:30 (default: from now on)")
      ->check(parse_from)
      ->type_name("REV|TIME");
  command
      ->add_option(
          "--exec", options->exec,
          "For each change, run CMD with sh instead of printing. It gets the data as standard "
          "input, "
          "and PANDO_EVENT_REVISION, PANDO_EVENT_KIND and PANDO_EVENT_PATH in its environment")
      ->type_name("CMD");
}

}  // namespace pando::cli
