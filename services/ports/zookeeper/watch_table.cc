#include "zookeeper/watch_table.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/status.h"
#include "model/memory.h"
#include "model/path.h"

namespace pando::zookeeper {
namespace {

using jute::EventType;
using model::ChangeKind;

// Types in checkWatches and removeWatches.
constexpr int32_t kTypeChildren = 1;
constexpr int32_t kTypeData = 2;
constexpr int32_t kTypeAny = 3;
constexpr int32_t kTypePersistent = 4;
constexpr int32_t kTypeRecursive = 5;

// A watched path takes about this much memory, however many watchers it has.
size_t PathBytes(std::string_view path) {
  constexpr size_t kEntryBytesWithoutPath = 128;
  return kEntryBytesWithoutPath + model::StringHeapBytes(path.size());
}
// Each watcher of a path takes about this much.
constexpr size_t kWatcherBytes = 48;

void SortOnce(std::vector<WatcherId>* watchers) {
  std::sort(watchers->begin(), watchers->end());
  watchers->erase(std::unique(watchers->begin(), watchers->end()), watchers->end());
}

}  // namespace

WatchTable::Kinds WatchTable::KindsOf(int32_t type) {
  switch (type) {
    case kTypeChildren:
      return BitOf(Kind::kChildren);
    case kTypeData:
      return BitOf(Kind::kData);
    case kTypeAny:
      return BitOf(Kind::kChildren) | BitOf(Kind::kData) | BitOf(Kind::kPersistent) |
             BitOf(Kind::kRecursive);
    case kTypePersistent:
      return BitOf(Kind::kPersistent);
    case kTypeRecursive:
      return BitOf(Kind::kRecursive);
    default:
      return 0;
  }
}

bool WatchTable::Add(Kind kind, std::string_view path, WatcherId watcher) {
  return Insert(kind, path, watcher, /*restored=*/false);
}

bool WatchTable::Restore(Kind kind, std::string_view path, WatcherId watcher) {
  return Insert(kind, path, watcher, /*restored=*/true);
}

bool WatchTable::HasRoom(const Held& held, size_t bytes, bool restored) const {
  if (held.watches >= (restored ? 2 : 1) * limits_.watches) return false;
  if (bytes == 0) return true;
  const io::MemoryAccount& account = memory_.account();
  return restored ? account.AdmitsRestoredWatches(bytes) : account.AdmitsWatches(held.bytes, bytes);
}

bool WatchTable::Insert(Kind kind, std::string_view path, WatcherId watcher, bool restored) {
  const Kinds before = KindsOn(path, watcher);
  if ((before & BitOf(kind)) != 0) return true;
  const size_t new_bytes = before == 0 ? PathBytes(path) + kWatcherBytes : 0;
  Held& held = held_[watcher];
  if (!HasRoom(held, new_bytes, restored)) {
    if (held.watches == 0) held_.erase(watcher);
    return false;
  }
  ++held.watches;
  held.bytes += new_bytes;
  auto& [key, watchers] = *paths_.try_emplace(base::View(path)).first;
  if (watchers.empty()) lengths_.Add(path);
  if (before == 0) {
    held.paths.insert(&key);
    memory_.Add(watchers.empty() ? new_bytes : kWatcherBytes);
  }
  watchers[watcher] = before | BitOf(kind);
  ++watches_;
  if (kind == Kind::kRecursive) recursive_lengths_.Add(path);
  return true;
}

WatchTable::Kinds WatchTable::KindsOn(std::string_view path, WatcherId watcher) const {
  const auto watchers = paths_.find(base::View(path));
  if (watchers == paths_.end()) return 0;
  const auto found = watchers->second.find(watcher);
  return found == watchers->second.end() ? Kinds{0} : found->second;
}

bool WatchTable::Has(std::string_view path, int32_t type, WatcherId watcher) const {
  return (KindsOn(path, watcher) & KindsOf(type)) != 0;
}

bool WatchTable::Remove(std::string_view path, int32_t type, WatcherId watcher) {
  return Drop(path, KindsOf(type), watcher);
}

void WatchTable::RemoveAll(WatcherId watcher) {
  const auto found = held_.find(watcher);
  if (found == held_.end()) return;
  const absl::flat_hash_set<const std::string*> paths = std::move(found->second.paths);
  held_.erase(found);
  for (const std::string* path : paths) Drop(*path, KindsOf(kTypeAny), watcher);
}

bool WatchTable::Drop(std::string_view path, Kinds kinds, WatcherId watcher) {
  const auto watchers = paths_.find(base::View(path));
  if (watchers == paths_.end()) return false;
  const auto found = watchers->second.find(watcher);
  if (found == watchers->second.end() || (found->second & kinds) == 0) return false;
  const Kinds dropped = found->second & kinds;
  watches_ -= static_cast<size_t>(std::popcount(dropped));
  if ((dropped & BitOf(Kind::kRecursive)) != 0) recursive_lengths_.Remove(path);
  if (dropped_) dropped_(path, watcher, static_cast<size_t>(std::popcount(dropped)));
  found->second &= static_cast<Kinds>(~kinds);
  const bool last = found->second == 0;
  if (const auto held = held_.find(watcher); held != held_.end()) {  // not during RemoveAll
    held->second.watches -= static_cast<size_t>(std::popcount(dropped));
    if (last) {
      held->second.bytes -= PathBytes(path) + kWatcherBytes;
      held->second.paths.erase(&watchers->first);
    }
    if (held->second.watches == 0) held_.erase(held);
  }
  if (!last) return true;
  watchers->second.erase(found);
  memory_.Remove(kWatcherBytes + (watchers->second.empty() ? PathBytes(path) : 0));
  if (!watchers->second.empty()) return true;
  lengths_.Remove(path);
  paths_.erase(watchers);
  return true;
}

void WatchTable::Collect(std::string_view path, Kinds kinds, Kinds spent,
                         std::vector<WatcherId>* out) {
  if (!lengths_.MayHave(path)) return;
  const auto watchers = paths_.find(base::View(path));
  if (watchers == paths_.end()) return;
  std::vector<WatcherId> spending;
  for (const auto& [watcher, held] : watchers->second) {
    if ((held & kinds) != 0) out->push_back(watcher);
    if ((held & spent) != 0) spending.push_back(watcher);
  }
  for (const WatcherId watcher : spending) Drop(path, spent, watcher);
}

// A recursive watch gets the events of its path and of all descendants.
void WatchTable::CollectRecursive(std::string_view path, std::vector<WatcherId>* out) const {
  recursive_lengths_.ForEachEnclosing(path, [&](std::string_view top) {
    const auto watchers = paths_.find(base::View(top));
    if (watchers == paths_.end()) return;
    for (const auto& [watcher, held] : watchers->second) {
      if ((held & BitOf(Kind::kRecursive)) != 0) out->push_back(watcher);
    }
  });
}

void WatchTable::Fire(const model::Change& change, std::vector<Firing>* out) {
  if (paths_.empty() || change.kind == ChangeKind::kAclChanged) return;
  constexpr Kinds kData = BitOf(Kind::kData);
  constexpr Kinds kChildren = BitOf(Kind::kChildren);
  constexpr Kinds kPersistent = BitOf(Kind::kPersistent);
  const bool deleted = change.kind == ChangeKind::kDeleted;

  Firing own{.type = deleted                               ? EventType::kNodeDeleted
                     : change.kind == ChangeKind::kCreated ? EventType::kNodeCreated
                                                           : EventType::kNodeDataChanged,
             .path = change.path,
             .acl = change.acl.get(),
             .watchers = {}};
  // The deletion of a node is also reported to watchers of its children.
  const Kinds once = deleted ? kData | kChildren : kData;
  Collect(change.path, once | kPersistent, once, &own.watchers);
  const size_t direct = own.watchers.size();
  CollectRecursive(change.path, &own.watchers);
  if (own.watchers.size() > direct) SortOnce(&own.watchers);
  if (!own.watchers.empty()) out->push_back(std::move(own));

  if (change.kind == ChangeKind::kDataChanged || change.path == "/") return;
  Firing parent{.type = EventType::kNodeChildrenChanged,
                .path = model::ParentPath(change.path),
                .acl = change.parent_acl.get(),
                .watchers = {}};
  Collect(parent.path, kChildren | kPersistent, kChildren, &parent.watchers);
  if (!parent.watchers.empty()) out->push_back(std::move(parent));
}

void WatchTable::Visit(Kinds kinds, std::string_view path, WatcherId watcher, Visitor visit) {
  for (const Kind kind : {Kind::kData, Kind::kChildren, Kind::kPersistent, Kind::kRecursive}) {
    if ((kinds & BitOf(kind)) != 0) visit(kind, path, watcher);
  }
}

void WatchTable::ForEach(Visitor visit) const {
  for (const auto& [path, watchers] : paths_) {
    for (const auto& [watcher, kinds] : watchers) Visit(kinds, path, watcher, visit);
  }
}

void WatchTable::ForEachOn(std::string_view path, Visitor visit) const {
  const auto watchers = paths_.find(base::View(path));
  if (watchers == paths_.end()) return;
  for (const auto& [watcher, kinds] : watchers->second) Visit(kinds, path, watcher, visit);
}

void WatchTable::ForEachOf(WatcherId watcher, Visitor visit) const {
  const auto held = held_.find(watcher);
  if (held == held_.end()) return;
  for (const std::string* key : held->second.paths) {
    const std::string& path = *key;
    Visit(KindsOn(path, watcher), path, watcher, visit);
  }
}

size_t WatchTable::watches(WatcherId watcher) const {
  const auto held = held_.find(watcher);
  return held == held_.end() ? 0 : held->second.watches;
}

}  // namespace pando::zookeeper
