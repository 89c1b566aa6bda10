// Contenders: the nodes by which the recipes of Curator and kazoo queue for a lock or a leadership.
//
//   /name/_c_UUID-lock-0000000003             Curator's mutex and LeaderSelector
//   /name/_c_UUID-latch-0000000003            its LeaderLatch
//   /name/_c_UUID-__READ__0000000003          its read-write lock; also __WRIT__
//   /name/leases/_c_UUID-lease-0000000003     its semaphore
//   /name/UUID__lock__0000000003              kazoo's locks and election; also __rlock__
//   /name/UUID                                kazoo's semaphore: 32 hex digits, ephemeral
//
// These recipes ignore places (queue.h). So each side creates its node, and then looks for older
// nodes of the other kind: Waiter for a place, the ZooKeeper port for a contender. The log orders
// the two creates, so the later one sees the earlier one on whichever server it looks.
//
// A place waits until the older contenders are gone. A contender behind a place gets a stand-in: a
// node that its recipe takes for an earlier contender, and waits for.
//
//   /name/pando-holder-latch-0000000002       the stand-in for the LeaderLatch above
//
// A contender that a stand-in would not stop is withdrawn instead.
#ifndef PANDO_RECIPE_CONTENDER_H_
#define PANDO_RECIPE_CONTENDER_H_

#include <optional>
#include <string>
#include <string_view>

#include "model/ids.h"
#include "model/query.h"
#include "model/reply.h"

namespace pando::recipe {

inline constexpr std::string_view kLeasesName = "leases";

// The queue in which a node is a contender, if it is one. A view of `path`.
std::optional<std::string_view> QueueOfContender(std::string_view path, bool ephemeral);

// Returns the path of the stand-in for an ephemeral contender, if it can have one. A semaphore
// counts nodes instead of sorting them, and Curator grants a read lock at once to a thread that has
// the write lock. How the recipes of other libraries sort is not known.
std::optional<std::string> StandInFor(std::string_view contender);
bool IsStandIn(std::string_view path);

// Asks for the places that a contender in `queue` must give way to.
model::List ListPlaces(std::string_view queue);
// Whether the reply to ListPlaces() shows a place that was created before `created`.
bool HasOlderPlace(const model::Reply& reply, model::Revision created);

}  // namespace pando::recipe

#endif  // PANDO_RECIPE_CONTENDER_H_
