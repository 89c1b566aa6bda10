// Contenders: the nodes by which the recipes of Curator and kazoo queue for a lock or a leadership.
//
//   /name/_c_UUID-lock-0000000003             Curator's mutex and LeaderSelector
//   /name/_c_UUID-latch-0000000003            its LeaderLatch
//   /name/_c_UUID-__READ__0000000003          its read-write lock; also __WRIT__
//   /name/leases/_c_UUID-lease-0000000003     its semaphore
//   /name/UUID__lock__0000000003              kazoo's locks and election; also __rlock__
//   /name/UUID                                kazoo's semaphore: 32 hex digits, ephemeral
//
// These recipes ignore places (queue.h), so the two kinds must not share a queue. Each side creates
// its node, then looks for older nodes of the other kind, and withdraws if there is one: Waiter for
// a place, the ZooKeeper port for a contender. The log orders the two creates, so the later one
// sees the earlier one on whichever server it looks.
#ifndef PANDO_RECIPE_CONTENDER_H_
#define PANDO_RECIPE_CONTENDER_H_

#include <optional>
#include <string_view>

#include "model/ids.h"
#include "model/query.h"
#include "model/reply.h"

namespace pando::recipe {

inline constexpr std::string_view kLeasesName = "leases";

// The queue in which a node is a contender, if it is one. A view of `path`.
std::optional<std::string_view> QueueOfContender(std::string_view path, bool ephemeral);

// Asks for the places that a contender in `queue` must give way to.
model::List ListPlaces(std::string_view queue);
// Whether the reply to ListPlaces() shows a place that was created before `created`.
bool HasOlderPlace(const model::Reply& reply, model::Revision created);

}  // namespace pando::recipe

#endif  // PANDO_RECIPE_CONTENDER_H_
