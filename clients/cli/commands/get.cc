#include <unistd.h>

#include <memory>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/moment.h"
#include "cli/ensemble/inspection.h"
#include "cli/subtree/history_reach.h"
#include "cli/subtree/reads.h"

namespace pando::cli {
namespace {

absl::StatusOr<v1::GetResponse> Read(const Globals& globals, const std::string& path,
                                     bool without_data, const subtree::Moment& moment = {}) {
  Connection connection = globals.Connect();
  if (moment.is_present()) return FetchNode(&connection, path, without_data);
  PANDO_RETURN_IF_ERROR(subtree::CheckIsNoUnixTime(&connection, moment));
  // A given revision needs no leader.
  absl::StatusOr<int64_t> revision = moment.revision;
  if (moment.time_ms != 0) {
    revision = subtree::RevisionOf(&connection, path, /*recursive=*/false, moment);
  } else {
    PANDO_RETURN_IF_ERROR(subtree::PreferLongestHistory(&connection, path, {moment.revision}));
  }
  if (!revision.ok()) return revision.status();
  return FetchNode(&connection, path, without_data, *revision);
}

// `owner`, if not empty, follows the number of the session in a table for people.
Table StatTable(const std::string& path, const v1::Stat& stat, Format format,
                const std::string& owner = "") {
  Table table({{"FIELD"}, {"VALUE"}});
  table.Add({"path", path});
  // Uses the field names of StatJson.
  const Json fields = StatJson(stat);
  for (const auto& [field, value] : fields.items()) {
    std::string meaning = field == "ephemeral_owner" ? owner : "";
    if (field == "ctime_ms" || field == "mtime_ms") meaning = TimeText(value.get<int64_t>());
    const std::string number = value.dump();
    table.Add({field, meaning.empty() || format != Format::kTable
                          ? number
                          : absl::StrCat(number, "  ", meaning)});
  }
  return table;
}

// `asked`: the format on the command line, if any.
void PrintRaw(const v1::GetResponse& response, std::optional<Format> asked) {
  PrintLines(response.data(), asked.value_or(Format::kTable));
  const bool ended = response.data().empty() || response.data().back() == '\n';
  if (!ended && ::isatty(STDOUT_FILENO) != 0) Print("\n");
}

absl::Status Get(const Globals& globals, const std::string& path, const subtree::Moment& moment) {
  const auto response = Read(globals, path, /*without_data=*/false, moment);
  if (!response.ok()) return response.status();
  switch (globals.FormatOr(Format::kRaw)) {
    case Format::kRaw:
      PrintRaw(*response, globals.format);
      break;
    case Format::kTable: {
      constexpr size_t kColumns = 1'000;
      Table table = StatTable(path, response->stat(), Format::kTable);
      table.Add({"data", Preview(DataOf(*response), kColumns)});
      Print(table.Render(Format::kTable));
      break;
    }
    case Format::kJson: {
      Json json = {{"path", path}};
      PutData(&json, DataOf(*response));
      json["stat"] = StatJson(response->stat());
      Print(Line(json) + "\n");
      break;
    }
  }
  return absl::OkStatus();
}

absl::Status Stat(const Globals& globals, const std::string& path) {
  const auto response = Read(globals, path, /*without_data=*/true);
  if (!response.ok()) return response.status();
  const Format format = globals.FormatOr(Format::kTable);
  // Only administrators may know the owner. Others get its number, as everybody does.
  std::optional<v1::SessionDetails> owner;
  if (const int64_t id = response->stat().ephemeral_owner(); id != 0) {
    Connection connection = globals.Connect();
    const absl::StatusOr<Caller> caller = FetchCaller(&connection);
    if (caller.ok() && caller->administrator) {
      if (const auto found = FetchSession(&connection, id); found.ok()) owner = found->session();
    }
  }
  if (format == Format::kJson) {
    Json json = {{"path", path}, {"stat", StatJson(response->stat())}};
    if (owner) PutClient(&(json["owner"] = {{"session_id", owner->session_id()}}), *owner);
    Print(Line(json) + "\n");
  } else {
    Print(
        StatTable(path, response->stat(), format, owner ? ClientText(*owner) : "").Render(format));
  }
  return absl::OkStatus();
}

}  // namespace

void AddGet(CommandLine* line) {
  const auto path = std::make_shared<std::string>();
  const auto moment = std::make_shared<subtree::Moment>();
  CLI::App* command = AddCommand(
      line, &line->app, "get",
      "Print a node's data as it is; a terminal gets control characters escaped, unless -o raw",
      [line, path, moment] { return Get(line->globals, *path, *moment); });
  AddPath(command, path.get(), "The node")->required();
  AddRevisionOrTime(command, "--revision", moment.get(),
                    "Print the node as it was after a revision, or at a time such as 14:30");
}

void AddStat(CommandLine* line) {
  const auto [command, path] = AddCommand(
      line, &line->app, "stat", "Print a node's version, size, times and other metadata", Stat);
  AddPath(command, path, "The node")->required();
}

}  // namespace pando::cli
