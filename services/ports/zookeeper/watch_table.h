// WatchTable: the ZooKeeper watches of one server's clients, by path.
//
// There are four kinds of watches. Watches of a node's data (set by exists and getData) and of its
// children (set by getChildren) are removed by their first event. Persistent watches get a node's
// events and those of its list of children. Persistent recursive watches get the events of a node
// and all its descendants, but none for lists of children. A watcher may have watches of several
// kinds on one path, and gets each event once.
//
// Not thread-safe.
#ifndef PANDO_ZOOKEEPER_WATCH_TABLE_H_
#define PANDO_ZOOKEEPER_WATCH_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/container/node_hash_map.h"
#include "absl/functional/function_ref.h"
#include "base/strong.h"
#include "frontend/connection_id.h"
#include "io/memory_account.h"
#include "jute/records.h"
#include "model/acl.h"
#include "model/change.h"
#include "model/path_lengths.h"

namespace pando::zookeeper {

// A connection.
using WatcherId = frontend::ConnectionId;

struct WatchLimits {
  size_t watches = 1'000'000;  // of one watcher
  std::shared_ptr<io::MemoryAccount> memory = std::make_shared<io::MemoryAccount>();
};

class WatchTable {
 public:
  enum class Kind : uint8_t { kData, kChildren, kPersistent, kRecursive };

  // An event and the watchers that get it. Valid until the next call.
  struct Firing {
    jute::EventType type;
    std::string_view path;
    // Only watchers with READ permission in this ACL may get the event; null if all may.
    const model::Acl* acl;
    std::vector<WatcherId> watchers;  // sorted, each once
  };

  WatchTable() : WatchTable(WatchLimits()) {}
  explicit WatchTable(WatchLimits limits) : limits_(std::move(limits)) {}

  // Returns false, and adds nothing, if that would exceed the limits. Adding a watch
  // again has no effect.
  bool Add(Kind kind, std::string_view path, WatcherId watcher);
  // Adds a watch that the client had on its last connection, also somewhat beyond the limits: the
  // client cannot be told which of its watches it has lost.
  bool Restore(Kind kind, std::string_view path, WatcherId watcher);
  // `type` is as in checkWatches and removeWatches: 1 children, 2 data, 3 any kind, 4 persistent, 5
  // persistent recursive.
  bool Has(std::string_view path, int32_t type, WatcherId watcher) const;
  bool Has(Kind kind, std::string_view path, WatcherId watcher) const {
    return (KindsOn(path, watcher) & BitOf(kind)) != 0;
  }
  // Returns false if there was none.
  bool Remove(std::string_view path, int32_t type, WatcherId watcher);
  void RemoveAll(WatcherId watcher);
  // `dropped`, unless null, is told of all watches that are removed or used up.
  using Dropped = std::function<void(std::string_view path, WatcherId watcher, size_t count)>;
  void OnDrop(Dropped dropped) { dropped_ = std::move(dropped); }

  // Appends the events that `change` causes, and removes the watches that fire only once. Changes
  // of ACLs cause no events. The results refer to `change`.
  void Fire(const model::Change& change, std::vector<Firing>* out);

  size_t watches() const { return watches_; }       // a path watched in two kinds counts twice
  size_t paths() const { return paths_.size(); }    // watched paths
  size_t watchers() const { return held_.size(); }  // watchers with at least one watch
  // Visit all watches, those on one path, or those of one watcher, with the paths in no particular
  // order. The watches of a path follow one another, ordered by watcher.
  using Visitor = absl::FunctionRef<void(Kind kind, std::string_view path, WatcherId watcher)>;
  void ForEach(Visitor visit) const;
  void ForEachOn(std::string_view path, Visitor visit) const;
  void ForEachOf(WatcherId watcher, Visitor visit) const;
  size_t watches(WatcherId watcher) const;

 private:
  // A bit for each kind of watch that a watcher has on a path.
  using Kinds = uint8_t;
  using Watchers = absl::btree_map<WatcherId, Kinds>;

  static constexpr Kinds BitOf(Kind kind) {
    return static_cast<Kinds>(1u << static_cast<int>(kind));
  }
  static Kinds KindsOf(int32_t type);
  static void Visit(Kinds kinds, std::string_view path, WatcherId watcher, Visitor visit);
  // The watches of one watcher.
  struct Held {
    absl::flat_hash_set<const std::string*> paths;  // These are keys of `paths_`.
    size_t watches = 0;
    size_t bytes = 0;  // of the entries of `paths`, as if no other watcher had these paths
  };

  bool Insert(Kind kind, std::string_view path, WatcherId watcher, bool restored);
  bool HasRoom(const Held& held, size_t bytes, bool restored) const;
  // Returns the kinds of watches that the watcher has on `path`.
  Kinds KindsOn(std::string_view path, WatcherId watcher) const;
  // Appends the watchers with one of `kinds` on `path`, ordered by id, and removes their watches of
  // the kinds `spent`.
  void Collect(std::string_view path, Kinds kinds, Kinds spent, std::vector<WatcherId>* out);
  void CollectRecursive(std::string_view path, std::vector<WatcherId>* out) const;
  bool Drop(std::string_view path, Kinds kinds, WatcherId watcher);

  const WatchLimits limits_;
  io::Charge memory_{limits_.memory, io::MemoryUse::kWatches};
  Dropped dropped_;
  absl::node_hash_map<std::string, Watchers> paths_;
  absl::flat_hash_map<WatcherId, Held> held_;
  size_t watches_ = 0;
  model::PathLengths lengths_;            // of paths_
  model::PathLengths recursive_lengths_;  // of the recursive watches
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_WATCH_TABLE_H_
