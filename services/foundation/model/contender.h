// The names of contenders, the nodes by which ZooKeeper's recipes queue for a lock or a leadership,
// and of the stand-ins that make them wait for Pando's own locks (docs/protocols.md).
//
//   /name/_c_UUID-lock-0000000003             Curator's mutex and LeaderSelector
//   /name/_c_UUID-latch-0000000003            its LeaderLatch
//   /name/_c_UUID-__READ__0000000003          its read-write lock; also __WRIT__
//   /name/leases/_c_UUID-lease-0000000003     its semaphore
//   /name/UUID__lock__0000000003              kazoo's locks and election; also __rlock__
//   /name/UUID                                kazoo's semaphore: 32 hex digits, ephemeral
//   /name/_c_UUID-lock-0000000003             go-zookeeper's mutex, whose UUID has no dashes
//   /name/ANYTHING0000000003                  any other ephemeral node of a ZooKeeper client
//
// These recipes do not know places, the nodes by which Pando's locks queue (place_name.h). A place
// waits until the older contenders are gone. A contender waits for a stand-in of each older place:
// a node that its recipe takes for an earlier contender. A stand-in's name consists of the name of
// its place, a stem that the recipe recognises ("latch-" below), and a number:
//
//   /name/session-00000000000000ab-0000000000000007                              a place
//   /name/pando_holder_00000000000000ab_0000000000000007.latch-0000000002        its stand-in
//
// Only the stem may contain a dash, because go-zookeeper parses a number after the last dash.
//
// The state machine calls these functions, so changing them requires a new version of the machine.
#ifndef PANDO_MODEL_CONTENDER_H_
#define PANDO_MODEL_CONTENDER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace pando::model {

inline constexpr std::string_view kLeasesName = "leases";
// The stand-ins in data from before kStandInsVersion have names that begin like this.
inline constexpr std::string_view kLegacyStandInPrefix = "pando-holder-";

// If the name alone shows that the node at `path` is a contender, returns the path of its queue.
// The result is a view of `path`.
std::optional<std::string_view> QueueOfContender(std::string_view path, bool ephemeral);
// Returns true if `name` ends with a sequence number, and is not that of a place or a stand-in.
bool IsNumbered(std::string_view name);
// REQUIRES: IsNumbered(name).
int64_t NumberOf(std::string_view name);
// Returns true for the contenders of Curator and kazoo, whose recipes are known to ignore places.
bool IsOfCuratorOrKazoo(std::string_view name);

// A contender's position in its queue. The contender waits for the nodes whose names end with
// `stem` and a lower number than `number`.
struct Turn {
  std::string_view stem;
  int64_t number = 0;
};
// Returns the Turn of the contender `name`, or nullopt if a stand-in would not make it wait. That
// is so in three cases: a semaphore counts nodes instead of sorting them, Curator grants a read
// lock at once to a thread that has the write lock, and unknown libraries may ignore foreign names.
std::optional<Turn> TurnOf(std::string_view name);

// Returns true for the name of a stand-in, also of a legacy one.
bool IsStandInName(std::string_view name);
// Returns the common prefix of the names of all stand-ins of the place `name`. It may return
// nullopt for a place that was not created by one of Pando's locks, and so has an unusual name.
std::optional<std::string> StandInPrefixOf(std::string_view name);
// Returns the name of the place for which the node `name` stands in, if it is a stand-in.
std::optional<std::string> PlaceOfStandIn(std::string_view name);

}  // namespace pando::model

#endif  // PANDO_MODEL_CONTENDER_H_
