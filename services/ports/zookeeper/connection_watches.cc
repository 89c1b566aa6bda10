// How a connection sets and restores its watches, and gets their events.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "acl/membership.h"
#include "acl/permission.h"
#include "base/check.h"
#include "jute/encode.h"
#include "model/limits.h"
#include "zookeeper/answer.h"
#include "zookeeper/connection.h"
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

}  // namespace

// Answers a request that needs nothing more from the core. Returns its outcome, for the metrics.
model::Reason Connection::FinishLocally(const PendingRequest& pending) {
  PendingRequest answer;
  answer.xid = pending.xid;
  answer.type = pending.type;
  answer.knows_new_errors = pending.knows_new_errors;
  model::Reason reason = model::Reason::kOk;
  WatchTable& watches = state_->watches;
  switch (pending.type) {
    case Opcode::kWhoAmI:
      AppendWhoAmI(pending, identities_, Zxid(state_->delivered_revision), &output_);
      return reason;
    case Opcode::kMultiRead:  // all parts are answered
      if (IsTooLarge(pending.type, pending.parts->bytes)) return reason;
      AppendAnswer(pending, {}, Zxid(state_->delivered_revision), &output_);
      return reason;
    case Opcode::kPing:
    case Opcode::kCloseSession:  // a session of this connection alone
      break;
    case Opcode::kCheckWatches:
      if (!watches.Has(pending.path, pending.number, id_)) answer.refused = ErrorCode::kNoWatcher;
      break;
    case Opcode::kRemoveWatches:
      if (!watches.Remove(pending.path, pending.number, id_)) {
        answer.refused = ErrorCode::kNoWatcher;
      }
      break;
    case Opcode::kAddWatch:
      reason = AddWatch(pending, &answer.refused);
      break;
    default:
      CHECK(false);  // every other request is answered by the core
  }
  AppendAnswer(answer, {}, Zxid(state_->delivered_revision), &output_);
  return reason;
}

// The read also makes the session count for the namespace. Only QUOTA_EXCEEDED matters of its
// reply.
void Connection::EnterNamespaceOfWatch(PendingRequest* pending,
                                       std::vector<CoreRequest>* core_requests) {
  state_->namespaces.Refresh();
  const model::Namespace* space = state_->namespaces.namespaces().Of(pending->path);
  if (space == nullptr) return;
  core_requests->push_back({model::QueryBody(model::Get{space->path, true})});
  ++pending->answers;
}

model::Reason Connection::AddWatch(const PendingRequest& pending, ErrorCode* error) {
  const bool recursive = pending.number == kRecursiveMode;
  // No node has a longer path.
  const bool too_long = pending.path.size() > model::kPathBytesMax;
  if (too_long || (!recursive && pending.number != kPersistentMode)) {
    *error = too_long ? ErrorCode::kBadArguments : ErrorCode::kMarshallingError;
    return model::Reason::kInvalidArgument;
  }
  const auto kind = recursive ? WatchTable::Kind::kRecursive : WatchTable::Kind::kPersistent;
  const model::Reason reason = state_->namespaces.Add(kind, pending.path, id_, identities_);
  if (reason == model::Reason::kPermissionDenied) Deny(pending.type, pending.path, reason);
  *error = CodeOf(reason);
  return reason;
}

// Sets the watch that a read has asked for. `exists` also watches a node that does not exist.
model::Reason Connection::SetReadWatch(Opcode type, const std::string& path,
                                       const model::Reply& reply) {
  const bool absent = type == Opcode::kExists && reply.error.reason == model::Reason::kNoNode;
  if (!reply.ok() && !absent) return model::Reason::kOk;
  const auto kind = IsChildrenRead(type) ? WatchTable::Kind::kChildren : WatchTable::Kind::kData;
  return state_->namespaces.Add(kind, path, id_, identities_);
}

// Restores the watches of a client that has reconnected. Sends an event for each node that has
// changed since the client's last zxid, as far as its Stat shows, and watches the others again.
//
// The protocol cannot say that a namespace refuses a watch. Such a watch reports a change, whatever
// has happened: the application reads again, and gets the error. A deletion would be believed.
bool Connection::RestoreWatches(const PendingRequest& pending, const model::Reply& reply) {
  using Kind = WatchTable::Kind;
  if (!reply.ok()) return true;
  const jute::SetWatches& asked = pending.parts->watches;
  const auto seen =
      model::Revision(static_cast<uint64_t>(std::max<int64_t>(asked.relative_zxid, 0)));
  bool fits = true;
  const auto restore = [&](Kind kind, const std::string& path, std::optional<EventType> missed) {
    const EventType change =
        kind == Kind::kChildren ? EventType::kNodeChildrenChanged : EventType::kNodeDataChanged;
    if (!acl::MayEnter(state_->namespaces.namespaces(), path, identities_)) missed = change;
    // No node has a longer path.
    if (!missed && fits && path.size() <= model::kPathBytesMax) {
      const model::Reason reason =
          state_->namespaces.Add(kind, path, id_, identities_, /*restored=*/true);
      fits = reason != model::Reason::kOverloaded;
      if (reason == model::Reason::kQuotaExceeded) missed = change;
    }
    if (!missed) return;
    jute::AppendEvent(*missed, path, -1, &output_);
    CountSent();
  };
  const auto when = [](bool happened, EventType type) {
    return happened ? std::optional(type) : std::nullopt;
  };
  auto stat = std::get<model::StatsResult>(reply.result).stats.begin();
  for (const std::string& path : asked.data) {
    const std::optional<model::Stat>& now = *stat++;
    restore(Kind::kData, path,
            now ? when(now->modify_revision > seen, EventType::kNodeDataChanged)
                : EventType::kNodeDeleted);
  }
  for (const std::string& path : asked.exist) {
    restore(Kind::kData, path, when((stat++)->has_value(), EventType::kNodeCreated));
  }
  for (const std::string& path : asked.child) {
    const std::optional<model::Stat>& now = *stat++;
    restore(Kind::kChildren, path,
            now ? when(now->children_revision > seen, EventType::kNodeChildrenChanged)
                : EventType::kNodeDeleted);
  }
  for (const std::string& path : asked.persistent) restore(Kind::kPersistent, path, std::nullopt);
  for (const std::string& path : asked.persistent_recursive) {
    restore(Kind::kRecursive, path, std::nullopt);
  }
  return fits;
}

void Connection::SendEvent(const model::Acl* acl, model::Revision revision, std::string_view frame,
                           size_t count) {
  if (ended()) return;
  if (acl != nullptr && !acl::Allows(*acl, model::kRead, identities_)) return;
  if (output_.size() > kUnreadEventBytesMax + large_output_bytes_) {
    return Abort("the client does not read its events");
  }
  (void)Zxid(revision);
  output_.append(frame);
  CountSent(count);
}

}  // namespace pando::zookeeper
