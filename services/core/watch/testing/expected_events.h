// The events that a watch must get, computed from the whole history by simple code.
#ifndef PANDO_WATCH_TESTING_EXPECTED_EVENTS_H_
#define PANDO_WATCH_TESTING_EXPECTED_EVENTS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/acl.h"
#include "model/change.h"
#include "model/ids.h"
#include "model/reply.h"
#include "model/watch.h"

namespace pando::watch {

struct Client {
  model::StreamId id;
  model::StreamId multiplexer;  // none: it has a stream of its own
  model::SessionId session;
  std::vector<model::Identity> identities;
  std::vector<model::WatchTarget> targets;
  // First revision that the client must get; none while its initial state is being sent.
  model::Revision start;
  model::Revision opened_at;

  std::vector<model::StreamBatch> received;
  std::optional<model::Error> end;
  bool closed = false;
  bool may_lag = false;  // its Outbox was full, or its start was in the past
  size_t room = 0;
  bool refused = false;  // and not drained since

  bool open() const { return !closed && !end; }
  model::Revision last_revision() const {
    return received.empty() ? start - 1 : received.back().revision;
  }
};

// The events of one revision that a client must get.
struct Expected {
  model::Revision revision;
  std::vector<model::StreamBatch::Selected> selected;
};
struct Projection {
  std::vector<Expected> events;
  std::optional<model::Revision> last;  // the revision in which the last `once` target ends
  bool is_denied = false;  // An ACL hides a node from the watch after the last of `events`.
};

inline bool CanRead(const model::Acl& acl, const Client& client) {
  for (const model::AclEntry& entry : acl) {
    if (!(entry.permissions & model::kRead)) continue;
    if (entry.identity == model::Identity{"world", "anyone"}) return true;
    for (const model::Identity& identity : client.identities) {
      if (identity == entry.identity) return true;
    }
  }
  return false;
}

inline bool Matches(const model::WatchTarget& target, const model::Change& change) {
  const std::string below = target.path == "/" ? "/" : target.path + "/";
  const bool is_below = change.path.size() > below.size() && change.path.rfind(below, 0) == 0;
  switch (target.kind) {
    case model::WatchTarget::Kind::kNode:
      return change.path == target.path;
    case model::WatchTarget::Kind::kSubtree:
      return change.path == target.path || is_below;
    case model::WatchTarget::Kind::kChildren:
      return is_below && change.path.find('/', below.size()) == std::string::npos &&
             (change.kind == model::ChangeKind::kCreated ||
              change.kind == model::ChangeKind::kDeleted);
  }
  return false;
}

// Returns true if the watch must end at a change that matches `target` and that it may not see.
inline bool Hides(const model::WatchTarget& target, const model::Change& change,
                  const Client& client) {
  return target.kind == model::WatchTarget::Kind::kChildren || change.path == target.path ||
         (change.previous_acl() != nullptr && CanRead(*change.previous_acl(), client));
}

inline Projection Project(const Client& client,
                          const std::vector<std::shared_ptr<const model::ChangeBatch>>& history) {
  Projection projection;
  std::vector<model::WatchTarget> targets = client.targets;
  for (const auto& batch : history) {
    if (batch->revision < client.start) continue;
    Expected expected{batch->revision, {}};
    for (uint32_t i = 0; i < batch->changes.size(); ++i) {
      const model::Change& change = batch->changes[i];
      bool matched = false;
      bool with_data = false;
      for (auto target = targets.begin(); target != targets.end();) {
        const bool children = target->kind == model::WatchTarget::Kind::kChildren;
        if (!Matches(*target, change) ||
            !CanRead(children ? *change.parent_acl : *change.acl, client)) {
          projection.is_denied = Matches(*target, change) && Hides(*target, change, client);
          if (projection.is_denied) return projection;
          ++target;
          continue;
        }
        projection.is_denied = target->with_data && !CanRead(*change.acl, client) &&
                               change.kind == model::ChangeKind::kCreated;
        if (projection.is_denied) return projection;
        matched = true;
        if (target->with_data && CanRead(*change.acl, client)) with_data = true;
        target = target->once ? targets.erase(target) : target + 1;
      }
      if (matched) expected.selected.push_back({i, with_data});
    }
    if (expected.selected.empty()) continue;
    projection.events.push_back(expected);
    if (!targets.empty()) continue;
    projection.last = batch->revision;
    break;
  }
  return projection;
}

}  // namespace pando::watch

#endif  // PANDO_WATCH_TESTING_EXPECTED_EVENTS_H_
