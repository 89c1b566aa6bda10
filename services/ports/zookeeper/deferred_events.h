// DeferredEvents: events with many watchers, kept once until they are given to the connections.
//
// Adding an event costs nothing for each watcher, so it does not delay the reply to the write that
// caused it. A connection must catch up before it gets any other output: then it sees the same
// order as if it had been given every event at once.
//
// Not thread-safe.
#ifndef PANDO_ZOOKEEPER_DEFERRED_EVENTS_H_
#define PANDO_ZOOKEEPER_DEFERRED_EVENTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "model/acl.h"
#include "model/ids.h"
#include "zookeeper/watch_table.h"

namespace pando::zookeeper {

class DeferredEvents {
 public:
  // It is full at this many lists of watchers, which every catch-up may have to search; at this
  // many bytes of events; and at this many bytes of their copies for all watchers.
  static constexpr size_t kRunsMax = 64;
  static constexpr size_t kBytesMax = size_t{32} << 10;
  static constexpr size_t kCopiesBytesMax = size_t{32} << 20;

  // A place in the sequence of all events that were ever added.
  struct Position {
    uint64_t events = 0;
    uint64_t bytes = 0;
  };
  // Consecutive events for one watcher.
  struct Events {
    const model::Acl* acl;     // as in WatchTable::Firing
    model::Revision revision;  // of the last
    std::string_view frames;
    size_t count;
  };

  // REQUIRES: the firing's watchers are sorted.
  void Add(const WatchTable::Firing& firing, model::Revision revision, std::string_view frame);
  // Passes on the watcher's events after `*position`, and moves that to the end.
  void CatchUp(WatcherId watcher, Position* position, absl::FunctionRef<void(Events)> send) const;
  // Calls `visit`, which must make the watcher catch up, at least once for each watcher that has
  // events. Then forgets these.
  void Distribute(absl::FunctionRef<void(WatcherId)> visit);

  bool empty() const { return runs_.empty(); }
  bool full() const;
  bool HasNewsFor(const Position& position) const { return position.events < end_.events; }

 private:
  // Consecutive events with the same watchers and the same ACL.
  struct Run {
    std::vector<WatcherId> watchers;
    std::optional<model::Acl> acl;
    Position begin;
    Position end;
    model::Revision revision;
    std::string frames;
  };

  std::vector<Run> runs_;
  Position end_;
  size_t copies_bytes_ = 0;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_DEFERRED_EVENTS_H_
