#include "machine/inspection.h"

#include <algorithm>
#include <string>
#include <utility>

#include "acl/membership.h"
#include "machine/execution.h"
#include "machine/footprint.h"
#include "model/limits.h"

namespace pando::machine {
namespace {

// Adds about the size of the result to `*bytes`.
model::InspectedSessions::Session Inspected(const State& state, model::SessionId id,
                                            const session::Session& session, size_t* bytes) {
  model::InspectedSessions::Session row{
      .session = id,
      .timeout_ms = session.record.timeout_ms,
      .ephemerals_count = static_cast<int64_t>(session.ephemerals.size())};
  if (session.client != nullptr) row.client = *session.client;
  *bytes += ClientBytes(row.client);
  for (const model::NamespaceId joined : row.client.namespaces) {
    const model::Namespace* space = state.namespaces()->Find(joined);
    if (space == nullptr || *bytes > 2 * model::kListPageBytesMax) continue;
    *bytes += row.namespaces.emplace_back(space->path).size();
  }
  return row;
}

}  // namespace

model::Reply Inspect(const State& state, const model::InspectSessions& inspect) {
  model::InspectedSessions result;
  size_t bytes = 0;
  if (inspect.only) {
    const session::Session* session = state.FindSession(inspect.only);
    if (session == nullptr) {
      return model::Reply::Failure(
          {.reason = model::Reason::kSessionExpired, .detail = "there is no such session"});
    }
    auto& row = result.sessions.emplace_back(Inspected(state, inspect.only, *session, &bytes));
    for (const std::string& path : session->ephemerals) {
      if (row.ephemerals.size() == model::kInspectedMax || bytes > model::kListPageBytesMax) break;
      bytes += row.ephemerals.emplace_back(path).size();
    }
    return {.result = std::move(result)};
  }
  const size_t page = inspect.page_size == 0
                          ? model::kInspectedMax
                          : std::min<size_t>(inspect.page_size, model::kInspectedMax);
  auto next = state.sessions().upper_bound(inspect.after);
  for (; next != state.sessions().end() && result.sessions.size() < page &&
         bytes < model::kListPageBytesMax;
       ++next) {
    result.sessions.push_back(Inspected(state, next->first, next->second, &bytes));
  }
  result.has_more = next != state.sessions().end();
  return {.result = std::move(result)};
}

model::Reply Inspect(const State& state, const Permissions& permissions,
                     const model::ListNamespaces& list) {
  if (!state.cluster()) {
    return model::Reply::Failure(
        {.reason = model::Reason::kNoLeader, .detail = "the ensemble is not formed yet"});
  }
  if (!list.top.empty()) {
    model::Error error = CheckPath(list.top, model::kRootBytesMax);
    const model::Namespace* space = state.namespaces()->At(list.top);
    if (error.ok() && space == nullptr) error = NoNamespace(list.top);
    if (error.ok() && !list.by_administrator) {
      error = acl::CheckRole(*space, model::NamespaceRole::kRead, permissions.identities());
    }
    if (!error.ok()) return model::Reply::Failure(std::move(error));
  }
  model::NamespacesResult result;
  size_t bytes = 0;
  for (const auto& space : state.namespaces()->all()) {
    if (space->path <= list.after || (!list.top.empty() && space->path != list.top)) continue;
    const model::NamespaceRole role = acl::RoleIn(*space, permissions.identities());
    if (role == model::NamespaceRole::kNone && !list.by_administrator) continue;
    if (bytes > model::kListPageBytesMax) {
      result.has_more = true;
      break;
    }
    model::NamespacesResult::Row row{.space = *space,
                                     .usage = state.UsageOf(*space),
                                     .sessions = state.SessionsOf(space->id),
                                     .role = role};
    if (role != model::NamespaceRole::kAdmin && !list.by_administrator) row.space.members.clear();
    bytes += sizeof row + space->path.size();
    for (const auto& member : row.space.members) bytes += sizeof member + member.identity.id.size();
    result.namespaces.push_back(std::move(row));
  }
  return {.result = std::move(result)};
}

}  // namespace pando::machine
