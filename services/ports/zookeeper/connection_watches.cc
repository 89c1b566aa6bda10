#include "zookeeper/connection_watches.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "acl/membership.h"
#include "jute/encode.h"
#include "zookeeper/errors.h"

namespace pando::zookeeper {
namespace {

using jute::ErrorCode;
using jute::EventType;
using jute::Opcode;

constexpr int32_t kPersistentMode = 0;
constexpr int32_t kRecursiveMode = 1;

bool IsChildrenRead(Opcode type) {
  return type == Opcode::kGetChildren || type == Opcode::kGetChildren2 ||
         type == Opcode::kFilteredList || type == Opcode::kDetailedList;
}

model::Reason AddWithinLimits(ConnectionContext& ctx, WatchTable::Kind kind,
                              const std::string& path, bool restored = false) {
  const model::Reason reason =
      ctx.port->namespaces.Add(kind, path, ctx.id, ctx.identities, restored);
  if (reason == model::Reason::kOk) return reason;
  model::Error error{
      .reason = reason, .path = path, .detail = "there is no room for one more watch"};
  if (reason == model::Reason::kOverloaded) error.limit = model::LimitKind::kWatches;
  ctx.port->on_limit(error, ctx.identities);
  return reason;
}

}  // namespace

// The read also makes the session count for the namespace. Only QUOTA_EXCEEDED matters of its
// reply.
void EnterNamespaceOfWatch(ConnectionContext& ctx, PendingRequest* pending,
                           std::vector<CoreRequest>* core_requests) {
  ctx.port->namespaces.Refresh();
  const model::Namespace* space = ctx.port->namespaces.namespaces().Of(pending->path);
  if (space == nullptr) return;
  core_requests->push_back({model::QueryBody(model::Get{space->path, true})});
  ++pending->answers;
}

model::Reason AddWatch(ConnectionContext& ctx, const PendingRequest& pending, ErrorCode* error) {
  const bool recursive = pending.number == kRecursiveMode;
  // No node has a longer path.
  const bool too_long = pending.path.size() > model::kPathBytesMax;
  if (too_long || (!recursive && pending.number != kPersistentMode)) {
    *error = too_long ? ErrorCode::kBadArguments : ErrorCode::kMarshallingError;
    return model::Reason::kInvalidArgument;
  }
  const auto kind = recursive ? WatchTable::Kind::kRecursive : WatchTable::Kind::kPersistent;
  const model::Reason reason = AddWithinLimits(ctx, kind, pending.path);
  if (reason == model::Reason::kPermissionDenied) ctx.Deny(pending.type, pending.path, reason);
  *error = CodeOf(reason);
  return reason;
}

// Sets the watch that a read has asked for. `exists` also watches a node that does not exist.
model::Reason SetReadWatch(ConnectionContext& ctx, Opcode type, const std::string& path,
                           const model::Reply& reply) {
  const bool absent = type == Opcode::kExists && reply.error.reason == model::Reason::kNoNode;
  if (!reply.ok() && !absent) return model::Reason::kOk;
  const auto kind = IsChildrenRead(type) ? WatchTable::Kind::kChildren : WatchTable::Kind::kData;
  return AddWithinLimits(ctx, kind, path);
}

// Restores the watches of a client that has reconnected. Sends an event for each node that has
// changed since the client's last zxid, as far as its Stat shows, and watches the others again. As
// in ZooKeeper, the event of a node that the client may not read is dropped, and its watch is gone.
//
// The protocol cannot say that a namespace refuses a watch. Such a watch reports a change, whatever
// has happened: the application reads again, and gets the error. A deletion would be believed.
bool RestoreWatches(ConnectionContext& ctx, const PendingRequest& pending,
                    const model::Reply& reply) {
  using Kind = WatchTable::Kind;
  if (!reply.ok()) return true;
  const jute::SetWatches& asked = pending.parts->watches;
  const auto seen =
      model::Revision(static_cast<uint64_t>(std::max<int64_t>(asked.relative_zxid, 0)));
  bool fits = true;
  const auto restore = [&](Kind kind, const std::string& path, std::optional<EventType> missed,
                           bool is_refused = false) {
    const EventType change =
        kind == Kind::kChildren ? EventType::kNodeChildrenChanged : EventType::kNodeDataChanged;
    if (is_refused || !acl::MayEnter(ctx.port->namespaces.namespaces(), path, ctx.identities)) {
      missed = change;
    }
    // No node has a longer path.
    if (!missed && fits && path.size() <= model::kPathBytesMax) {
      const model::Reason reason = AddWithinLimits(ctx, kind, path, /*restored=*/true);
      fits = reason != model::Reason::kOverloaded;
      if (reason == model::Reason::kQuotaExceeded) missed = change;
    }
    if (!missed) return;
    jute::AppendEvent(*missed, path, -1, ctx.output.text());
    ctx.stats.CountSent();
  };
  const auto& nodes = std::get<model::StatsResult>(reply.result);
  size_t next = 0;
  // `missed_of` returns the event that the client has missed, given the node's present Stat.
  const auto restore_each = [&](Kind kind, const std::vector<std::string>& paths, auto missed_of) {
    for (const std::string& path : paths) {
      const bool is_hidden = std::ranges::binary_search(nodes.hidden, next);
      const std::optional<model::Stat>& now = nodes.stats[next++];
      const std::optional<EventType> missed = missed_of(now);
      if (!(is_hidden && now && missed)) restore(kind, path, missed, is_hidden && !now);
    }
  };
  const auto when = [](bool happened, EventType type) {
    return happened ? std::optional(type) : std::nullopt;
  };
  restore_each(Kind::kData, asked.data, [&](const auto& now) {
    return now ? when(now->modify_revision > seen, EventType::kNodeDataChanged)
               : EventType::kNodeDeleted;
  });
  restore_each(Kind::kData, asked.exist,
               [&](const auto& now) { return when(now.has_value(), EventType::kNodeCreated); });
  restore_each(Kind::kChildren, asked.child, [&](const auto& now) {
    return now ? when(now->children_revision > seen, EventType::kNodeChildrenChanged)
               : EventType::kNodeDeleted;
  });
  for (const std::string& path : asked.persistent) restore(Kind::kPersistent, path, std::nullopt);
  for (const std::string& path : asked.persistent_recursive) {
    restore(Kind::kRecursive, path, std::nullopt);
  }
  return fits;
}

}  // namespace pando::zookeeper
