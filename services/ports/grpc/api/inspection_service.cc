#include "api/inspection_service.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "acl/describe.h"
#include "acl/scheme.h"
#include "api/list_token.h"
#include "api/service.h"
#include "api/to_proto.h"
#include "model/contender.h"
#include "model/limits.h"
#include "model/path.h"
#include "recipe/claim.h"

namespace pando::api {
namespace {

static_assert(static_cast<int>(model::Protocol::kGrpc) == v1::CLIENT_PROTOCOL_GRPC);
static_assert(static_cast<int>(model::Protocol::kZooKeeper) == v1::CLIENT_PROTOCOL_ZOOKEEPER);
static_assert(static_cast<int>(model::InspectedWatches::Watch::Kind::kNode) == v1::WATCH_KIND_NODE);
static_assert(static_cast<int>(model::InspectedWatches::Watch::Kind::kSubtree) ==
              v1::WATCH_KIND_SUBTREE);

// The id of a session from ZooKeeper may be negative.
model::SessionId SessionIdOf(int64_t id) { return model::SessionId(static_cast<uint64_t>(id)); }

// Writes the client's protocol, address and identities to `out`, which is a SessionDetails or a
// WatchDetails.
template <class Out>
void WriteClient(model::Protocol protocol, const std::vector<model::Identity>& identities,
                 Out* out) {
  out->set_protocol(static_cast<v1::ClientProtocol>(protocol));
  for (const model::Identity& identity : identities) {
    if (identity.scheme == acl::kIpScheme) {
      out->set_address(identity.id);
    } else if (identity != acl::kAnyone) {
      ToProto(acl::WithoutSecret(identity), out->add_identities());
    }
  }
}

void WriteSession(const model::InspectedSessions::Session& in, v1::SessionDetails* out) {
  out->set_session_id(Number(in.session));
  out->set_timeout_ms(in.timeout_ms);
  out->set_name(in.client.name);
  WriteClient(in.client.protocol, in.client.identities, out);
  out->set_server_id(Number(in.client.server));
  out->set_opened_ms(in.client.opened.ms);
  for (const std::string& path : in.namespaces) out->add_namespaces(path);
  out->set_ephemerals_count(in.ephemerals_count);
}

constexpr std::string_view kSessionDetailsList = "sessions with their clients";

model::Error WriteSessions(const model::Reply& reply, const std::optional<PlaceInList>& place,
                           v1::ListSessionsResponse* out) {
  const auto& result = ResultOf<model::InspectedSessions>(reply);
  PANDO_RETURN_IF_INVALID(CheckRestOfList(kSessionDetailsList, place, result.digests.with_page));
  for (const auto& session : result.sessions) WriteSession(session, out->add_sessions());
  out->set_has_more(result.has_more);
  if (!result.has_more) return {};
  out->set_next_page_token(
      ListToken(kSessionDetailsList, {.revision = place ? place->revision : reply.revision.value(),
                                      .after = result.sessions.back().session.value(),
                                      .rest = result.digests.after_page}));
  return {};
}

void WriteOneSession(const model::Reply& reply, v1::GetSessionResponse* out) {
  for (const auto& session : ResultOf<model::InspectedSessions>(reply).sessions) {
    WriteSession(session, out->mutable_session());
    for (const std::string& path : session.ephemerals) {
      out->add_ephemerals(path);
      if (recipe::IsPlaceName(model::LastName(path)) ||
          model::QueueOfContender(path, /*ephemeral=*/true)) {
        out->add_places(path);
      }
    }
  }
}

void WriteWatch(const model::InspectedWatches::Watch& in, v1::WatchDetails* out) {
  out->mutable_target()->set_path(in.path);
  out->mutable_target()->set_kind(static_cast<v1::WatchKind>(in.kind));
  out->mutable_target()->set_once(in.once);
  out->set_session_id(Number(in.session));
  WriteClient(in.protocol, in.identities, out);
}

model::Error ListSessionDetails(UnaryCall* call, const v1::ListSessionsRequest& in,
                                v1::ListSessionsResponse* out) {
  if (in.page_size() < 0) return InvalidArgument("page_size is negative");
  std::optional<PlaceInList> place;
  PANDO_RETURN_IF_INVALID(ParseListToken(kSessionDetailsList, in.page_token(), &place));
  const model::InspectSessions page{
      .after = place ? model::SessionId(place->after) : SessionIdOf(in.after_session_id()),
      .page_size = static_cast<uint32_t>(in.page_size()),
      .opened_by = model::Revision(place ? place->revision : 0)};
  io::Request request = call->QueryOf(page);
  request.min_revision = std::max(request.min_revision, page.opened_by);
  return call->Ask(std::move(request), [=](io::Completion& done) -> model::Error {
    PANDO_RETURN_IF_INVALID(done.reply.error);
    PANDO_RETURN_IF_INVALID(WriteSessions(done.reply, place, out));
    call->Respond(done.reply.revision);
    return {};
  });
}

model::Error GetSession(UnaryCall* call, const v1::GetSessionRequest& in,
                        v1::GetSessionResponse* out) {
  if (in.session_id() == 0) return InvalidArgument("session_id is missing");
  return call->Forward(call->QueryOf(model::InspectSessions{.only = SessionIdOf(in.session_id())}),
                       [out](const model::Reply& reply) { WriteOneSession(reply, out); });
}

// Looks the session up with a linearizable read before it ends the session. From its own state
// alone, a server cannot tell a mistyped id from a session that it has not applied yet.
model::Error KillSession(UnaryCall* call, const v1::KillSessionRequest& in,
                         v1::KillSessionResponse*) {
  if (in.session_id() == 0) return InvalidArgument("session_id is missing");
  const model::SessionId session = SessionIdOf(in.session_id());
  call->caller().ForgetHeader();
  call->caller().header.consistency = io::Consistency::kLinearizable;
  const auto expire = [call, session](io::Completion& found) -> model::Error {
    PANDO_RETURN_IF_INVALID(found.reply.error);
    return call->Forward(call->CommandOf(model::ExpireSessions{{session}}));
  };
  return call->Ask(call->QueryOf(model::InspectSessions{.only = session}), expire);
}

// Asks the core and then the ZooKeeper port, which keeps its watches itself. `ask_zookeeper` is
// null if the server has no such port.
template <class Result, class Out>
model::Error AskBothPorts(UnaryCall* call, io::Request request,
                          std::function<void(std::function<void(Result)>)> ask_zookeeper,
                          void (*merge)(const Result&, const Result&, Out*), Out* out) {
  return call->Ask(std::move(request), [=](io::Completion& done) -> model::Error {
    PANDO_RETURN_IF_INVALID(done.reply.error);
    const auto of_core = std::make_shared<model::Reply>(std::move(done.reply));
    const auto respond = [=, weak = call->weak_from_this()](Result found) {
      const std::shared_ptr<Call> alive = weak.lock();
      if (alive == nullptr) return;
      alive->RunOnLoop([=, of_zookeeper = std::move(found)] {
        merge(ResultOf<Result>(*of_core), of_zookeeper, out);
        call->Respond(of_core->revision);
      });
    };
    if (ask_zookeeper) {
      ask_zookeeper(respond);
    } else {
      respond({});
    }
    return {};
  });
}

model::Error ListWatches(UnaryCall* call, const v1::ListWatchesRequest& in,
                         v1::ListWatchesResponse* out) {
  if (!in.path().empty()) PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  const model::WatchFilter filter{.path = in.path(), .session = SessionIdOf(in.session_id())};
  std::function<void(std::function<void(model::InspectedWatches)>)> ask;
  if (const auto& inspect = call->server()->options().inspect_zookeeper_watches) {
    ask = [&inspect, filter](auto done) { inspect(filter, std::move(done)); };
  }
  return AskBothPorts(call, {.deadline = call->deadline(), .body = io::InspectWatches{filter}}, ask,
                      WriteWatches, out);
}

model::Error GetActivity(UnaryCall* call, const v1::GetActivityRequest&,
                         v1::GetActivityResponse* out) {
  return AskBothPorts(call, {.deadline = call->deadline(), .body = io::InspectActivity{}},
                      call->server()->options().inspect_zookeeper_activity, WriteActivity, out);
}

}  // namespace

// Takes watches from the two lists alternately, so that the many watches of one port do not push
// those of the other out of the response.
void WriteWatches(const model::InspectedWatches& of_core,
                  const model::InspectedWatches& of_zookeeper, v1::ListWatchesResponse* out) {
  out->set_total(of_core.total + of_zookeeper.total);
  size_t bytes = 0;
  for (size_t i = 0; i < std::max(of_core.watches.size(), of_zookeeper.watches.size()); ++i) {
    for (const auto* watches : {&of_core.watches, &of_zookeeper.watches}) {
      if (i >= watches->size()) continue;
      v1::WatchDetails row;
      WriteWatch((*watches)[i], &row);
      bytes += row.ByteSizeLong();
      if (bytes > model::kListPageBytesMax) return;
      *out->add_watches() = std::move(row);
      if (static_cast<size_t>(out->watches_size()) == model::kInspectedMax) return;
    }
  }
}

void WriteActivity(const model::SessionActivity& of_core,
                   const model::SessionActivity& of_zookeeper, v1::GetActivityResponse* out) {
  const auto write_load = [](const model::Load& load, v1::Load* row) {
    row->set_name(load.name);
    row->set_requests(load.requests);
    row->set_bytes(load.bytes);
  };
  for (const model::Load& load : of_core.clients) write_load(load, out->add_clients());
  for (const model::Load& load : of_core.paths) write_load(load, out->add_paths());
  using Row = model::SessionActivity::Row;
  const auto by_id = [](const Row& a, const Row& b) { return a.session < b.session; };
  std::vector<Row> both;
  std::merge(of_core.sessions.begin(), of_core.sessions.end(), of_zookeeper.sessions.begin(),
             of_zookeeper.sessions.end(), std::back_inserter(both), by_id);
  std::vector<Row> rows;
  for (const Row& row : both) {
    if (rows.empty() || rows.back().session != row.session) rows.push_back({row.session});
    rows.back().requests += row.requests;
    rows.back().watches += row.watches;
  }
  if (rows.size() > kActiveSessionsMax) {
    std::nth_element(rows.begin(), rows.begin() + kActiveSessionsMax, rows.end(),
                     [](const Row& a, const Row& b) { return a.requests > b.requests; });
    rows.resize(kActiveSessionsMax);
    std::sort(rows.begin(), rows.end(), by_id);
  }
  for (const Row& row : rows) {
    v1::SessionActivity* session = out->add_sessions();
    session->set_session_id(Number(row.session));
    session->set_requests(row.requests);
    session->set_watches(row.watches);
  }
}

void AddInspectionService(ServerState* server) {
  AddUnary(server, MethodOf("InspectionService/ListSessions"), ListSessionDetails);
  AddUnary(server, MethodOf("InspectionService/GetSession"), GetSession);
  AddUnary(server, MethodOf("InspectionService/KillSession"), KillSession);
  AddUnary(server, MethodOf("InspectionService/ListWatches"), ListWatches);
  AddUnary(server, MethodOf("InspectionService/GetActivity"), GetActivity);
}

}  // namespace pando::api
