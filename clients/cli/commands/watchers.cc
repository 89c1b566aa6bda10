// watchers: shows who watches a node.
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "cli/commands/command.h"
#include "cli/ensemble/inspection.h"

namespace pando::cli {
namespace {

absl::Status ShowWatchers(const Globals& globals, const std::string& path) {
  Connection connection = globals.Connect();
  const std::string& root = connection.options().root;
  v1::ListWatchesRequest request;
  request.set_path(path == "/" && !root.empty() ? root
                   : path.starts_with('/')      ? root + path
                                                : path);
  std::set<int64_t> left_out;  // These servers have not named all their watches.
  const auto answers = FetchWatches(&connection, request, &left_out);
  if (!answers.ok()) return answers.status();
  auto clients = FetchSessionDetails(&connection);
  if (!clients.ok()) return clients.status();

  Json json = Json::array();
  Table table({{"SESSION", true},
               {"SERVER", true},
               {"PORT"},
               {"ADDRESS"},
               {"IDENTITY"},
               {"NAME"},
               {"KIND"},
               {"PATH"}});
  const auto cell = [](const std::string& text) {
    return text.empty() ? "-" : base::Printable(text);
  };
  for (const auto& [server, answer] : *answers) {
    for (const v1::WatchDetails& watch : answer.watches()) {
      const std::string& name = (*clients)[watch.session_id()].name();
      const std::vector<std::string> identities = IdentityTexts(watch.identities());
      json.push_back({{"path", watch.target().path()},
                      {"kind", WatchKindText(watch.target())},
                      {"once", watch.target().once()},
                      {"session_id", watch.session_id()},
                      {"name", name},
                      {"protocol", ProtocolText(watch.protocol())},
                      {"address", watch.address()},
                      {"identities", identities},
                      {"server_id", server}});
      table.Add({watch.session_id() == 0 ? "-" : absl::StrCat(watch.session_id()),
                 absl::StrCat(server), cell(ProtocolText(watch.protocol())), cell(watch.address()),
                 cell(absl::StrJoin(identities, " ")), cell(name), WatchKindText(watch.target()),
                 watch.target().path()});
    }
    if (answer.total() > answer.watches_size()) {
      left_out.insert(server);
      Note(absl::StrCat("server ", server, " has ", answer.total(), " such watches; ",
                        answer.watches_size(), " are shown"));
    }
  }
  const Format format = globals.FormatOr(Format::kTable);
  Print(format == Format::kJson ? Line(json) + "\n" : table.Render(format));
  return left_out.empty() ? absl::OkStatus()
                          : absl::FailedPreconditionError("the list is incomplete");
}

}  // namespace

void AddWatchers(CommandLine* line) {
  const auto [command, path] = AddCommand(
      line, &line->app, "watchers",
      "List the watches on all servers that a change of a node can trigger, with their clients",
      ShowWatchers);
  AddPath(command, path, "The node, which need not exist")->required();
}

}  // namespace pando::cli
