#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/commands/command.h"
#include "cli/ensemble/inspection.h"
#include "cli/ensemble/lock_queue.h"
#include "model/path.h"
#include "pando/v1/inspection.grpc.pb.h"

namespace pando::cli {
namespace {

absl::StatusOr<std::vector<v1::Session>> ListSessions(Connection* connection) {
  std::vector<v1::Session> sessions;
  PANDO_RETURN_IF_ERROR(connection->ForEachPage(
      &v1::SessionService::Stub::List, v1::SessionServiceListRequest(), [&](const auto& page) {
        sessions.insert(sessions.end(), page.sessions().begin(), page.sessions().end());
        return absl::OkStatus();
      }));
  return sessions;
}

std::string OrDash(const std::string& text) { return text.empty() ? "-" : text; }

std::string ServerCell(const v1::SessionDetails& client) {
  return client.server_id() == 0 ? "-" : absl::StrCat(client.server_id());
}

absl::Status SessionLs(const Globals& globals) {
  Connection connection = globals.Connect();
  const auto sessions = ListSessions(&connection);
  if (!sessions.ok()) return sessions.status();
  auto clients = FetchSessionDetails(&connection);
  if (!clients.ok()) return clients.status();
  absl::StatusOr<std::map<int64_t, v1::SessionActivity>> activity =
      std::map<int64_t, v1::SessionActivity>();
  std::set<int64_t> silent;
  if (!clients->empty()) activity = FetchActivity(&connection, &silent);
  if (!activity.ok()) return activity.status();

  const Format format = globals.FormatOr(Format::kTable);
  Json json = Json::array();
  Table table({{"SESSION", true},
               {"TIMEOUT MS", true},
               {"EPHEMERALS", true},
               {"KEPT REPLIES", true},
               {"ATTACHED AT", true},
               {"WATCHES", true},
               {"SERVER", true},
               {"PORT"},
               {"ADDRESS"},
               {"IDENTITY"},
               {"NAME"}});
  for (const v1::Session& session : *sessions) {
    const v1::SessionDetails& client = (*clients)[session.session_id()];
    const v1::SessionActivity& active = (*activity)[session.session_id()];
    // Only a session's own server counts its watches and requests.
    const bool is_counted = !silent.contains(client.server_id());
    if (format == Format::kJson) {
      json.push_back({{"session_id", session.session_id()},
                      {"timeout_ms", session.timeout_ms()},
                      {"ephemerals_count", session.ephemerals_count()},
                      {"kept_replies_count", session.kept_replies_count()},
                      {"attach_revision", session.attach_revision()},
                      {"watches_count", is_counted ? Json(active.watches()) : Json()},
                      {"requests_count", is_counted ? Json(active.requests()) : Json()}});
      PutClient(&json.back(), client);
      continue;
    }
    // The client chose these texts: they must not add fields or lines to raw output either.
    table.Add({absl::StrCat(session.session_id()), absl::StrCat(session.timeout_ms()),
               absl::StrCat(session.ephemerals_count()), absl::StrCat(session.kept_replies_count()),
               absl::StrCat(session.attach_revision()),
               is_counted ? absl::StrCat(active.watches()) : "-", ServerCell(client),
               OrDash(ProtocolText(client.protocol())), OrDash(client.address()),
               OrDash(base::Printable(absl::StrJoin(IdentityTexts(client.identities()), " "))),
               OrDash(base::Printable(client.name()))});
  }
  Print(format == Format::kJson ? Line(json) + "\n" : table.Render(format));
  return absl::OkStatus();
}

// Returns "held" or "waiting"; "queued" if the queue does not tell, or is not readable.
std::string StateOfPlace(Connection* connection, const std::string& place) {
  const auto found = FetchLockQueue(connection, std::string{model::ParentPath(place)});
  if (!found.ok()) return "queued";
  const v1::DescribeResponse& queue = found->places;
  const auto is_it = [&](const v1::LockPlace& other) { return other.ownership_path() == place; };
  if (is_it(queue.holder()) ||
      std::any_of(queue.other_holders().begin(), queue.other_holders().end(), is_it)) {
    return "held";
  }
  return std::any_of(queue.waiting().begin(), queue.waiting().end(), is_it) ? "waiting" : "queued";
}

absl::StatusOr<Json> FetchSessionJson(const Globals& globals, int64_t id,
                                      std::set<int64_t>* silent) {
  Connection connection = globals.ConnectWithoutRoot();
  const absl::StatusOr<v1::GetSessionResponse> found = FetchSession(&connection, id);
  if (!found.ok()) return found.status();
  v1::ListWatchesRequest of_session;
  of_session.set_session_id(id);
  const auto watches = FetchWatches(&connection, of_session, silent);
  if (!watches.ok()) return watches.status();

  Json json = {{"session_id", id}, {"timeout_ms", found->session().timeout_ms()}};
  PutClient(&json, found->session());
  json["ephemerals_count"] = found->session().ephemerals_count();
  json["ephemerals"] =
      std::vector<std::string>(found->ephemerals().begin(), found->ephemerals().end());
  json["locks"] = Json::array();
  for (const std::string& place : found->places()) {
    json["locks"].push_back({{"path", model::ParentPath(place)},
                             {"ownership_path", place},
                             {"state", StateOfPlace(&connection, place)}});
  }
  int64_t total = 0;
  json["watches"] = Json::array();
  for (const auto& [server, answer] : *watches) {
    total += answer.total();
    for (const v1::WatchDetails& watch : answer.watches()) {
      json["watches"].push_back({{"path", watch.target().path()},
                                 {"kind", WatchKindText(watch.target())},
                                 {"once", watch.target().once()},
                                 {"server_id", server}});
    }
  }
  json["watches_count"] = total;
  return json;
}

Table SessionTable(const Json& session) {
  Table table({{"FIELD"}, {"VALUE"}});
  const auto add = [&table](const char* field, const std::string& value) {
    table.Add({field, OrDash(base::Printable(value))});
  };
  const auto add_rest = [&](const char* field, const char* list, const char* count) {
    const auto rest = session[count].get<size_t>() - session[list].size();
    if (rest > 0) add(field, absl::StrCat("and ", rest, " more"));
  };
  const auto id = session["session_id"].get<int64_t>();
  const auto opened_ms = session["opened_ms"].get<int64_t>();
  add("session", absl::StrCat(id, "  ", HexSessionId(id)));
  add("name", session["name"]);
  add("port", session["protocol"]);
  add("address", session["address"]);
  for (const Json& identity : session["identities"]) add("identity", identity);
  add("server", session["server_id"] == 0 ? "" : session["server_id"].dump());
  add("opened", opened_ms == 0 ? "" : TimeText(opened_ms));
  add("timeout_ms", session["timeout_ms"].dump());
  for (const Json& path : session["namespaces"]) add("namespace", path);
  for (const Json& path : session["ephemerals"]) add("ephemeral", path);
  add_rest("ephemeral", "ephemerals", "ephemerals_count");
  for (const Json& lock : session["locks"]) {
    add("lock", lock["path"].get<std::string>() + "  " + lock["state"].get<std::string>());
  }
  for (const Json& watch : session["watches"]) {
    add("watch", watch["path"].get<std::string>() + "  " + watch["kind"].get<std::string>());
  }
  add_rest("watch", "watches", "watches_count");
  return table;
}

absl::Status SessionShow(const Globals& globals, int64_t id) {
  std::set<int64_t> silent;
  const absl::StatusOr<Json> session = FetchSessionJson(globals, id, &silent);
  if (!session.ok()) return session.status();
  const Format format = globals.FormatOr(Format::kTable);
  Print(format == Format::kJson ? Line(*session) + "\n" : SessionTable(*session).Render(format));
  const auto has_all = [&](const std::string& list) {
    return (*session)[list].size() >= (*session)[list + "_count"].get<size_t>();
  };
  if (silent.empty() && has_all("watches") && has_all("ephemerals")) return absl::OkStatus();
  return absl::FailedPreconditionError("not all of its watches or ephemeral nodes are shown");
}

absl::Status SessionKill(const Globals& globals, int64_t id) {
  Connection connection = globals.Connect();
  v1::KillSessionRequest request;
  request.set_session_id(id);
  const auto killed =
      connection.Call(CallKind::kWrite, &v1::InspectionService::Stub::KillSession, request);
  if (!killed.ok()) return killed.status();
  const int64_t revision = killed->header().revision();
  PrintResult(globals.FormatOr(Format::kTable), {{"session_id", id}, {"revision", revision}},
              absl::StrCat("ended session ", id, " at revision ", revision, "\n"));
  return absl::OkStatus();
}

void AddSessionCommand(CommandLine* line, CLI::App* session, const std::string& name,
                       const std::string& description,
                       absl::Status (*run)(const Globals& globals, int64_t id)) {
  const auto id = std::make_shared<std::string>();
  AddCommand(line, session, name, description,
             [line, id, run] { return run(line->globals, *ParseSessionId(*id)); })
      ->add_option("ID", *id, "The session, in decimal or as 0x and hexadecimal digits")
      ->required()
      ->check(
          [](const std::string& text) {
            return ParseSessionId(text)
                       ? ""
                       : base::Quoted(text) + " is not a session id, such as 4711 or 0x1267";
          },
          "");
}

}  // namespace

void AddSession(CommandLine* line) {
  CLI::App* session = line->app.add_subcommand("session", "Sessions of the ensemble");
  session->require_subcommand(1);
  AddCommand(line, session, "ls", "List the sessions of both ports, with their clients",
             [line] { return SessionLs(line->globals); });
  AddSessionCommand(line, session, "show",
                    "Show a session's client, ephemeral nodes, locks and watches", SessionShow);
  AddSessionCommand(line, session, "kill",
                    "End a session, which deletes its ephemeral nodes and releases its locks",
                    SessionKill);
}

}  // namespace pando::cli
