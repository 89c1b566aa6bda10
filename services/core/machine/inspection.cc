#include "machine/inspection.h"

#include <array>
#include <bit>
#include <cstdint>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include "acl/membership.h"
#include "base/hash.h"
#include "base/wire.h"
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
  *bytes += sizeof row + ClientBytes(row.client);
  for (const model::NamespaceId joined : row.client.namespaces) {
    const model::Namespace* space = state.namespaces()->Find(joined);
    if (space == nullptr || *bytes > model::kInspectedBytesMax + model::kMiB / 2) continue;
    *bytes += row.namespaces.emplace_back(space->path).size();
  }
  return row;
}

// The digests of rows are added up, so that a page can be split off at any row.
void AddToDigests(std::string_view row, bool is_after_page, model::PageDigests* digests) {
  const uint64_t hash = base::Hash64(row);
  digests->with_page += hash;
  if (is_after_page) digests->after_page += hash;
}

// Returns what only a change of the namespace changes. Any write may change its usage.
std::string DefinitionOf(const model::Namespace& space) {
  std::string bytes;
  base::Writer writer(&bytes);
  writer.Fixed64(space.id.value());
  for (const auto limit : model::kNamespaceLimits)
    writer.Fixed64(static_cast<uint64_t>(space.limits.*limit));
  for (const model::NamespaceMember& member : space.members) {
    writer.Bytes(member.identity.scheme);
    writer.Bytes(member.identity.id);
    writer.Varint(std::to_underlying(member.role));
  }
  return bytes;
}

}  // namespace

model::Reply Inspect(const State& state, model::Revision applied,
                     const model::InspectSessions& inspect) {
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
  const size_t page = inspect.page_size == 0 ? state.sessions().size() : inspect.page_size;
  for (const auto& [id, session] :
       std::ranges::subrange(state.sessions().upper_bound(inspect.after), state.sessions().end())) {
    // The id of a session is the revision of its opening, unless it has come from ZooKeeper.
    const model::Revision opened(id.value());
    if (inspect.opened_by && opened > inspect.opened_by && opened <= applied) continue;
    result.has_more = result.sessions.size() == page || bytes >= model::kInspectedBytesMax;
    const auto row = std::bit_cast<std::array<char, sizeof(uint64_t)>>(id.value());
    AddToDigests({row.data(), row.size()}, result.has_more, &result.digests);
    if (!result.has_more) result.sessions.push_back(Inspected(state, id, session, &bytes));
  }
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
    result.has_more = bytes >= model::kInspectedBytesMax;
    AddToDigests(DefinitionOf(*space), result.has_more, &result.digests);
    if (result.has_more) continue;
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
