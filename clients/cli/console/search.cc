// The routes that walk a subtree to find something. They keep only what they find.
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/connection/unread_nodes.h"
#include "cli/console/exchange.h"
#include "cli/console/search_text.h"
#include "model/contender.h"
#include "model/path.h"
#include "model/place_name.h"

namespace pando::cli::console {
namespace {

constexpr int64_t kMatchesDefault = 100;
constexpr int64_t kMatchesMax = 1'000;
constexpr size_t kLocksMax = 1'000;
constexpr std::chrono::seconds kSearchTimeMax{20};

struct Scan {
  std::function<void()> start;                     // again if the server is lost
  std::function<bool(const v1::WalkEntry&)> take;  // false: no room for more
  std::function<Json()> found;                     // the fields of the response
};

// Responds with what `scan` has found, and with how far it has got.
Response RunScan(const Exchange& exchange, bool with_data, const Scan& scan) {
  v1::WalkRequest request;
  request.set_path(exchange.path);
  request.set_without_data(!with_data);
  const auto deadline = std::chrono::system_clock::now() + kSearchTimeMax;
  v1::WalkResponse part;
  int64_t scanned = 0;
  bool complete = false;
  UnreadNodes unread(exchange.path);
  const auto walk = [&](const Server& server, grpc::ClientContext* context) {
    scan.start();
    scanned = 0;
    unread = UnreadNodes(exchange.path);
    context->set_deadline(deadline);
    const auto rpc = server.tree->Walk(context, request);
    bool has_room = true;
    while (has_room && rpc->Read(&part)) {
      for (int i = 0; has_room && i < part.entries_size(); ++i, ++scanned) {
        unread.OnRead(part.entries(i));
        // One message can take long, if it has many gzipped nodes.
        has_room = scan.take(part.entries(i)) && std::chrono::system_clock::now() < deadline;
      }
    }
    if (!has_room) context->TryCancel();
    const grpc::Status status = rpc->Finish();
    complete = has_room && status.ok();
    const bool is_late = status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED && scanned > 0;
    return !has_room || is_late ? grpc::Status() : status;
  };
  const Failure failure =
      exchange.shared.backend.Use(CallKind::kStream, exchange.caller, [&](Connection* connection) {
        connection->PrepareRead(request.mutable_header());
        return connection->Call(CallKind::kStream, walk);
      });
  if (failure) return ErrorResponse(*failure);
  Json json = {{"revision", part.revision()},
               {"scanned", scanned},
               {"complete", complete},
               {"unreadable", complete ? unread.count() : 0}};
  json.update(scan.found());
  return JsonResponse(json);
}

}  // namespace

Response GetMatches(const Exchange& exchange) {
  const absl::StatusOr<SearchText> name = SearchText::Of(exchange.Text("name"));
  const absl::StatusOr<SearchText> data = SearchText::Of(exchange.Text("data"));
  for (const absl::Status& status : {name.status(), data.status()}) {
    if (!status.ok()) return ErrorResponse("UNIMPLEMENTED", absl::StrCat(status.message()));
  }
  const bool with_data = !exchange.Text("data").empty();
  const int64_t limit = exchange.Number("limit", kMatchesDefault);
  if (exchange.Text("name").empty() && !with_data) {
    return ErrorResponse("INVALID_ARGUMENT", "say what to find: name=TEXT, data=TEXT or both");
  }
  if (limit < 1 || limit > kMatchesMax) {
    return ErrorResponse("INVALID_ARGUMENT", absl::StrCat("limit must be from 1 to ", kMatchesMax));
  }
  Json matches;
  int64_t partly_searched = 0;
  const auto take = [&](const v1::WalkEntry& node) {
    if (!name->IsIn(model::LastName(node.path()))) return true;
    const SearchText::Outcome outcome = data->FindInData(node.data());
    if (outcome == SearchText::Outcome::kAbsentFromStart) ++partly_searched;
    if (outcome != SearchText::Outcome::kFound) return true;
    if (matches.size() == static_cast<size_t>(limit)) return false;
    matches.push_back({{"path", node.path()}, {"stat", StatJson(node.stat())}});
    return true;
  };
  const auto start = [&] {
    matches = Json::array();
    partly_searched = 0;
  };
  const auto found = [&] {
    return Json{{"matches", matches}, {"partly_searched", partly_searched}};
  };
  return RunScan(exchange, with_data, {start, take, found});
}

// The servers have no list of locks: a lock is a node with places below it.
Response GetLocks(const Exchange& exchange) {
  std::map<std::pair<std::string, std::string>, int64_t> places;  // by path and recipe
  const auto take = [&](const v1::WalkEntry& node) {
    const bool is_ephemeral = node.stat().ephemeral_owner() != 0;
    const bool is_own = is_ephemeral && model::IsPlaceName(model::LastName(node.path()));
    const std::optional<std::string_view> lock =
        is_own ? model::ParentPath(node.path())
               : model::QueueOfContender(node.path(), is_ephemeral);
    if (!lock) return true;
    const std::pair<std::string, std::string> key(*lock, is_own ? "PANDO" : "ZOOKEEPER");
    if (places.size() == kLocksMax && !places.contains(key)) return false;
    ++places[key];
    return true;
  };
  const auto found = [&] {
    Json locks = Json::array();
    for (const auto& [key, count] : places) {
      locks.push_back({{"path", key.first}, {"recipe", key.second}, {"places_count", count}});
    }
    return Json{{"locks", locks}};
  };
  return RunScan(exchange, /*with_data=*/false, {[&] { places.clear(); }, take, found});
}

}  // namespace pando::cli::console
